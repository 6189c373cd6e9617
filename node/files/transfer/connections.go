package transfer

import (
	"context"
	"net"
	"net/http"
	"net/http/httptrace"
	"strings"
	"sync/atomic"
	"time"

	"lanjobs/task"
	"lanjobs/transport"
)

const (
	// keepIdleFor is how long a connection stays open after a download, because a TLS handshake costs more than a small file. It is
	// short, because the other machine may go to sleep or change its address.
	keepIdleFor = 2 * time.Second
	// maxIdlePerMachine is how many connections to one machine stay open. Further ones are closed after their download.
	maxIdlePerMachine = 8
	// keptAnswerWait is how long a kept connection may be silent before it counts as dead.
	keptAnswerWait = 3 * time.Second
)

// connections sends download requests to other machines, and keeps their connections open for a moment.
type connections struct {
	http.Transport
	clock task.Clock
}

func newConnections(c *cluster) *connections {
	dial := func(ctx context.Context, _, addr string) (net.Conn, error) {
		return c.Dial(ctx, task.NodeID(strings.TrimSuffix(addr, ":80")))
	}
	return &connections{clock: c.Clock, DialContext: dial, DisableCompression: true, IdleConnTimeout: keepIdleFor, MaxIdleConnsPerHost: maxIdlePerMachine}
}

// post sends a request. The failure of a kept connection says nothing about its machine, so post then repeats the request on a new one.
func (c *connections) post(ctx context.Context, id task.NodeID, q *fileRequest) (*http.Response, error) {
	resp, wasKept, err := c.try(ctx, id, q)
	if err != nil && wasKept && ctx.Err() == nil {
		c.CloseIdleConnections()
		resp, _, err = c.try(ctx, id, q)
	}
	return resp, err
}

// try sends a request once, and reports whether that was on a kept connection.
func (c *connections) try(ctx context.Context, id task.NodeID, q *fileRequest) (resp *http.Response, wasKept bool, err error) {
	ctx, cancel := context.WithCancelCause(ctx)
	var isKept atomic.Bool
	answered := make(chan struct{})
	defer close(answered)
	watch := func(conn httptrace.GotConnInfo) {
		isKept.Store(conn.Reused)
		if conn.Reused {
			go c.endIfSilent(answered, cancel)
		}
	}
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotConn: watch})
	req, err := transport.NewRequest(ctx, http.MethodPost, "http://"+string(id)+"/", q)
	if err != nil {
		return nil, false, err
	}
	resp, err = c.RoundTrip(req)
	return resp, isKept.Load(), err
}

func (c *connections) endIfSilent(answered <-chan struct{}, end context.CancelCauseFunc) {
	timer := c.clock.NewTimer(keptAnswerWait)
	defer timer.Stop()
	select {
	case <-timer.C():
		end(context.DeadlineExceeded)
	case <-answered:
	}
}
