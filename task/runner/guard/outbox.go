package guard

import (
	"errors"
	"net"
	"sync/atomic"
	"time"

	"lanjobs/task/system/async"
)

// Outbox is the sending half of a connection. Messages keep their order, and no method waits for the receiver.
type Outbox struct {
	Conn   net.Conn
	frames async.Queue[[]byte]
	unsent atomic.Int64 // the bytes in frames
	closed atomic.Bool  // no more messages are accepted
}

func NewOutbox(conn net.Conn) *Outbox {
	o := &Outbox{Conn: conn}
	o.frames.Handle = func(frames [][]byte) {
		n, err := new(net.Buffers(frames)).WriteTo(conn)
		o.unsent.Add(-n)
		if err != nil {
			o.endWriting()
		}
	}
	return o
}

// maxOutbox limits the unsent bytes on a connection between node and guard process. It is reached only if the receiver stops
// reading. The connection is then closed, and the node reconnects.
const maxOutbox = 64 << 20

// Send queues messages. They go in one write, so that the receiver wakes up once.
func (o *Outbox) Send(messages ...*Message) (err error) {
	if !o.Alive() {
		return net.ErrClosed
	}
	var frames []byte
	for _, m := range messages {
		if frames, err = appendFrame(frames, m); err != nil {
			return err
		}
	}
	if o.unsent.Add(int64(len(frames))) > maxOutbox {
		o.close()
		return errors.New("the connection between node and guard is blocked: too many messages are unread")
	}
	o.frames.Add(frames)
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

// endWriting follows a failed write. It leaves the receiving half open, because the last messages of the other side may still be unread.
// The goroutine that reads them closes the connection.
func (o *Outbox) endWriting() {
	socket, hasHalves := o.Conn.(interface{ CloseWrite() error })
	if !hasHalves {
		o.close()
		return
	}
	o.closed.Store(true)
	_ = socket.CloseWrite() // fails only if the other side is gone, which ends the reading too
}

// close closes the connection, which ends the goroutine that reads from it.
func (o *Outbox) close() {
	o.closed.Store(true)
	_ = o.Conn.Close()
}
