package guard

import (
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/bell"
)

// Outbox is the sending half of a connection. Messages keep their order, and no method waits for the receiver.
type Outbox struct {
	Conn   net.Conn
	clock  task.Clock
	frames bell.Queue[byte]
	closed atomic.Bool // no more messages are accepted

	mu      sync.Mutex
	held    []byte // the frames that wait for the next message
	count   int    // how many they are
	flushes int    // tells a timer of Hold that its message has gone already
}

func NewOutbox(conn net.Conn, clock task.Clock) *Outbox {
	o := &Outbox{Conn: conn, clock: clock}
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
	o.mu.Lock()
	defer o.mu.Unlock()
	if err := o.add(m); err != nil {
		return err
	}
	return o.flush()
}

// Hold keeps a message until the next Send or Flush, so that the receiver wakes up once for many. The limit of the first message that is
// kept says how long at most.
func (o *Outbox) Hold(m *Message, limit time.Duration) error {
	o.mu.Lock()
	defer o.mu.Unlock()
	if err := o.add(m); err != nil {
		return err
	}
	if o.count == 1 {
		go o.flushAfter(limit, o.flushes)
	}
	return nil
}

func (o *Outbox) flushAfter(limit time.Duration, flushes int) {
	<-o.clock.After(limit)
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.flushes == flushes {
		_ = o.flush() // see Flush
	}
}

// Held returns how many messages Hold keeps.
func (o *Outbox) Held() int {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.count
}

// Flush sends the messages that Hold keeps.
func (o *Outbox) Flush() {
	o.mu.Lock()
	defer o.mu.Unlock()
	_ = o.flush() // the connection is then closed, which its reader notices
}

func (o *Outbox) add(m *Message) (err error) {
	if !o.Alive() {
		return net.ErrClosed
	}
	if o.held, err = appendFrame(o.held, m); err == nil {
		o.count++
	}
	return err
}

func (o *Outbox) flush() error {
	o.flushes++
	frames := o.held
	if o.held, o.count = o.held[:0], 0; cap(o.held) > 256<<10 {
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
