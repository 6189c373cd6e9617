package memnet

import (
	"context"
	"errors"
	"fmt"

	"lanjobs/task"
	"lanjobs/transport"
)

// Serve sets the handler for calls to a host. With a nil handler, calls are refused.
func (n *Network) Serve(id task.NodeID, h transport.Handler) {
	host := n.Host(id)
	n.change(func() { host.handler = h })
}

// Caller returns a client that sends calls from a host over the simulated network.
func (n *Network) Caller(id task.NodeID) transport.Caller { return &caller{net: n, from: n.Host(id)} }

type caller struct {
	net  *Network
	from *Host
}

// answer is a handler's encoded response or its error.
type answer struct {
	body    []byte
	problem *task.Problem
}

// Call sends an encoded request to a host and waits for the answer, or until ctx ends. A frozen host still serves the request when it
// resumes.
func (c *caller) Call(ctx context.Context, to task.NodeID, method transport.Method, request, reply any) error {
	body, err := transport.Encode(request)
	if err != nil {
		return fmt.Errorf("call %s: %w", method, err)
	}
	answered := make(chan answer, 1)
	c.net.mu.Lock()
	if c.net.closed {
		c.net.mu.Unlock()
		return fmt.Errorf("call %s: %w", method, errors.Join(task.ErrNoLeader, errClosed))
	}
	c.net.wg.Go(func() {
		if a, ok := c.carry(ctx, to, method, body); ok {
			answered <- a
		}
	})
	c.net.mu.Unlock()
	select {
	case a := <-answered:
		if a.problem != nil {
			return a.problem
		}
		if reply == nil {
			return nil
		}
		return transport.Decode(a.body, reply)
	case <-ctx.Done():
		return fmt.Errorf("call %s on node %s: %w", method, to, errors.Join(task.ErrNoLeader, context.Cause(ctx)))
	case <-c.net.ctx.Done():
		return fmt.Errorf("call %s on node %s: %w", method, to, errors.Join(task.ErrNoLeader, errClosed))
	}
}

// carry delivers a request to its handler and returns the response. It returns false if the network lost either of them.
func (c *caller) carry(ctx context.Context, to task.NodeID, method transport.Method, body []byte) (answer, bool) {
	n, from := c.net, c.from.id
	sent := func() bool { return n.open(from, to) && !n.frozen[from] }
	if n.await(ctx, sent) != nil || n.transmit(ctx, link{from, to}, len(body)) != nil || n.pause(n.ctx, link{from, to}) != nil {
		return answer{}, false
	}
	// The request has now reached the other machine, so it is served even if the caller has given up.
	if n.await(n.ctx, func() bool { return !n.frozen[to] }) != nil {
		return answer{}, false
	}
	n.mu.Lock()
	var handler transport.Handler
	if host := n.hosts[to]; host != nil {
		handler = host.handler
	}
	n.mu.Unlock()
	if handler == nil {
		return answer{problem: task.NewProblem(task.ErrNoLeader, fmt.Sprintf("%s does not answer", to), "")}, true
	}
	a := c.serve(ctx, handler, from, to, method, body)
	returned := func() bool { return n.open(to, from) && !n.frozen[to] && !n.frozen[from] }
	if n.await(ctx, returned) != nil || n.transmit(ctx, link{to, from}, len(a.body)) != nil || n.pause(ctx, link{to, from}) != nil {
		return answer{}, false
	}
	return a, true
}

// serve runs the handler. The handler sees the caller's cancellation only if the link between them works.
func (c *caller) serve(ctx context.Context, h transport.Handler, from, to task.NodeID, method transport.Method, body []byte) answer {
	served, cancel := context.WithCancelCause(c.net.ctx)
	defer cancel(nil)
	stop := context.AfterFunc(ctx, func() {
		c.net.mu.Lock()
		heard := c.net.flows(from, to)
		c.net.mu.Unlock()
		if heard {
			cancel(context.Cause(ctx))
		}
	})
	defer stop()
	served = transport.OnProgress(served, func() { transport.Progress(ctx) })
	reply, err := h.ServeCall(served, from, method, body)
	if err != nil {
		return answer{problem: task.Explain(err)}
	}
	encoded, err := transport.Encode(reply)
	if err != nil {
		return answer{problem: task.Explain(fmt.Errorf("encode the answer to %s: %w", method, err))}
	}
	return answer{body: encoded}
}
