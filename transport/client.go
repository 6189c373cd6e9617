package transport

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"sync"

	"lanjobs/task"
)

// ClientConfig configures a Client.
type ClientConfig struct {
	Self  task.NodeID
	Local Handler // answers calls of this node to itself
	// Dial opens an authenticated connection for calls to a node: Dialer.To(ALPNRPC).
	Dial func(ctx context.Context, id task.NodeID) (net.Conn, error)
	// Generation is the generation of this node's cluster, 0 if unknown. Answers from another generation are refused (see
	// GenerationKeeper).
	Generation uint64
	// OtherGeneration is called with a member of another generation; it must return soon. May be nil.
	OtherGeneration func(to task.NodeID, generation uint64)
	// Name returns a node's name for messages, "" if it is not known. May be nil.
	Name func(id task.NodeID) string
}

// Client sends calls to nodes, over two HTTP/2 connections to each: one is for the calls that keep leases. A call takes as long as its
// context allows, since the leader holds a worker's question for work until there is some. Pings of the connection find out whether the peer is
// still there.
type Client struct {
	ClientConfig

	mu     sync.Mutex
	peers  map[lane]*clientPeer
	closed bool
}

// lane names a connection to a node.
type lane struct {
	to     task.NodeID
	leases bool
}

// laneOf returns the connection for a call. Renewals, and the calls that must precede them, have their own connection, so that job files,
// output and forwarded requests cannot delay them.
func laneOf(to task.NodeID, m Method) lane {
	return lane{to, m == MethodRenew || m == MethodRegister || m == MethodWho}
}

var _ Caller = (*Client)(nil)

// NewClient makes a client without connections.
func NewClient(cfg ClientConfig) *Client {
	return &Client{ClientConfig: cfg, peers: map[lane]*clientPeer{}}
}

// Call implements Caller. Errors of the other node are *task.Problem. If the node cannot be reached, the connection breaks or ctx ends
// before the answer, it is an *Unreachable, which is task.ErrNoLeader and also what was behind it (the cause of ctx, ErrRemoved,
// syscall.ECONNREFUSED, …): whether the call was served is then not known. reply may be nil.
func (c *Client) Call(ctx context.Context, to task.NodeID, method Method, request, reply any) error {
	body, err := Encode(request)
	if err != nil {
		return fmt.Errorf("call %s: %w", method, err)
	}
	var answer []byte
	if to == c.Self {
		answer, err = answerCall(ctx, c.Local, c.Self, method, body)
		switch {
		case err != nil && ctx.Err() != nil:
			return c.unreachable(ctx, to, err) // the same error as for a call over the network
		case err != nil:
			return task.Explain(err)
		}
	} else if answer, err = c.send(ctx, to, method, body); err != nil {
		return err
	}
	if reply == nil {
		return nil
	}
	if err := Decode(answer, reply); err != nil {
		return fmt.Errorf("answer to %s: %w", method, err)
	}
	return nil
}

func (c *Client) send(ctx context.Context, to task.NodeID, method Method, body []byte) ([]byte, error) {
	req := (&http.Request{
		Method: http.MethodPost, URL: &url.URL{Scheme: "http", Host: string(to), Path: pathCalls + string(method)},
		Header:        http.Header{"Content-Type": {contentTypeMessage}, "User-Agent": {""}},
		ContentLength: int64(len(body)),
	}).WithContext(ctx)
	sayGeneration(req.Header, c.Generation)
	if len(body) > 0 {
		req.GetBody = func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(body)), nil }
		req.Body, _ = req.GetBody()
	}
	peer, err := c.peer(laneOf(to, method))
	if err != nil {
		return nil, c.unreachable(ctx, to, err)
	}
	resp, err := peer.web.RoundTrip(req)
	if err != nil {
		return nil, c.unreachable(ctx, to, err)
	}
	defer resp.Body.Close()
	if err := c.checkAnswer(to, method, resp.Header); err != nil {
		return nil, c.unreachable(ctx, to, err)
	}
	if resp.StatusCode != http.StatusOK {
		return nil, ReadProblem(resp)
	}
	answer, err := readMessage(resp.Body, resp.ContentLength)
	if errors.Is(err, task.ErrTooLarge) {
		return nil, err
	}
	if err != nil {
		return nil, c.unreachable(ctx, to, err)
	}
	return answer, nil
}

func (c *Client) unreachable(ctx context.Context, to task.NodeID, err error) error {
	if ctx.Err() != nil {
		err = context.Cause(ctx)
	}
	u := &Unreachable{Node: to, Err: err}
	if c.Name != nil {
		u.Name = c.Name(to)
	}
	return u
}

// Unreachable is a call that got no answer.
type Unreachable struct {
	Node task.NodeID
	Name string // "" = not known
	Err  error
}

func (u *Unreachable) Error() string {
	name := u.Name
	if name == "" {
		name = string(u.Node)
	}
	return fmt.Sprintf("cannot reach %s (%s)", name, ShortReason(u.Err))
}

// Unwrap makes the error match task.ErrNoLeader, which tells callers that they may retry.
func (u *Unreachable) Unwrap() []error { return []error{task.ErrNoLeader, u.Err} }

// DropPeer closes the connections to a node that has another address or session now: calls on the old ones would only wait until their pings
// fail. Later calls go to the new address.
func (c *Client) DropPeer(id task.NodeID) {
	for _, l := range []lane{{id, false}, {id, true}} {
		c.mu.Lock()
		p := c.peers[l]
		delete(c.peers, l)
		c.mu.Unlock()
		if p != nil {
			p.drop()
		}
	}
}

// Close closes all connections; calls under way and later ones fail.
func (c *Client) Close() {
	c.mu.Lock()
	c.closed = true
	peers := c.peers
	c.peers = nil
	c.mu.Unlock()
	for _, p := range peers {
		p.drop()
	}
}

func (c *Client) peer(l lane) (*clientPeer, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return nil, net.ErrClosed
	}
	p := c.peers[l]
	if p == nil {
		p = newClientPeer(func(ctx context.Context) (net.Conn, error) { return c.Dial(ctx, l.to) })
		c.peers[l] = p
	}
	return p, nil
}

// clientPeer is the connection to one node, in a net/http pool that redials when it breaks. Each node has its own pool, because a shared
// pool would briefly keep using a dropped connection.
type clientPeer struct {
	web  *http.Transport
	drop func() // closes the connection, and keeps a dial that is under way from making another one
}

func newClientPeer(dial func(context.Context) (net.Conn, error)) *clientPeer {
	dropped, drop := context.WithCancel(context.Background())
	web := &http.Transport{
		// This context belongs to the pool's dial, which can outlive the call that started it.
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			conn, err := dial(ctx)
			if err != nil {
				return nil, err
			}
			return &pooledConn{conn, context.AfterFunc(dropped, func() { _ = conn.Close() })}, nil
		},
		Protocols:          &http.Protocols{},
		HTTP2:              http2Config(),
		MaxConnsPerHost:    1, // calls that start together share one dial
		IdleConnTimeout:    idleClient,
		DisableCompression: true,
	}
	web.Protocols.SetUnencryptedHTTP2(true) // the connection is encrypted and authenticated already
	return &clientPeer{web: web, drop: func() {
		drop()
		web.CloseIdleConnections()
	}}
}

// pooledConn is an open connection of a clientPeer.
type pooledConn struct {
	net.Conn
	forget func() bool
}

// Close implements net.Conn.
func (c *pooledConn) Close() error {
	c.forget()
	return c.Conn.Close()
}
