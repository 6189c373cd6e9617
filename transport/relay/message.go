package relay

import (
	"encoding/binary"
	"io"
	"math"

	"lanjobs/task"
	"lanjobs/transport"
)

// kind says what a message means. A control connection ignores the kinds that it does not know. Nodes send these strings and the
// field names of message, so they must never change.
type kind string

// The first message of a connection says what the connection is for.
const (
	kindControl  kind = "line"
	kindPortTest kind = "knock"    // only tests the port; the receiver hangs up
	kindCallback kind = "callback" // answers the kindCall that had Ticket
	kindConnect  kind = "connect"  // asks for a connection to Node; the answer is that of transport.WriteVerdict
)

// The messages on a control connection. Its owner is the member that has dialled it.
const (
	kindAlive    kind = "alive"
	kindCall     kind = "call"     // to the owner: call back with Ticket
	kindReport   kind = "report"   // to the owner: Blocked, Members and Closed
	kindChanges  kind = "changes"  // to the owner: like kindReport, with only the new or changed Members, and Ended
	kindDatagram kind = "datagram" // to the owner: Data is for its gossip
	kindForward  kind = "forward"  // from the owner: pass Data on to Node
	kindRecheck  kind = "recheck"  // from the owner: another member cannot dial it any more
)

// message is sent as a uint16 length and what transport.Encode writes.
type message struct {
	Kind    kind
	Node    task.NodeID   `codec:",omitempty"`
	Ticket  uint64        `codec:",omitempty"`
	Data    []byte        `codec:",omitempty"`
	Blocked bool          `codec:",omitempty"`      // the sender cannot dial the receiver
	Members []task.NodeID `codec:"Lines,omitempty"` // the members to which the sender can relay
	Closed  []task.NodeID `codec:",omitempty"`      // those of Members that the sender cannot dial
	Ended   []task.NodeID `codec:",omitempty"`      // the members to which the sender can no longer relay
}

func (m message) write(w io.Writer) error {
	body, err := transport.Encode(m)
	if err != nil {
		return err
	}
	if len(body) > math.MaxUint16 {
		return task.ErrTooLarge
	}
	_, err = w.Write(append(binary.BigEndian.AppendUint16(nil, uint16(len(body))), body...))
	return err
}

func readMessage(r io.Reader) (m message, err error) {
	var length [2]byte
	if _, err := io.ReadFull(r, length[:]); err != nil {
		return m, err
	}
	body := make([]byte, binary.BigEndian.Uint16(length[:]))
	if _, err := io.ReadFull(r, body); err != nil {
		return m, err
	}
	err = transport.Decode(body, &m)
	return m, err
}
