package relay

import (
	"context"
	"errors"
	"net"
	"sync"

	"lanjobs/task"
	"lanjobs/task/system/async"
	"lanjobs/transport"
)

var errNoControlConn = errors.New("the member has no connection to this node")

// ticket names one call. It need not be secret, because only the member that was called can answer it.
type ticket struct {
	member task.NodeID
	number uint64
}

// calls has the dials that wait for a callback.
type calls struct {
	waiting sync.Map // a pendingCall for each ticket
}

type pendingCall struct {
	answer chan<- net.Conn
	over   <-chan struct{}
}

// answer hands a callback to the dial that waits for it, or closes it.
func (c *calls) answer(t ticket, raw net.Conn) {
	if p, ok := c.waiting.Load(t); ok {
		select {
		case p.(pendingCall).answer <- raw:
			return
		case <-p.(pendingCall).over:
		}
	}
	_ = raw.Close()
}

// call asks a member to call back, and returns that bare connection. It asks again if the member replaces its control
// connection meanwhile.
func (r *Relay) call(ctx context.Context, id task.NodeID) (net.Conn, error) {
	ctx, cancel := transport.WithTimeout(ctx, r.cfg.Clock, transport.HandshakeTimeout)
	defer cancel()
	t, answer := ticket{id, async.Dice(r.cfg.Clock).Uint64()}, make(chan net.Conn)
	r.calls.waiting.Store(t, pendingCall{answer, ctx.Done()})
	defer r.calls.waiting.Delete(t)
	var asked *controlConn
	for {
		c := r.routes.get(id).in
		if c == nil || c == asked {
			return nil, errNoControlConn
		}
		c.send(ctx, message{Kind: kindCall, Ticket: t.number})
		select {
		case raw := <-answer:
			return raw, nil
		case <-c.ended:
			asked = c
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
}
