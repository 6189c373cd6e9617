package relay

import (
	"context"
	"io"
	"net"

	"lanjobs/task"
	"lanjobs/transport"
)

// A node relays at most this many connections, and one more closes the oldest. The limits are half of transport.DefaultMuxLimits, so
// that relayed connections never push out those of leases and Raft.
const (
	maxRelayed          = 256
	maxRelayedPerMember = 64
)

// acceptAll serves the connections of other members until the listener is closed.
func (r *Relay) acceptAll(ctx context.Context) {
	for {
		conn, err := r.listener.Accept()
		if err != nil {
			return
		}
		r.work.Go(func() { r.accept(ctx, conn) })
	}
}

func (r *Relay) accept(ctx context.Context, conn net.Conn) {
	defer transport.RecoverPanic(r.cfg.Log, func() { hangUp(conn) })
	var first message
	soon, cancel := transport.WithTimeout(ctx, r.cfg.Clock, transport.HandshakeTimeout)
	err := transport.Handshake(soon, transport.Bare(conn), func() (err error) {
		first, err = readMessage(conn)
		return err
	})
	cancel()
	if err != nil {
		return
	}
	switch from := transport.PeerID(conn); first.Kind {
	case kindControl:
		r.serveControl(ctx, from, newControlConn(conn))
	case kindCallback:
		r.calls.answer(ticket{from, first.Ticket}, transport.Bare(conn))
	case kindConnect:
		r.pass(ctx, conn, first.Node)
	default:
		hangUp(conn)
	}
}

// serveControl serves a member's control connection until it ends, or the member opens another.
func (r *Relay) serveControl(ctx context.Context, from task.NodeID, c *controlConn) {
	if old := r.routes.update(from, func(to *route) { to.in = c }).in; old != nil {
		old.close()
	} else {
		r.viaRelay.CloseNode(from)
	}
	defer r.routes.update(from, func(to *route) {
		if to.in == c {
			to.in = nil
		}
	})
	r.Seen(from)
	r.work.Go(func() { r.report(ctx, from, c) })
	c.run(ctx, r.cfg.Clock, func(m message) {
		switch m.Kind {
		case kindForward:
			if next := r.routes.get(m.Node).in; next != nil {
				next.trySend(message{Kind: kindDatagram, Data: m.Data})
			}
		case kindRecheck:
			r.testPort(from)
		}
	})
}

// pass connects a member with another one, and copies their bytes until one of them hangs up. It never dials, so nobody can use it to
// reach anything but a member that has opened a control connection.
func (r *Relay) pass(ctx context.Context, conn net.Conn, to task.NodeID) {
	near := transport.CloseWith(ctx, r.relayed.Track(transport.Bare(conn), transport.PeerID(conn)))
	defer near.Close()
	far, err := r.call(ctx, to)
	_ = transport.WriteVerdict(conn, err) // if this fails, so does the copying
	if err != nil {
		return
	}
	far = transport.CloseWith(ctx, r.relayed.Track(far, to))
	defer far.Close()
	r.work.Go(func() {
		defer near.Close()
		_, _ = io.Copy(near, far)
	})
	_, _ = io.Copy(far, near)
}
