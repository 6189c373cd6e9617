package api

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/api/view"
	"lanjobs/task"
	"lanjobs/transport"
)

// headerVia tells the leader which member the client talks to.
const headerVia = "Lanjobs-Via"

// forwardedHeaders lists the request headers that are forwarded to the leader.
var forwardedHeaders = []string{"Content-Type", "Idempotency-Key", transport.HeaderRequestID}

// forward sends a request to the leader. It returns task.ErrNoLeader if no leader answered in time.
func (a *API) forward(ctx context.Context, q *request, wait time.Duration) (*reply, error) {
	r := &transport.APIRequest{HTTPMethod: q.http.Method, Path: q.http.URL.RequestURI(), Body: q.body, Hops: 1,
		By: q.By, Role: string(q.Role), Client: q.Client, ClientKey: q.Key,
		Header: map[string]string{headerVia: string(a.cfg.Self)}}
	for _, name := range forwardedHeaders {
		if v := q.http.Header.Get(name); v != "" {
			r.Header[name] = v
		}
	}
	bound, cancel := transport.WithTimeout(ctx, a.cfg.Clock, wait)
	defer cancel()
	rep, err := a.cfg.Peers.Forward(bound, r)
	switch {
	case ctx.Err() != nil && err != nil:
		return nil, fmt.Errorf("%w: %w", task.ErrNoLeader, context.Cause(ctx))
	case bound.Err() != nil && err != nil:
		return nil, fmt.Errorf("%w: the leader did not answer in time", task.ErrNoLeader)
	case err != nil:
		return nil, err
	case rep == nil || rep.Status < 200 || rep.Status > 599:
		return nil, errBadReply
	}
	return &reply{status: rep.Status, header: rep.Header, body: rep.Body}, nil
}

// ServeForwarded handles a request that another member has forwarded. It never forwards the request again, which prevents loops. It returns
// task.ErrNoLeader if this member does not lead or the outcome is unknown. The sender should then retry.
func (a *API) ServeForwarded(ctx context.Context, p *transport.APIRequest) (*transport.APIReply, error) {
	u, err := url.ParseRequestURI(p.Path)
	if err != nil || !strings.HasPrefix(p.Path, "/v1/") || p.By == "" {
		return nil, invalidf("invalid forwarded request")
	}
	// For a client, authorize replaces By and Role with the values in this member's own ledger.
	ctx = withCaller(ctx, Caller{By: p.By, Role: fsm.Role(p.Role), Client: p.Client, Key: p.ClientKey, forwarded: true, via: task.NodeID(p.Header[headerVia])})
	r, err := http.NewRequestWithContext(ctx, p.HTTPMethod, u.String(), bytes.NewReader(p.Body))
	if err != nil {
		return nil, view.Invalid("invalid forwarded request: "+err.Error(), "")
	}
	for _, name := range forwardedHeaders {
		if v := p.Header[name]; v != "" {
			r.Header.Set(name, v)
		}
	}
	c := &recorder{header: http.Header{}, status: http.StatusOK}
	a.dispatch(c, r)
	if c.retry != nil {
		return nil, c.retry
	}
	out := &transport.APIReply{Status: c.status, Header: map[string]string{}, Body: c.Bytes()}
	for name := range c.header {
		out.Header[name] = c.header.Get(name)
	}
	return out, nil
}

// recorder is an http.ResponseWriter that stores the response to a forwarded request.
type recorder struct {
	bytes.Buffer
	header http.Header
	status int
	retry  error // if set, there is no response, and the forwarding member must retry
}

func (c *recorder) Header() http.Header    { return c.header }
func (c *recorder) WriteHeader(status int) { c.status = status }
