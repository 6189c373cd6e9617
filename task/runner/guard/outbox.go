package guard

import (
	"errors"
	"net"
	"sync/atomic"
	"time"

	"lanjobs/task/system/bell"
)

// Outbox is the sending half of a connection. Messages keep their order, and no method waits for the receiver. Those that are sent during a
// write go out together in the next one, so that a burst of short tasks needs few system calls.
type Outbox struct {
	Conn   net.Conn
	frames bell.Queue[byte]
	closed atomic.Bool // no more messages are accepted
}

func NewOutbox(conn net.Conn) *Outbox {
	o := &Outbox{Conn: conn}
	o.frames.Limit = maxOutbox
	o.frames.Handle = func(frames []byte) {
		if _, err := conn.Write(frames); err != nil {
			o.close()
		}
	}
	return o
}

// maxOutbox limits the unsent bytes on a connection between node and guard process. It is reached only if the receiver stops
// reading. The connection is then closed, and the node reconnects.
const maxOutbox = 64 << 20

// Send queues a message.
func (o *Outbox) Send(m *Message) error {
	if !o.Alive() {
		return net.ErrClosed
	}
	frame, err := appendFrame(nil, m)
	if err != nil {
		return err
	}
	if !o.frames.Add(frame...) {
		o.close()
		return errors.New("the connection between node and guard is blocked: too many messages are unread")
	}
	return nil
}

// Finish closes the connection in the background, once all queued messages are written or the deadline has passed.
func (o *Outbox) Finish(deadline time.Time) {
	o.closed.Store(true)
	_ = o.Conn.SetWriteDeadline(deadline) // fails only on a closed connection
	go func() {
		<-o.frames.Idle()
		o.close()
	}()
}

// Alive reports whether the connection still accepts messages.
func (o *Outbox) Alive() bool { return !o.closed.Load() }

// close closes the connection, which ends the goroutine that reads from it.
func (o *Outbox) close() {
	o.closed.Store(true)
	_ = o.Conn.Close()
}
