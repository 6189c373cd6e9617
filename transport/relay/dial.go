package relay

import (
	"context"
	"errors"
	"net"
	"sync/atomic"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/async"
	"lanjobs/transport"
)

const (
	// headStart is how long only the direct route is tried, unless it fails or has failed before.
	headStart = time.Second
	// detourTimeout limits a dial to a member that needs a detour. A detour has up to three handshakes.
	detourTimeout = 2 * transport.HandshakeTimeout
	// maxDetours is how many detours one dial tries.
	maxDetours = 3
	// longestLate is how long dials may fail as if for lack of CPU time before the port is tested. A firewall for applications looks the same.
	longestLate = 15 * time.Second
)

// Dial implements transport.Detour. If all routes fail, it returns the member's refusal or else the error of the direct route.
func (r *Relay) Dial(ctx context.Context, id task.NodeID, alpn string, direct func(context.Context) (net.Conn, error)) (net.Conn, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var other net.Conn
	var otherErr error
	// A detour costs up to three handshakes, so none is tried beside a dial that is late because machines are short of time already.
	beside, endBeside := context.WithCancel(ctx)
	defer endBeside()
	var delayed atomic.Bool
	noteDelay := func() {
		delayed.Store(true)
		if r.Port(id) != Blocked {
			endBeside()
		}
	}
	failed, done := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(done)
		other, otherErr = r.dialBeside(beside, id, alpn, failed)
		if answered(id, otherErr) {
			cancel()
		}
	}()
	conn, err := direct(transport.OnDelay(ctx, noteDelay))
	if answered(id, err) {
		cancel()
		<-done
		if other != nil {
			hangUp(other)
		}
		r.routes.endLate(id)
		if r.routes.movePort(id, Open, Unknown, Unconfirmed, Blocked) {
			r.Seen(id)
		}
		return conn, err
	}
	close(failed)
	<-done
	if answered(id, otherErr) {
		if r.Port(id) != Blocked && r.routes.movePort(id, Unconfirmed, Unknown, Open) {
			r.testPort(id)
		}
		return other, otherErr
	}
	isExcused := delayed.Load() && r.routes.noteLate(id, r.cfg.Clock.Awake()) < longestLate
	if !isExcused {
		r.noteFailure(id)
	}
	return nil, err
}

// noteFailure tests the port of a member that could not be dialled, unless that has begun already.
func (r *Relay) noteFailure(id task.NodeID) {
	isDue := r.routes.movePort(id, Unknown, Open)
	hasDialer := r.dialerOf(id) != nil
	if !hasDialer && !r.mayBeBlockedOnlyHere(id) {
		return
	}
	if !hasDialer {
		isDue, _ = r.tests.Allow()
	}
	if isDue {
		r.testPort(id)
	}
}

// answered reports whether a dial has reached the member, even if the member has refused it.
func answered(id task.NodeID, err error) bool {
	refusal, refused := errors.AsType[*transport.Refusal](err)
	return err == nil || refused && refusal.By == id
}

// dialBeside tries the detours beside a direct dial. While that dial lasts, it also waits for a member that is just opening its
// control connection.
func (r *Relay) dialBeside(ctx context.Context, id task.NodeID, alpn string, directFailed <-chan struct{}) (net.Conn, error) {
	wait, limit := headStart, transport.DialTimeout // a dial to a machine that has just vanished takes no longer than without detours
	if r.Port(id).NeedsDetour() {
		wait, limit = 0, detourTimeout
	}
	ctx, cancel := transport.WithTimeout(ctx, r.cfg.Clock, limit)
	defer cancel()
	async.WaitFor(ctx, r.cfg.Clock, wait, directFailed)
	for ctx.Err() == nil {
		changed := r.routes.changed.Changed()
		if had := r.routes.get(id).in; r.HasDetour(id) {
			conn, err := r.dialDetour(ctx, id, alpn)
			if err == nil || r.routes.get(id).in == had {
				return conn, err
			}
			continue
		}
		select {
		case <-changed:
		case <-ctx.Done():
		case <-directFailed:
			return nil, errNoControlConn
		}
	}
	return nil, context.Cause(ctx)
}

// detours returns whom to ask for a connection to a member, the best first: the member itself, and then relays.
func (r *Relay) detours(id task.NodeID) []task.NodeID {
	var best, silent []task.NodeID
	if r.routes.get(id).in != nil {
		best = append(best, id)
	}
	relays := r.routes.where(func(via route) bool { return via.port != Blocked && via.report.relaysTo(id) })
	for i := range relays {
		via := relays[(r.firstRelay+i)%len(relays)]
		if r.cfg.Alive(via) {
			best = append(best, via)
		} else {
			silent = append(silent, via)
		}
	}
	best = append(best, silent...)
	return best[:min(len(best), maxDetours)]
}

func (r *Relay) dialDetour(ctx context.Context, id task.NodeID, alpn string) (net.Conn, error) {
	vias := task.Map(r.detours(id), func(via task.NodeID) string { return string(via) })
	conn, _, err := transport.DialFirst(ctx, r.cfg.Clock, vias, func(ctx context.Context, via string) (net.Conn, error) {
		raw, err := r.connect(ctx, task.NodeID(via), id)
		if err != nil {
			return nil, err
		}
		return r.cfg.Dialer.DialOver(ctx, raw, id, alpn)
	})
	return conn, err
}

// connect returns a bare connection to a member, which then waits for a TLS handshake.
func (r *Relay) connect(ctx context.Context, via, to task.NodeID) (net.Conn, error) {
	if via == to {
		return r.call(ctx, to)
	}
	conn, err := r.open(ctx, via, message{Kind: kindConnect, Node: to})
	if err != nil {
		return nil, err
	}
	raw := r.viaRelay.Track(transport.Bare(conn), to)
	return raw, transport.Handshake(ctx, raw, func() error { return transport.ReadVerdict(conn, via, r.cfg.Dialer.Trust.Self()) })
}

// open dials a member directly, and sends the message that says what the connection is for.
func (r *Relay) open(ctx context.Context, id task.NodeID, first message) (net.Conn, error) {
	conn, err := r.cfg.Dialer.DialDirect(ctx, id, transport.ALPNRelay)
	if err != nil {
		return nil, err
	}
	return conn, transport.Handshake(ctx, transport.Bare(conn), func() error { return first.write(conn) })
}
