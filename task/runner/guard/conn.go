package guard

import (
	"bufio"
	"errors"
	"net"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/async"
)

// acceptPause is the wait after a failed accept, so that repeated failures do not use a whole CPU.
const acceptPause = 50 * time.Millisecond

// accept accepts connections of the node. A new connection replaces the old one.
func (g *guard) accept(l net.Listener, hello *Hello) {
	for {
		conn, err := l.Accept()
		if errors.Is(err, net.ErrClosed) {
			return // this process is exiting
		}
		if err != nil { // for example, too many files are open or the client has disconnected
			// Keep accepting connections. A restarted node that cannot connect assumes that this process hangs.
			g.log.Warn("cannot accept a connection", "error", err)
			<-g.clock.After(acceptPause)
			continue
		}
		out := NewOutbox(conn)
		g.mu.Lock()
		if g.node.out != nil {
			_ = g.node.out.Conn.Close()
		}
		g.releaseAll()
		g.node = nodeConn{out: out, met: true, killTimerAt: g.node.killTimerAt}
		g.notify(&Message{Op: OpHello, Hello: hello})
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
	if g.node.out == out {
		g.node.out = nil
		g.releaseAll()
		g.stopWithNode()
	}
	g.mu.Unlock()
	async.Wake(g.changed)
}

// stopWithNode stops all attempts if Config.EndsWithNode is set. The caller holds guard.mu.
func (g *guard) stopWithNode() {
	if !g.cfg.EndsWithNode {
		return
	}
	for _, a := range g.held {
		g.stop(a, task.StopShutdown, a.launch.StopGrace.Duration())
	}
}

// handle processes a message from the node. It ignores messages on a replaced connection. Otherwise the guard could start an attempt that
// the restarted node does not know, and that already runs elsewhere.
func (g *guard) handle(from *Outbox, m *Message) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.node.out != from {
		return
	}
	switch a := g.held[m.X]; {
	case m.Op == OpList:
		for _, a := range g.held {
			g.notify(g.describe(a))
		}
		g.notify(&Message{Op: OpListed}, &Message{Op: OpKillTimer, KillTimerAt: g.node.killTimerAt})
	case m.Op == OpStart && a == nil && m.Launch != nil && m.Deadlines != nil: // a duplicate is ignored
		g.take(m)
	case m.Op == OpBye:
		g.node.bye = true
	case a == nil:
	case m.Op == OpExtend && m.Deadlines != nil:
		a.deadlines = a.deadlines.Later(*m.Deadlines)
		if a.killTimer.armed {
			async.Wake(g.wake) // moves the kill timer
		}
	case m.Op == OpShort && m.Deadlines != nil:
		a.deadlines = *m.Deadlines
		async.Wake(g.wake)
	case m.Op == OpStop:
		g.stop(a, m.Reason, m.Grace.Duration())
	case m.Op == OpLimits && m.Limits != nil:
		a.lengthen(*m.Limits)
	case m.Op == OpAlive:
		a.heard = g.clock.Awake()
	case m.Op == OpItem && a.timeoutAt != 0:
		g.restartTimeout(a)
	case m.Op == OpCount && a.stdout != nil:
		go g.answerCount(a, m.From)
	case m.Op == OpKilled:
		go g.answerKilled(a, m.From)
	case m.Op == OpTold:
		g.notify(&Message{Op: OpTold, X: a.x, From: m.From, Told: a.stop.noticed})
	case m.Op == OpSteps:
		go g.answerSteps(a, m.From)
	case m.Op == OpLook, m.Op == OpHold:
		g.handleLook(a, m)
	case m.Op == OpRenewHold && a.hold.id == m.From:
		g.hold(a, m.From)
	case m.Op == OpRelease:
		g.handleRelease(a, m)
	case m.Op == OpFreeze:
		g.freeze(a)
	case m.Op == OpThaw && !a.stop.killing:
		g.thaw(a)
	case m.Op == OpKeep && a.output != nil:
		a.output.Pace.Keep(m.Stream, m.From, g.clock.Awake())
	case m.Op == OpWatch && a.output != nil: // without it the attempt has ended, which the node hears anyway
		a.output.News.Watch(m.Stream, m.From, func() { g.answerWatch(a) })
	case m.Op == OpDisown && a.exit != nil && g.waiting == a:
		g.disown()
	case m.Op == OpForget && a.exit != nil:
		if g.waiting == a {
			g.endWaiting()
		}
		if len(a.agents) > 0 {
			async.Wake(g.wake) // reaps those that the node has killed
		}
		g.forget(a)
	}
}

// answerWatch tells the node that the log of an attempt has grown.
func (g *guard) answerWatch(a *attempt) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.notify(&Message{Op: OpWatch, X: a.x})
}

// forget drops an ended attempt. The caller holds mu.
func (g *guard) forget(a *attempt) {
	delete(g.held, a.x)
	g.journal.Note(func(j *Journal) error { return j.Forget(a.x) })
}

// notify sends messages to the node if one is connected. Otherwise they are not needed: a node that connects later asks for the list of
// attempts. The caller holds mu, so that messages keep their order.
func (g *guard) notify(messages ...*Message) {
	if g.node.out != nil && len(messages) > 0 {
		_ = g.node.out.Send(messages...)
	}
}

// take registers a new attempt. The caller holds mu.
func (g *guard) take(m *Message) {
	a := &attempt{x: m.X, launch: *m.Launch, record: m.Blob, deadlines: *m.Deadlines}
	a.beganWithStallTimeout = a.launch.StallTimeout > 0
	if a.launch.CountsStdout {
		a.stdout = &countedPipe{clock: g.clock, opened: make(chan struct{})}
	}
	g.held[a.x] = a
	g.running++
	if !g.watching { // start the loop that checks deadlines, unless it is running
		g.watching = true
		async.Wake(g.wake)
	}
	if g.closing {
		a.stop.reason = task.StopShutdown
	}
	g.enter(a)
}
