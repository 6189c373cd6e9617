package discovery

import (
	"encoding/binary"
	"time"
)

// The kinds of memberlist's messages that matter to allowedPacket.
const (
	gossipPing         = 0
	gossipDead         = 5 // the kinds in between are normal too
	gossipState        = 6 // on streams only
	gossipCompound     = 7
	gossipNack         = 11
	gossipChecksum     = 12
	gossipError        = 13 // on streams only
	gossipLabel        = 244
	gossipChecksumSize = 5
)

// allowedPacket reports whether a packet may be given to memberlist: it has only the kinds of messages that lanjobs sends. A compressed
// message can expand without limit, and our own nodes never send one.
func allowedPacket(packet []byte) bool {
	if len(packet) > 1 && packet[0] == gossipLabel {
		packet = packet[min(2+int(packet[1]), len(packet)):]
	}
	if len(packet) > gossipChecksumSize && packet[0] == gossipChecksum {
		packet = packet[gossipChecksumSize:]
	}
	return allowedMessage(packet, 0)
}

func allowedMessage(m []byte, depth int) bool {
	switch {
	case len(m) == 0 || depth > 1: // memberlist never nests compound messages
		return false
	case m[0] == gossipCompound:
		return allowedParts(m[1:], depth+1)
	}
	return m[0] <= gossipDead || m[0] == gossipNack
}

// allowedParts checks a compound message: count uint8 | length uint16 of each part | the parts.
func allowedParts(m []byte, depth int) bool {
	if len(m) == 0 {
		return false
	}
	count := int(m[0])
	lengths := m[1:]
	if len(lengths) < 2*count {
		return false
	}
	parts := lengths[2*count:]
	for i := range count {
		n := int(binary.BigEndian.Uint16(lengths[2*i:]))
		if n > len(parts) || !allowedMessage(parts[:n], depth) {
			return false
		}
		parts = parts[n:]
	}
	return true
}

// streamCheck checks what arrives on a stream.
type streamCheck struct {
	read  int
	begin int // where the first message begins: behind a label, if there is one
}

// allow reports whether the stream may continue.
func (k *streamCheck) allow(b []byte) bool {
	for i := range b[:min(len(b), 1+1+255+1)] {
		switch at := k.read + i; {
		case at == 0 && b[i] == gossipLabel:
			k.begin = 2
		case at == 1 && k.begin == 2:
			k.begin += int(b[i])
		case at == k.begin:
			if b[i] > gossipDead && b[i] != gossipState && b[i] != gossipError {
				return false
			}
		}
	}
	k.read += len(b)
	return k.read <= maxGossipStream
}

// packetLimit limits the packets per second passed to memberlist, because each indirect probe costs it a timer and a goroutine. Dozens of
// machines send only a tenth of the limit. Only the socket's reader uses it.
type packetLimit struct {
	second time.Duration // awake clock
	count  int
}

const maxPacketRate = 1000

func (p *packetLimit) allow(now time.Duration) bool {
	if now-p.second >= time.Second {
		p.second, p.count = now, 0
	}
	p.count++
	return p.count <= maxPacketRate
}
