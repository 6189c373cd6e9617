package discovery

import (
	"bytes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"slices"

	"lanjobs/task"
	"lanjobs/transport"
	"lanjobs/transport/identity"
)

// Machines find each other on the local network by broadcasting a query, called a question.
//
//	question: "LJQ" version | nonce 16 bytes and zeros, or a sealed missing member | always 512 bytes
//	answer:   "LJA" version | nonce of the question | JSON of an Announcement
//
// A machine without a cluster has no key, so its question is not encrypted. Each member answers. An answer is only a hint: the token or
// pairing code authenticates the cluster later. An answer is never longer than its question, so members cannot be used to amplify an
// attack.
//
// A member searches while other members are missing, for example after all addresses have changed. Its question holds its id and addresses,
// encrypted. The receivers do not answer but connect to it over TLS. So a replayed question can only cause a connection to an address that
// the member once had.
const (
	questionMagic = "LJQ"
	questionHead  = questionMagic + "\x01"
	answerHead    = "LJA\x01"
	questionBytes = 512
	sealedBytes   = questionBytes - len(questionHead) - 12 - 16 // without the seal's nonce and tag
)

// nonce ties an answer to its question.
type nonce [16]byte

// Announcement is a member's public answer to a search on its local network.
type Announcement struct {
	Cluster string `json:"cluster"`
	Node    string `json:"node"`
	Version string `json:"version"`
	Port    uint16 `json:"port"`
	CA      string `json:"ca"` // identity.Fingerprint.Prefix of the cluster's authority
}

// isQuestion reports whether a datagram is a search query of any version, rather than gossip.
func isQuestion(packet []byte) bool { return bytes.HasPrefix(packet, []byte(questionMagic)) }

// newQuestion builds the search query of a machine without a cluster.
func newQuestion(n nonce) []byte {
	q := make([]byte, questionBytes)
	copy(q[copy(q, questionHead):], n[:])
	return q
}

// readQuestion returns the nonce of an unencrypted search query, or false for any other datagram.
func readQuestion(packet []byte) (n nonce, ok bool) {
	rest, ok := bytes.CutPrefix(packet, []byte(questionHead))
	if !ok || len(packet) != questionBytes {
		return n, false
	}
	zeros := rest[copy(n[:], rest):]
	return n, !slices.ContainsFunc(zeros, func(b byte) bool { return b != 0 })
}

// newAnswer builds the answer to an unencrypted search query. It returns nil if the answer would be longer than the query.
func newAnswer(n nonce, a Announcement) []byte {
	text, err := json.Marshal(a)
	packet := slices.Concat([]byte(answerHead), n[:], text)
	if err != nil || len(packet) > questionBytes {
		return nil
	}
	return packet
}

var errBadAnswer = errors.New("not an answer to this search query")

// readAnswer reads the answer to the question with a nonce; errBadAnswer for everything else.
func readAnswer(packet []byte, n nonce) (Announcement, error) {
	var a Announcement
	rest, ok := bytes.CutPrefix(packet, slices.Concat([]byte(answerHead), n[:]))
	if !ok || len(packet) > questionBytes || json.Unmarshal(rest, &a) != nil || a.Port == 0 {
		return a, errBadAnswer
	}
	for _, text := range []*string{&a.Cluster, &a.Node, &a.Version, &a.CA} {
		if len(*text) > task.MaxNameLength {
			return a, errBadAnswer
		}
		*text = transport.Printable(*text) // it will be shown
	}
	return a, nil
}

// missingMember is the content of a member's search query: its identity and addresses.
type missingMember struct {
	Node    task.NodeID
	Session identity.Session
	Addrs   []netip.AddrPort // best first
}

// questionSeal encrypts and decrypts the search queries of one cluster's members.
type questionSeal struct{ aead cipher.AEAD }

func newQuestionSeal(key []byte, cluster string) (*questionSeal, error) {
	key, err := hkdf.Key(sha256.New, key, nil, "lanjobs question/1 "+cluster, 32)
	if err != nil {
		return nil, fmt.Errorf("key for the local network: %w", err)
	}
	aead, err := newAEAD(key)
	return &questionSeal{aead}, err
}

// question builds a member's encrypted search query.
func (s *questionSeal) question(m missingMember) []byte {
	m.Addrs = m.Addrs[:min(len(m.Addrs), MaxAddrs)]
	text, _ := json.Marshal(m) // plain fields: never fails
	text = append(text, bytes.Repeat([]byte(" "), max(sealedBytes-len(text), 0))...)
	return s.aead.Seal([]byte(questionHead), nil, text, []byte(questionHead))
}

// open decrypts the search query of a member of this cluster. It returns false for any other datagram.
func (s *questionSeal) open(packet []byte) (m missingMember, ok bool) {
	sealed, ok := bytes.CutPrefix(packet, []byte(questionHead))
	if !ok || len(packet) != questionBytes {
		return m, false
	}
	text, err := s.aead.Open(nil, nil, sealed, []byte(questionHead))
	return m, err == nil && json.Unmarshal(text, &m) == nil && m.Node != ""
}

// maxTargets bounds the packets of one question.
const maxTargets = 16

// target is the destination of a search query, with this machine's address on that network.
type target struct {
	To   netip.AddrPort
	From netip.Addr
}

// questionTargets returns the broadcast address of every IPv4 network that this machine is in, and all nodes of the link (ff02::1) on an
// interface that has IPv6 only; not those of tunnels, container bridges and loopback. The limited broadcast 255.255.255.255 is left out:
// it follows the default route only. listen is where this machine can be reached: a specified address is seen in its own network only.
func questionTargets(table []Interface, listen netip.Addr, ports []uint16) []target {
	var out []target
	add := func(to, from netip.Addr) {
		for _, port := range ports {
			t := target{netip.AddrPortFrom(to, port), from}
			if len(out) < maxTargets && !slices.ContainsFunc(out, func(o target) bool { return o.To == t.To }) {
				out = append(out, t)
			}
		}
	}
	for _, i := range table {
		before, six := len(out), netip.Addr{}
		for _, p := range i.Addrs {
			a := p.Addr()
			switch {
			case rankAddr(i, a, false) == rankNever || !listen.IsUnspecified() && a != listen:
			case a.Is4() && p.Bits() < 31:
				add(broadcastOf(p), a)
			case a.Is6() && listen.Is6() && !six.IsValid():
				six = a
			}
		}
		if len(out) == before && six.IsValid() {
			add(netip.IPv6LinkLocalAllNodes().WithZone(i.Name), six)
		}
	}
	return out
}
