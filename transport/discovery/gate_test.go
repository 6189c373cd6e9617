package discovery_test

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-msgpack/v2/codec"

	"lanjobs/task/system/systemtest/tier"
	"lanjobs/transport/discovery"
	"lanjobs/transport/memnet"
)

// The kinds of memberlist's messages.
const (
	kindAlive    = 4
	kindCompound = 7
	kindCompress = 9
)

// gossipMessage writes a message of memberlist.
func gossipMessage(kind byte, v any) []byte {
	var b bytes.Buffer
	b.WriteByte(kind)
	if err := codec.NewEncoder(&b, &codec.MsgpackHandle{}).Encode(v); err != nil {
		panic(err)
	}
	return b.Bytes()
}

// alive builds a gossip message that announces a node at 10.9.x.y.
func alive(name string, x, y byte) []byte {
	meta := []byte{1, 0, 0, 1, 1, 'z', 1, '1', 1, 4, 10, 9, x, y, 0x1c, 0xfc, 0, 0, 0, 0, 0, 0, 0, 1}
	return gossipMessage(kindAlive, map[string]any{"Incarnation": 1, "Node": name, "Addr": []byte{10, 9, x, y}, "Port": 7420, "Meta": meta, "Vsn": []byte{1, 5, 2, 0, 0, 0}})
}

// removedMachine was removed from the cluster, but still has the gossip key and sends datagrams with it.
type removedMachine struct {
	net.PacketConn
	key []byte
}

func (m removedMachine) send(packet []byte) {
	label := append([]byte{244, byte(len("cluster-x"))}, "cluster-x"...)
	m.raw(sealGossip(m.key, append(label, packet...)))
}

func (m removedMachine) raw(datagram []byte) {
	_, _ = m.WriteTo(datagram, &net.UDPAddr{IP: net.IPv4(10, 0, 0, 1), Port: 7420})
}

// A holder of the gossip key can announce fake nodes, and false addresses for real nodes. Neither may change the address book.
func TestGossipIgnoresUnauthenticatedNodes(t *testing.T) {
	tier.Medium(t)
	synctest.Test(t, func(t *testing.T) {
		n := memnet.New()
		defer n.Close()
		all := gossipers(t, n, 3, nil)
		defer stopAll(all)
		timeUntil(time.Minute, complete(all))
		host := n.Host("thief")
		host.Move("10.0.0.66:7420")
		thief := removedMachine{host.ListenPacket(), gossipKey}
		defer thief.Close()
		before := all[0].book.Lookup("node-2")
		for i := range 3000 {
			thief.send(alive(fmt.Sprintf("ghost-%d/1-00000001", i), byte(i/250), byte(1+i%250)))
			thief.send(alive(fmt.Sprintf("node-2/%d-00000001", 1000+i), byte(i/250), byte(1+i%250)))
			time.Sleep(10 * time.Millisecond)
		}
		if kept := all[0].Kept(); kept > 2+2*16 {
			t.Errorf("gossip keeps %d sessions", kept)
		}
		if ids := all[0].book.IDs(); len(ids) != 2 {
			t.Errorf("the book has %d machines", len(ids))
		}
		if now := all[0].book.Lookup("node-2"); !slices.Equal(now, before) {
			t.Errorf("node-2 is at %v, not %v", now, before)
		}
		time.Sleep(time.Minute)
		if c := all[0].Copies("node-2"); len(c) > 0 {
			t.Errorf("copies that nobody has proven: %v", c)
		}
	})
}

// No datagram may crash gossip or stop it from receiving.
func TestGossipSurvivesMalformedDatagrams(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := memnet.New()
		defer n.Close()
		all := gossipers(t, n, 2, nil)
		defer stopAll(all)
		timeUntil(time.Minute, complete(all))
		host := n.Host("thief")
		host.Move("10.0.0.66:7420")
		thief := removedMachine{host.ListenPacket(), gossipKey}
		defer thief.Close()
		random := rand.New(rand.NewPCG(1, 2))
		noise := func(most int) []byte {
			b := make([]byte, random.IntN(most))
			for i := range b {
				b[i] = byte(random.Uint32())
			}
			return b
		}
		// This packet makes memberlist's own decryption panic: it has encryption version 0 and more padding than content.
		block, _ := aes.NewCipher(gossipKey)
		aead, _ := cipher.NewGCM(block)
		old := append([]byte("\xf4\x09cluster-x\x00"), make([]byte, 12)...)
		thief.raw(aead.Seal(old, make([]byte, 12), append(make([]byte, 31), 255), []byte("cluster-x")))
		for i := range 8000 {
			kind := byte(random.IntN(16))
			switch i % 4 {
			case 0:
				thief.raw(slices.Concat([]byte([]string{"LJG\x01", "LJB\x01", "LJQ\x01", "\xf4\x09"}[i/4%4]), noise(600)))
			case 1:
				thief.send(append([]byte{kind}, noise(300)...))
			case 2:
				m := gossipMessage(kind, map[string]any{"Incarnation": i, "Node": "node-2/1-00000002", "Addr": noise(20), "Port": 1, "Meta": noise(600), "Vsn": noise(8),
					"SeqNo": i, "From": "node-2/1-00000002", "Target": noise(20), "SourceAddr": noise(20), "SourcePort": 1, "Nack": true, "Algo": 0, "Buf": noise(99)})
				for range random.IntN(3) {
					m[random.IntN(len(m))] = byte(random.Uint32())
				}
				thief.send(m)
			case 3:
				thief.raw(sealGossip(gossipKey, noise(40)))
			}
			if i%50 == 0 {
				time.Sleep(20 * time.Millisecond)
			}
		}
		if d := timeUntil(time.Minute, complete(all)); d >= time.Minute {
			t.Error("the machines do not hear each other any more")
		}
	})
}

func TestCompressedAndNestedPacketsAreDropped(t *testing.T) {
	ping := gossipMessage(0, map[string]any{"SeqNo": 1})
	squeezed := gossipMessage(kindCompress, map[string]any{"Algo": 0, "Buf": []byte("x")})
	pack := func(parts ...[]byte) []byte {
		out := []byte{kindCompound, byte(len(parts))}
		for _, p := range parts {
			out = append(out, byte(len(p)>>8), byte(len(p)))
		}
		return append(out, slices.Concat(parts...)...)
	}
	for name, c := range map[string]struct {
		packet []byte
		sound  bool
	}{
		"a ping":                      {ping, true},
		"with label and checksum":     {slices.Concat([]byte{244, 1, 'x', 12, 0, 0, 0, 0}, ping), true},
		"several messages":            {pack(ping, alive("x", 1, 1)), true},
		"a compressed one":            {squeezed, false},
		"a compressed one in several": {pack(ping, squeezed), false},
		"packed twice":                {pack(pack(ping)), false},
		"cut short":                   {pack(ping, ping)[:8], false},
		"a label without an end":      {[]byte{244, 200, 1}, false},
		"nothing":                     {nil, false},
	} {
		if discovery.AllowedPacket(c.packet) != c.sound {
			t.Errorf("%s: given to memberlist: %v", name, !c.sound)
		}
	}
}
