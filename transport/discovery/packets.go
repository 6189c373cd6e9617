package discovery

import (
	"encoding/binary"
	"errors"
	"net"
)

// The memberlist message types that the packet filter needs to recognise.
const (
	gossipPing         = 0
	gossipDead         = 5 // all types up to this one are ordinary gossip messages
	gossipState        = 6 // this type is sent only over TCP
	gossipCompound     = 7
	gossipNack         = 11
	gossipChecksum     = 12
	gossipError        = 13 // this type is sent only over TCP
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
	if len(packet) > 1 && packet[0] == gossipCompound {
		return allowedParts(int(packet[1]), packet[2:])
	}
	return allowedMessage(packet)
}

// allowedMessage checks the type of a single gossip message. It refuses a compound message, because memberlist never nests them.
func allowedMessage(m []byte) bool { return len(m) > 0 && (m[0] <= gossipDead || m[0] == gossipNack) }

// allowedParts checks the parts of a compound gossip message, which has a uint16 length for each part and then the parts themselves.
func allowedParts(count int, lengths []byte) bool {
	if len(lengths) < 2*count {
		return false
	}
	parts := lengths[2*count:]
	for i := range count {
		n := int(binary.BigEndian.Uint16(lengths[2*i:]))
		if n > len(parts) || !allowedMessage(parts[:n]) {
			return false
		}
		parts = parts[n:]
	}
	return true
}

// maxGossipStream limits the bytes read from one gossip stream. It is enough for the state of a few hundred machines.
const maxGossipStream = 1 << 20

var errBadStream = errors.New("the gossip stream is too long or contains a message type that lanjobs never sends")

// checkedStream is a gossip stream whose reads fail if the stream is too long or begins with a forbidden message type.
type checkedStream struct {
	net.Conn
	read  int
	begin int // the offset of the first message, which follows the optional cluster label
	// onExchange is called if the peer sends its list of members. It has then got this node's list, or will get it in reply.
	onExchange func()
}

func (k *checkedStream) Read(b []byte) (int, error) {
	n, err := k.Conn.Read(b)
	for i := range min(n, 1+1+255+1) {
		switch at := k.read + i; {
		case at == 0 && b[i] == gossipLabel:
			k.begin = 2
		case at == 1 && k.begin == 2:
			k.begin += int(b[i])
		case at == k.begin && b[i] == gossipState:
			k.onExchange()
		case at == k.begin:
			if b[i] > gossipDead && b[i] != gossipError {
				return 0, errBadStream
			}
		}
	}
	k.read += n
	if k.read > maxGossipStream {
		return 0, errBadStream
	}
	return n, err
}
