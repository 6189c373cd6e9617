package reach

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"sync/atomic"
	"time"

	"lanjobs/cli/exit"
	"lanjobs/task"
	"lanjobs/task/duration"
	"lanjobs/transport"
)

const (
	writePatience = 30 * time.Second // how long a write is repeated while the cluster has no leader
	readPatience  = 5 * time.Second  // how long a read is repeated while the cluster has no leader
	TryTimeout    = 10 * time.Second // of one try; then another member may lead
	slowAfter     = 100 * time.Millisecond
	maxReplyBytes = 256 << 20
)

// Client sends requests to the API of a node or of a cluster.
type Client struct {
	Conn    http.RoundTripper
	Clock   task.Clock
	Target  func() string     // names the node or cluster in messages; nil = the node here
	Slow    func(string)      // is called once if an answer is slow; nil = not at all
	explain func(error) error // adds what a person can do if no node answers; nil = errors stay as they are
	Known   atomic.Bool       // the node has answered before, so it probably comes back if it is silent now
	told    atomic.Bool       // slow was called
}

type Request struct {
	Method string
	Path   string
	Query  url.Values
	Kind   string // content type of the body, application/json by default
	Body   []byte
	id     string         // request id of a write
	Raw    *transport.Raw // instead of Body, for Do

	Limit    time.Duration // timeout of one try; TryTimeout by default
	Patience time.Duration // for all tries together; readPatience or writePatience by default
}

// Get reads a view.
func (c *Client) Get(ctx context.Context, path string, query url.Values, reply any) error {
	return c.Read(ctx, Request{Method: http.MethodGet, Path: path, Query: query}, reply)
}

// Read sends a request that changes nothing.
func (c *Client) Read(ctx context.Context, r Request, reply any) error {
	return c.repeat(ctx, cmp.Or(r.Patience, readPatience), r, reply)
}

// Write changes something. All tries carry the same request id, so that the change happens once.
func (c *Client) Write(ctx context.Context, r Request, reply any) error {
	r.id = rand.Text()
	return c.repeat(ctx, cmp.Or(r.Patience, writePatience), r, reply)
}

func (c *Client) Post(ctx context.Context, path string, body, reply any) error {
	return c.send(ctx, http.MethodPost, path, body, reply)
}

// Patch sends a JSON body with what is to change.
func (c *Client) Patch(ctx context.Context, path string, body, reply any) error {
	return c.send(ctx, http.MethodPatch, path, body, reply)
}

// Put sends a JSON body with the desired state of a resource.
func (c *Client) Put(ctx context.Context, path string, body, reply any) error {
	return c.send(ctx, http.MethodPut, path, body, reply)
}

func (c *Client) send(ctx context.Context, method, path string, body, reply any) error {
	text, err := json.Marshal(body)
	if err != nil {
		return err
	}
	return c.Write(ctx, Request{Method: method, Path: path, Body: text}, reply)
}

func (c *Client) Delete(ctx context.Context, path string, query url.Values, reply any) error {
	return c.Write(ctx, Request{Method: http.MethodDelete, Path: path, Query: query}, reply)
}

// repeat sends a request again while that may help: the cluster has no leader, or a node that has answered before does not.
func (c *Client) repeat(ctx context.Context, patience time.Duration, r Request, reply any) error {
	start, pause := c.Clock.Awake(), 100*time.Millisecond
	for {
		err := c.once(ctx, r, reply)
		left := patience - (c.Clock.Awake() - start)
		if err == nil || ctx.Err() != nil || !c.Passing(err) || left <= 0 {
			return c.Explained(err)
		}
		c.tell("no leader answers; trying again for " + duration.Long(left.Seconds()) + " …")
		if Wait(ctx, c.Clock, min(pause, left)) != nil {
			return c.Explained(err) // the error says more than the end of ctx
		}
		pause = min(pause*2, time.Second)
	}
}

// Try sends a request once.
func (c *Client) Try(ctx context.Context, r Request, reply any) error {
	return c.Explained(c.once(ctx, r, reply))
}

// Status asks for the cluster's state once. It returns nil without an answer.
func (c *Client) Status(ctx context.Context) *task.ClusterView {
	v := &task.ClusterView{}
	if c.once(ctx, Request{Method: http.MethodGet, Path: "/v1/status"}, v) != nil {
		return nil
	}
	return v
}

func (c *Client) Explained(err error) error {
	if err == nil || c.explain == nil {
		return err
	}
	return c.explain(err)
}

// Passing reports whether a request that failed like this may succeed a little later.
func (c *Client) Passing(err error) bool {
	if errors.Is(err, transport.ErrNoNode) || errors.Is(err, ErrBroken) {
		return c.Known.Load()
	}
	p, ok := errors.AsType[*task.Problem](err)
	return ok && p.Retryable
}

