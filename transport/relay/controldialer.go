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
	// The pause between two tries to open a control connection grows from minRedial to maxRedial.
	minRedial = 200 * time.Millisecond
	maxRedial = 10 * time.Second
	// quickDial is how long a controlDialer dials before it begins to find out whether the port is blocked.
	quickDial = 500 * time.Millisecond
	// excusedDials is how many dials in a row may be late on a busy machine before that too is a reason to test the port.
	excusedDials = 3
	// excusedInCrowd takes its place while a large cluster is short of CPU time. A test costs up to seven handshakes.
	excusedInCrowd = 12
	// maxCallbacks limits the callbacks to one member that are under way. Further calls are ignored, and their dials time out.
	maxCallbacks = 128
)

// controlDialer keeps this node's control connection to one member. Its dials show whether that member's port is open.
type controlDialer struct {
	*Relay
	member    task.NodeID
	stop      context.CancelFunc
	wake      chan struct{} // makes it dial at once
	replace   atomic.Bool   // the present connection may be dead, so the next dial opens a new one
	hasFailed atomic.Bool   // its last dial has failed

	failures int // in a row; only run uses it
}

// run opens a control connection whenever there is none. When it is woken, it tests the port, and replaces the connection only if it was
// asked to. The member closes the previous connection when it has the new one.
func (d *controlDialer) run(ctx context.Context) {
	pauses := async.Backoff{First: minRedial, Limit: maxRedial}
	var current *controlConn
	for {
		replaces := d.replace.Swap(false)
		if replaces || current != nil && current.hasEnded() {
			current = nil
		}
		conn, err := d.dial(ctx, firstMessage(current))
		d.hasFailed.Store(err != nil)
		if err != nil {
			d.failures++
			async.WaitFor(ctx, d.cfg.Clock, pauses.NextJittered(d.cfg.Clock), d.wake)
		} else {
			d.failures = 0
			pauses.Reset()
			current = d.useAndWait(ctx, conn, current)
		}
		if !async.Sleep(ctx, d.cfg.Clock, minRedial) {
			return
		}
	}
}

// firstMessage asks for a control connection, or only for a test of the port if there is one.
func firstMessage(current *controlConn) message {
	if current != nil {
		return message{Kind: kindPortTest}
	}
	return message{Kind: kindControl}
}

// dial opens a connection. It calls the port blocked only if the member answers on a detour before and after the dial that fails.
// Otherwise a member that just wakes up or falls asleep would look blocked.
func (d *controlDialer) dial(ctx context.Context, first message) (net.Conn, error) {
	if d.routes.get(d.member).port == Blocked || !d.HasDetour(d.member) {
		return d.open(ctx, d.member, first)
	}
	conn, wasDelayed, err := d.dialQuickly(ctx, first)
	excused := excusedDials
	if d.cfg.Dialer.Crowded() {
		excused = excusedInCrowd
	}
	isExcused := wasDelayed && d.failures < excused
	if err == nil || isExcused {
		return conn, err
	}
	if !d.answersOnDetour(ctx) { // the member is off, so there is nothing to test
		d.routes.update(d.member, func(r *route) { r.needsTest = false })
		d.Review()
		return d.open(ctx, d.member, first)
	}
	ctx = transport.Urgent(ctx) // this dial decides, so it must not wait for the pause of a silent address
	conn, err = d.open(ctx, d.member, first)
	hasFailed := err != nil && !errors.Is(err, transport.ErrHeldBack)
	if !hasFailed || !d.answersOnDetour(ctx) {
		return conn, err
	}
	isNew := d.routes.movePort(d.member, []Port{Unconfirmed}, Blocked)
	if isNew {
		d.cfg.Log.Info("a member accepts no incoming connections; it is reached through its own", "node", d.member, "error", err)
	}
	return conn, err
}

