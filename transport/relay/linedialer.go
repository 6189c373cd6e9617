package relay

import (
	"context"
	"errors"
	"net"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"lanjobs/task"
	"lanjobs/task/system/async"
	"lanjobs/transport"
)

const (
	// The pause between two tries to open a line grows from minRedial to maxRedial.
	minRedial = 200 * time.Millisecond
	maxRedial = 10 * time.Second
	// quickDial is how long a lineDialer dials before it begins to find out whether the port is blocked.
	quickDial = 500 * time.Millisecond
	// excusedDials is how many dials in a row may be late on a busy machine before that too is a reason to test the port.
	excusedDials = 3
	// excusedInCrowd takes its place while a large cluster is short of CPU time. A test costs up to seven handshakes.
	excusedInCrowd = 12
	// maxCallbacks limits the callbacks that one line has under way. Further calls are ignored, and their dials time out.
	maxCallbacks = 128
)

// lineDialer keeps this node's line to one member. Its dials show whether that member's port is open.
type lineDialer struct {
	*Relay
	member  task.NodeID
	stop    context.CancelFunc
	wake    chan struct{} // makes it dial at once
	replace atomic.Bool   // the present line may be dead, so the next dial opens a new one

	failures int // in a row; only run uses it
}

// run opens a line whenever there is none. When it is woken, it tests the port, and replaces the line only if it was asked to. The member
// closes the previous line when it has the new one.
func (k *lineDialer) run(ctx context.Context) {
	pauses := async.Backoff{First: minRedial, Limit: maxRedial, Jitter: true}
	var current *line
	for {
		replaces := k.replace.Swap(false)
		if replaces || current != nil && current.hasEnded() {
			current = nil
		}
		conn, err := k.dial(ctx, firstMessage(current))
		if err != nil {
			k.failures++
			async.WaitFor(ctx, k.cfg.Clock, pauses.Next(), k.wake)
		} else {
			k.failures = 0
			pauses.Reset()
			current = k.hold(ctx, conn, current)
		}
		if !async.Sleep(ctx, k.cfg.Clock, minRedial) {
			return
		}
	}
}

func firstMessage(current *line) message {
	if current != nil {
		return message{Kind: kindKnock}
	}
	return message{Kind: kindLine, WantsChanges: true}
}

// dial opens a connection. It calls the port blocked only if the member answers on a detour before and after the dial that fails.
// Otherwise a member that just wakes up or falls asleep would look blocked.
func (k *lineDialer) dial(ctx context.Context, first message) (net.Conn, error) {
	if k.routes.get(k.member).port == Blocked || !k.HasDetour(k.member) {
		return k.open(ctx, k.member, first)
	}
	conn, wasDelayed, err := k.dialQuickly(ctx, first)
	excused := excusedDials
	if k.cfg.Dialer.Crowded() {
		excused = excusedInCrowd
	}
	isExcused := wasDelayed && k.failures < excused
	if err == nil || isExcused {
		return conn, err
	}
	runs := k.answersOnDetour(ctx)
	if !runs {
		k.routes.update(k.member, func(r *route) { r.needsTest = false })
		k.Review()
	}
	if runs { // this dial decides, so it must not wait for the pause of a silent address
		ctx = transport.Urgent(ctx)
	}
	conn, err = k.open(ctx, k.member, first)
	hasFailed := err != nil && !errors.Is(err, transport.ErrHeldBack)
	if hasFailed && runs && k.answersOnDetour(ctx) && k.routes.movePort(k.member, Blocked, Doubtful) {
		k.cfg.Log.Info("a member accepts no incoming connections; it is reached through its own", "node", k.member, "error", err)
	}
	return conn, err
}

// dialQuickly gives up after quickDial, unless the dial is delayed for a known reason.
func (k *lineDialer) dialQuickly(ctx context.Context, first message) (conn net.Conn, wasDelayed bool, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var delayed atomic.Bool
	go func() {
		async.WaitFor(ctx, k.cfg.Clock, quickDial, nil)
		if !delayed.Load() {
			cancel()
		}
	}()
	conn, err = k.open(transport.OnDelay(ctx, func() { delayed.Store(true) }), k.member, first)
	return conn, delayed.Load(), err
}

func (k *lineDialer) answersOnDetour(ctx context.Context) bool {
	ctx, cancel := transport.WithTimeout(ctx, k.cfg.Clock, transport.HandshakeTimeout)
	defer cancel()
	conn, err := k.dialDetour(ctx, k.member, transport.ALPNRPC)
	if err != nil {
		return false
	}
	hangUp(conn)
	k.routes.movePort(k.member, Doubtful, Unknown, Open)
	return true
}

// hold records that a dial has worked, and makes a line of its connection unless there is a current one. It returns the line when it is
// time for the next dial.
func (k *lineDialer) hold(ctx context.Context, conn net.Conn, current *line) *line {
	l := current
	if l == nil {
		l = newLine(conn)
		k.routes.update(k.member, func(r *route) { r.out = l })
		k.work.Go(func() { k.serve(ctx, l) })
	} else {
		hangUp(conn)
	}
	k.routes.update(k.member, func(r *route) { r.port, r.needsTest, r.lateSince = Open, false, 0 })
	k.viaRelay.CloseNode(k.member)
	select {
	case <-l.ended:
	case <-k.wake:
	}
	return l
}

func (k *lineDialer) serve(ctx context.Context, l *line) {
	var callbacks errgroup.Group
	callbacks.SetLimit(maxCallbacks)
	defer callbacks.Wait()
	defer k.routes.update(k.member, func(r *route) {
		if r.out == l {
			r.out, r.report = nil, report{}
		}
	})
	defer transport.RecoverPanic(k.cfg.Log, l.close)
	l.run(ctx, k.cfg.Clock, func(m message) {
		switch m.Kind {
		case kindCall:
			callbacks.TryGo(func() error { k.callBack(ctx, m.Ticket); return nil })
		case kindReport, kindChanges:
			k.takeReport(l, m)
		case kindDatagram:
			k.cfg.Datagram(m.Data, l.conn.RemoteAddr())
		}
	})
}

func (k *lineDialer) callBack(ctx context.Context, ticket uint64) {
	conn, err := k.open(ctx, k.member, message{Kind: kindCallback, Ticket: ticket})
	if err != nil {
		k.cfg.Log.Debug("cannot call a member back", "node", k.member, "error", err)
		return
	}
	k.cfg.Mux.ServeDetour(ctx, transport.Bare(conn))
}

func (k *lineDialer) takeReport(l *line, m message) {
	var added []task.NodeID
	old := k.routes.update(k.member, func(r *route) {
		if r.out == l {
			added = r.report.apply(m)
		}
	})
	for _, id := range added {
		k.Seen(id)
	}
	if !m.Blocked || old.report.blocked {
		return
	}
	// A new firewall lets open connections live, so the other members may not notice it for a long time.
	for _, id := range k.routes.where(func(r route) bool { return !r.report.blocked }) {
		if other := k.routes.get(id).out; other != nil {
			other.offer(message{Kind: kindRecheck})
		}
	}
}