func (c *Client) once(ctx context.Context, r Request, reply any) error {
	limit := cmp.Or(r.Limit, TryTimeout)
	tryCtx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	stop := c.watchSlow()
	resp, err := c.Do(tryCtx, r)
	stop()
	if err == nil {
		defer resp.Body.Close()
		err = decodeReply(resp.Body, reply)
	}
	if err != nil && ctx.Err() == nil && tryCtx.Err() != nil {
		return task.NewProblem(task.ErrNoLeader, "no answer from "+c.name()+" within "+duration.Long(limit.Seconds()), "")
	}
	return err
}

// Open sends a request once and leaves the body to the caller, who must close it: logs and streams of events.
func (c *Client) Open(ctx context.Context, path string, query url.Values) (*http.Response, error) {
	return c.Do(ctx, Request{Method: http.MethodGet, Path: path, Query: query})
}

// Bytes reads an answer that is not JSON.
func (c *Client) Bytes(ctx context.Context, path string, patience time.Duration) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	resp, err := c.Open(ctx, path, nil)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		return nil, fmt.Errorf("%w (%v)", ErrBroken, err)
	}
	return text, nil
}

// ErrBroken is returned if the connection broke before the answer was complete.
var ErrBroken = errors.New("the connection broke")

// Do is Open for any request.
func (c *Client) Do(ctx context.Context, r Request) (*http.Response, error) {
	path := r.Path // its parts are escaped already
	if q := r.Query.Encode(); q != "" {
		path += "?" + q
	}
	var body any
	if len(r.Body) > 0 {
		body = transport.Typed{Type: cmp.Or(r.Kind, "application/json"), Text: r.Body}
	} else if r.Raw != nil {
		body = r.Raw
	}
	resp, err := transport.NewAPIClient(c.Conn).Open(ctx, r.Method, path, task.RequestID(r.id), body)
	_, answered := errors.AsType[*task.Problem](err)
	if unclear, ok := errors.AsType[*exit.Error](err); ok { // the person has several logins: nothing was sent
		return nil, unclear
	}
	switch {
	case err == nil, answered:
		c.Known.Store(true)
		return resp, err
	case ctx.Err() != nil, errors.Is(err, transport.ErrNoNode), errors.Is(err, transport.ErrSocketPermission):
		return nil, err
	}
	return nil, fmt.Errorf("%w (%v)", ErrBroken, err)
}

func (c *Client) name() string {
	if c.Target == nil {
		return "the node here"
	}
	return c.Target()
}

// watchSlow tells the person if an answer takes longer than people expect, until stop is called.
func (c *Client) watchSlow() (stop func()) {
	if c.Slow == nil || c.told.Load() {
		return func() {}
	}
	t, over, done := c.Clock.NewTimer(slowAfter), make(chan struct{}), make(chan struct{})
	go func() {
		defer close(done)
		select {
		case <-t.C():
			c.tell(c.whySlow(over))
		case <-over:
		}
	}()
	return func() { t.Stop(); close(over); <-done }
}

// whySlow asks the node, which may know that the cluster has no leader and which machine is missing.
func (c *Client) whySlow(over <-chan struct{}) string {
	ctx, cancel := context.WithTimeout(context.Background(), 3*slowAfter)
	defer cancel()
	go func() {
		select {
		case <-over:
			cancel()
		case <-ctx.Done():
		}
	}()
	var v task.ClusterView
	resp, err := c.Do(ctx, Request{Method: http.MethodGet, Path: "/v1/status", Query: url.Values{"consistency": {"stale"}}})
	if err == nil {
		defer resp.Body.Close()
		err = decodeReply(resp.Body, &v)
	}
	if err != nil || v.Health != "no_leader" {
		return "contacting " + c.name() + " …"
	}
	return v.Sentence + "; trying again …"
}

func (c *Client) tell(text string) {
	if c.Slow != nil && c.told.CompareAndSwap(false, true) {
		c.Slow(text)
	}
}

// ReplyReader reads an answer that is not one JSON value.
type ReplyReader func(*json.Decoder) error

func decodeReply(body io.Reader, reply any) error {
	if reply == nil {
		_, err := io.Copy(io.Discard, body)
		return err
	}
	d := json.NewDecoder(io.LimitReader(body, maxReplyBytes))
	read, ok := reply.(ReplyReader)
	if !ok {
		read = func(d *json.Decoder) error { return d.Decode(reply) }
	}
	if err := read(d); err != nil {
		return fmt.Errorf("%w (%v)", ErrBroken, err)
	}
	return nil
}

// Wait waits for a time, or until the context ends.
func Wait(ctx context.Context, clock task.Clock, d time.Duration) error {
	t := clock.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C():
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Poll calls ask again and again until it reports that it is done or fails. It returns late if that takes longer than patience, and the cause
// of ctx if that ends.
func Poll(ctx context.Context, clock task.Clock, every, patience time.Duration, late error, ask func() (done bool, err error)) error {
	for start := clock.Awake(); ; {
		if done, err := ask(); done || err != nil {
			return err
		}
		if clock.Awake()-start > patience {
			return late
		}
		if Wait(ctx, clock, every) != nil {
			return context.Cause(ctx)
		}
	}
}