// dialQuickly gives up after quickDial, unless the dial is delayed for a known reason.
func (d *controlDialer) dialQuickly(ctx context.Context, first message) (conn net.Conn, wasDelayed bool, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var delayed atomic.Bool
	go func() {
		async.WaitFor(ctx, d.cfg.Clock, quickDial, nil)
		if !delayed.Load() {
			cancel()
		}
	}()
	conn, err = d.open(transport.OnDelay(ctx, func() { delayed.Store(true) }), d.member, first)
	return conn, delayed.Load(), err
}

// answersOnDetour reports whether the member can be reached on a detour. If so, its port counts as unconfirmed.
func (d *controlDialer) answersOnDetour(ctx context.Context) bool {
	ctx, cancel := transport.WithTimeout(ctx, d.cfg.Clock, transport.HandshakeTimeout)
	defer cancel()
	conn, err := d.dialDetour(ctx, d.member, transport.ALPNRPC)
	if err != nil {
		return false
	}
	hangUp(conn)
	d.routes.movePort(d.member, []Port{Unknown, Open}, Unconfirmed)
	return true
}

// useAndWait records that a dial has worked, and uses conn as the control connection unless there is a current one. It returns the
// control connection when it is time for the next dial.
func (d *controlDialer) useAndWait(ctx context.Context, conn net.Conn, current *controlConn) *controlConn {
	c := current
	if c == nil {
		c = newControlConn(conn)
		d.routes.update(d.member, func(r *route) { r.out = c })
		d.work.Go(func() { d.serve(ctx, c) })
	} else {
		hangUp(conn)
	}
	d.routes.update(d.member, func(r *route) {
		r.port = Open
		r.needsTest = false
		r.lateSince = 0
	})
	d.viaRelay.CloseNode(d.member)
	select {
	case <-c.ended:
	case <-d.wake:
	}
	return c
}

func (d *controlDialer) serve(ctx context.Context, c *controlConn) {
	var callbacks errgroup.Group
	callbacks.SetLimit(maxCallbacks)
	defer callbacks.Wait()
	defer d.routes.update(d.member, func(r *route) {
		if r.out == c {
			r.out, r.report = nil, report{}
		}
	})
	defer transport.RecoverPanic(d.cfg.Log, c.close)
	hasFailed := c.run(ctx, d.cfg.Clock, func(m message) {
		switch m.Kind {
		case kindCall:
			callbacks.TryGo(func() error { d.callBack(ctx, m.Ticket); return nil })
		case kindReport, kindChanges:
			d.takeReport(c, m)
		case kindDatagram:
			d.cfg.Datagram(m.Data, c.conn.RemoteAddr())
		}
	})
	if hasFailed && !d.cfg.Dialer.Crowded() { // in a crowd the relay is probably only late, and new handshakes would add to that
		c.dialledThrough.CloseAll()
	}
}

func (d *controlDialer) callBack(ctx context.Context, ticket uint64) {
	conn, err := d.open(ctx, d.member, message{Kind: kindCallback, Ticket: ticket})
	if err != nil {
		d.cfg.Log.Debug("cannot call a member back", "node", d.member, "error", err)
		return
	}
	d.cfg.Mux.ServeDetour(ctx, transport.Bare(conn))
}

func (d *controlDialer) takeReport(c *controlConn, m message) {
	var added []task.NodeID
	old := d.routes.update(d.member, func(r *route) {
		if r.out == c {
			added = r.report.apply(m)
		}
	})
	for _, id := range added {
		d.Seen(id)
	}
	if !m.Blocked || old.report.blocked {
		return
	}
	if d.cfg.Unreached != nil {
		d.cfg.Unreached(d.member)
	}
	// A new firewall lets open connections live, so the other members may not notice it for a long time.
	for _, id := range d.routes.where(func(r route) bool { return !r.report.blocked }) {
		if other := d.routes.get(id).out; other != nil {
			other.trySend(message{Kind: kindRecheck})
		}
	}
}
