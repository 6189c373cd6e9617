package discovery

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"fmt"
	"sync"
	"time"

	"lanjobs/task"
)

// gossipHead begins a datagram of gossip. Behind it come a nonce of 12 bytes and a packet of memberlist, sealed by AES-256-GCM under
// the cluster's gossip key. Streams of gossip need no such key: TLS proves who is at the other end.
const gossipHead = "LJG\x01"

// maxGossipPacket bounds a packet before it is sealed, so that the datagram fits into a network's frame. Longer ones are dropped.
const maxGossipPacket = 1360

// A new gossip key reaches the machines of a cluster one after the other. Until it has spread, they send under the old one, and both
// are read for a while. Where two machines have no key in common, memberlist probes over TCP instead, and nobody is called dead.
const (
	keySpread = 20 * time.Second
	keyKept   = 2 * time.Minute
	maxKeys   = 4
)

// gossipSeals encrypts and decrypts gossip datagrams with the currently valid keys.
type gossipSeals struct {
	cluster []byte
	clock   task.Clock

	mu   sync.Mutex
	keys []gossipKey // newest first, never empty
}

type gossipKey struct {
	secret []byte
	aead   cipher.AEAD
	since  time.Duration
	spread bool // others use it too
}

func newGossipSeals(secret []byte, cluster string, clock task.Clock) (*gossipSeals, error) {
	key, err := newGossipKey(secret)
	if err != nil {
		return nil, err
	}
	key.spread = true
	return &gossipSeals{cluster: []byte(gossipHead + cluster), clock: clock, keys: []gossipKey{key}}, nil
}

func newGossipKey(secret []byte) (gossipKey, error) {
	aead, err := newAEAD(secret)
	return gossipKey{secret: bytes.Clone(secret), aead: aead}, err
}

func newAEAD(secret []byte) (cipher.AEAD, error) {
	block, err := aes.NewCipher(secret)
	if err != nil {
		return nil, fmt.Errorf("key of the cluster: %w", err)
	}
	return cipher.NewGCMWithRandomNonce(block)
}

// change adds a new key. It does nothing if the key is already the newest.
func (s *gossipSeals) change(secret []byte) error {
	key, err := newGossipKey(secret)
	if err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if bytes.Equal(s.keys[0].secret, secret) {
		return nil
	}
	key.since = s.clock.Awake()
	s.keys = append([]gossipKey{key}, s.keys[:min(len(s.keys), maxKeys-1)]...)
	return nil
}

// forget drops the keys whose successor has been known for long enough; called under the lock.
func (s *gossipSeals) forget(now time.Duration) {
	for i := range s.keys[1:] {
		if now-s.keys[i].since >= keyKept {
			s.keys = s.keys[:i+1]
			return
		}
	}
}

// seal encrypts a gossip packet.
func (s *gossipSeals) seal(packet []byte) []byte {
	s.mu.Lock()
	now := s.clock.Awake()
	s.forget(now)
	use := s.keys[len(s.keys)-1]
	for _, k := range s.keys {
		if k.spread || now-k.since >= keySpread {
			use = k
			break
		}
	}
	s.mu.Unlock()
	return use.aead.Seal([]byte(gossipHead), nil, packet, s.cluster)
}

// open decrypts a datagram. It returns false if no valid key fits.
func (s *gossipSeals) open(datagram []byte) ([]byte, bool) {
	sealed, ok := bytes.CutPrefix(datagram, []byte(gossipHead))
	if !ok || len(datagram) > maxGossipPacket+100 {
		return nil, false
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.forget(s.clock.Awake())
	for i, k := range s.keys {
		if packet, err := k.aead.Open(nil, nil, sealed, s.cluster); err == nil {
			s.keys[i].spread = true
			return packet, true
		}
	}
	return nil, false
}
