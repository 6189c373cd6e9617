package guard

import (
	"bufio"
	"errors"
	"net"
	"time"

	"lanjobs/task"
	"lanjobs/task/bell"
)

// acceptPause is the wait after a failed accept, so that repeated failures do not use a whole processor.
const acceptPause = 50 * time.Millisecond

// accept accepts connections of the node. A new connection replaces the old one.
func (g *guard) accept(l net.Listener, card *Hello) {
	for {
		conn, err := l.Accept()
		if errors.Is(err, net.ErrClosed) {
			return // the guard is ending
		}
		if err != nil { // for example too many open files, or the client has already closed
			// Keep accepting: otherwise the next agent could not connect and would take this guard for frozen.
			g.log.Warn("cannot accept a connection", "error", err)
			<-g.clock.After(acceptPause)
			continue
		}
		out := &Outbox{Conn: conn}
		g.mu.Lock()
		if g.agent.out != nil {
			_ = g.agent.out.Conn.Close()
		}
		g.agent.out, g.agent.met, g.agent.bye = out, true, false
		g.notify(&Message{Op: OpHello, Hello: card})
		g.mu.Unlock()
		go g.serve(conn, out)
	}
}

func (g *guard) serve(conn net.Conn, out *Outbox) {
	r := bufio.NewReaderSize(conn, 64<<10)
	for {
		m, err := ReadFrame(r)
		if err != nil {
			break
		}
		g.handle(out, m)
	}
	_ = conn.Close()
	g.mu.Lock()
	if g.agent.out == out {
		g.agent.out = nil
	}
	g.mu.Unlock()
	bell.Wake(g.changed)
}

// handle acts on a message. It ignores messages of a replaced connection: the new node has the list of the guard's attempts, and the
// cluster may already run all others elsewhere.
func (g *guard) handle(from *Outbox, m *Message) {
	if m.Op == OpStart {
		if a := g.take(from, m); a != nil {
			g.queue <- a
		}
		return
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.agent.out != from {
		return
	}
	a := g.held[m.X]
	switch m.Op {
	case OpExtend:
		if a != nil && m.Deadlines != nil {
			a.deadlines = a.deadlines.Later(*m.Deadlines)
		}
	case OpShort:
		if a != nil && m.Deadlines != nil {
			a.deadlines = *m.Deadlines
			bell.Wake(g.wake)
		}
	case OpStop:
		if a != nil {
			g.stop(a, m.Reason, m.Grace.Duration())
		}
	case OpAlive:
		if a != nil {
			a.heard = g.clock.Awake()
		}
	case OpForget:
		if a != nil && a.exit != nil {
			delete(g.held, a.x)
			g.journal.Note(func(j *Journal) error { return j.Forget(a.x) })
		}
	case OpList:
		for _, a := range g.held {
			d := a.deadlines
			g.notify(&Message{Op: OpHeld, X: a.x, Pid: a.pid, Deadlines: &d, Exit: a.exit, Blob: a.record})
		}
		g.notify(&Message{Op: OpListed})
	case OpBye:
		g.agent.bye = true
	}
}

// notify sends a message to the node if one is connected. Otherwise the message is not needed: a node that connects later asks for the list
// of attempts. The caller holds mu, so that messages keep their order.
func (g *guard) notify(m *Message) {
	if g.agent.out != nil {
		_ = g.agent.out.Send(m)
	}
}

// take registers a new attempt and has it written to the journal before it starts. It ignores a repeated start.
func (g *guard) take(from *Outbox, m *Message) *attempt {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.agent.out != from || g.held[m.X] != nil || m.Launch == nil || m.Deadlines == nil {
		return nil
	}
	a := &attempt{x: m.X, launch: *m.Launch, record: m.Blob, deadlines: *m.Deadlines}
	g.held[a.x] = a
	g.running++
	if !g.watching { // otherwise watch runs already and sees the attempt
		g.watching = true
		bell.Wake(g.wake)
	}
	a.noted = g.journal.Note(func(j *Journal) error { return j.Started(a.x, a.record) })
	if g.closing {
		a.stop.reason = task.StopShutdown
	}
	return a
}
