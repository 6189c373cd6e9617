package relay

import (
	"context"
	"net"
	"sync"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/async"
	"lanjobs/transport"
)

const (
	// aliveEvery is how often each end of a line sends a sign of life. It also keeps the line in the tables of firewalls and NAT.
	aliveEvery = 10 * time.Second
	// silenceLimit is how long a line may be silent before it is closed.
	silenceLimit = 25 * time.Second
	// lineQueue is how many messages may wait for a line. If it is full, datagrams are dropped and other messages wait.
	lineQueue = 64
)

// line is one end of a control connection.
type line struct {
	conn  net.Conn
	queue chan message
	ended chan struct{}
	close func()
}

func newLine(conn net.Conn) *line {
	l := &line{conn: conn, queue: make(chan message, lineQueue), ended: make(chan struct{})}
	l.close = sync.OnceFunc(func() {
		close(l.ended)
		hangUp(conn)
	})
	return l
}

func (l *line) hasEnded() bool {
	select {
	case <-l.ended:
		return true
	default:
		return false
	}
}

// hangUp closes a connection between nodes without the last message of TLS, which could wait for a silent peer.
func hangUp(conn net.Conn) { _ = transport.Bare(conn).Close() }

// run passes the line's messages to handle, which must not block. It returns when the line or ctx has ended.
func (l *line) run(ctx context.Context, clock task.Clock, handle func(message)) {
	silence := clock.NewTimer(silenceLimit)
	defer silence.Stop()
	var helpers sync.WaitGroup
	defer helpers.Wait()
	defer l.close()
	helpers.Go(func() { l.writeAll(clock) })
	helpers.Go(func() {
		defer l.close()
		select {
		case <-silence.C():
		case <-ctx.Done():
		case <-l.ended:
		}
	})
	for {
		m, err := readMessage(l.conn)
		if err != nil {
			return
		}
		silence.Reset(silenceLimit)
		handle(m)
	}
}

func (l *line) writeAll(clock task.Clock) {
	defer l.close()
	idle := clock.NewTimer(aliveEvery)
	defer idle.Stop()
	for {
		m := message{Kind: kindAlive}
		select {
		case m = <-l.queue:
		case <-idle.C():
		case <-l.ended:
			return
		}
		if m.write(l.conn) != nil {
			return
		}
		idle.Reset(async.UntilTick(clock, aliveEvery))
	}
}

// send queues a message, unless the line or ctx ends first.
func (l *line) send(ctx context.Context, m message) {
	select {
	case l.queue <- m:
	case <-l.ended:
	case <-ctx.Done():
	}
}

// offer queues a message that may be lost.
func (l *line) offer(m message) {
	select {
	case l.queue <- m:
	default:
	}
}
