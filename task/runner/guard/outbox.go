package guard

import (
	"errors"
	"net"
	"sync"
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

	mu   sync.Mutex
	held []byte // the frames that wait for the next message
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
func (o *Outbox) Send(m *Message) error { return o.send(m) }

// Hold keeps a message until the next one is sent, or until Flush.
func (o *Outbox) Hold(m *Message) (err error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.held, err = appendFrame(o.held, m)
	return err
}

// Flush sends the messages that Hold has kept.
func (o *Outbox) Flush() error { return o.send(nil) }

func (o *Outbox) send(m *Message) (err error) {
	if !o.Alive() {
		return net.ErrClosed
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if m != nil {
		if o.held, err = appendFrame(o.held, m); err != nil {
			return err
		}
	}
	frames := o.held
	if o.held = o.held[:0]; cap(o.held) > 64<<10 {
		o.held = nil
	}
	if len(frames) > 0 && !o.frames.Add(frames...) {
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
