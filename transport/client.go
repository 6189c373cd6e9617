package transport

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"sync"
	"sync/atomic"

	"lanjobs/task"
	"lanjobs/transport/identity"
)

// ClientConfig configures a Client.
type ClientConfig struct {
	Self  task.NodeID
	Local Handler // handles the calls that this node sends to itself
	// Dial opens an authenticated RPC connection to a node.
	Dial func(ctx context.Context, id task.NodeID) (net.Conn, error)
	// Generation is this node's cluster generation, which rises with each recovery, or 0 if it is unknown. The client refuses
	// responses from nodes of another generation.
	Generation uint64
	// OtherGeneration, if not nil, is called when a response shows that one of the two nodes missed a cluster recovery. It must
	// not block.
	OtherGeneration func(to task.NodeID, generation uint64)
	// Name returns a node's name for messages, "" if it is not known. May be nil.
	Name func(id task.NodeID) string
	// IsLarge reports whether the cluster has so many members that their dials together can keep one of them busy.
	IsLarge func() bool
	// Clock measures the silence on the connection of the pings. A client that lives only for a few calls needs none.
	Clock task.Clock
}

// Client sends calls to other nodes over HTTP/2. Calls have no timeout other than their context, because a worker's poll waits until the
// leader has work. HTTP/2 pings detect dead peers.
type Client struct {
	ClientConfig

	mu    sync.Mutex
	peers map[task.NodeID]*clientPeer // the map is nil once the client is closed
}

// NewClient returns a client that connects to each node on first use.
func NewClient(cfg ClientConfig) *Client {
	return &Client{ClientConfig: cfg, peers: map[task.NodeID]*clientPeer{}}
}

// Call sends a request to a node and decodes the response into reply, which may be nil. An error from that node is a *task.Problem. If no
// response arrives, the error is an *Unreachable, and the node may or may not have executed the request.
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
			return c.unreachable(ctx, to, err) // a cancelled local call fails like a cancelled remote call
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
		return fmt.Errorf("decode the response to call %s: %w", method, err)
	}
	return nil
}

func (c *Client) send(ctx context.Context, to task.NodeID, method Method, body []byte) ([]byte, error) {
	req := (&http.Request{
		Method: http.MethodPost, URL: &url.URL{Scheme: "http", Host: string(to), Path: pathCalls + string(method)},
		Header:        http.Header{"Content-Type": {contentTypeMessage}, "User-Agent": {""}, HeaderMarks: {MarksInErrors}},
		ContentLength: int64(len(body)),
	}).WithContext(ctx)
	setGeneration(req.Header, c.Generation)
	if len(body) > 0 {
		req.GetBody = func() (io.ReadCloser, error) { return io.NopCloser(smallFrames{bytes.NewReader(body)}), nil }
		req.Body, _ = req.GetBody()
	}
	web, err := c.poolFor(to, method)
	if err != nil {
		return nil, c.unreachable(ctx, to, err)
	}
	earlierDials := web.dialsEnded.Load()
	resp, err := roundTrip(web, req)
	if err != nil {
		// A call that has waited for a dial shows no dead connection. On a busy machine, the next one needs that dial's handshake.
		hasAwaitedDial := web.dialsBegun.Load() > earlierDials
		isCancelled := errors.Is(context.Cause(ctx), context.Canceled)
		if !isCancelled && !hasAwaitedDial {
			web.sign.noteFailedCall(method)
		}
		return nil, c.unreachable(ctx, to, web.causeOf(err))
	}
	defer resp.Body.Close()
	if err := c.checkResponse(to, method, resp.Header); err != nil {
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
		return nil, c.unreachable(ctx, to, web.causeOf(err))
	}
	return answer, nil
}

// frameBytes limits the HTTP/2 frames of a request, as net/http does for responses. A frame is sent and read as a whole, and
// one of 512 KiB on a slow link would hide all progress and hold back the pings until the connection counts as dead.
const frameBytes = 16 << 10

// smallFrames is a request body that net/http sends in frames of at most frameBytes, whatever the receiver allows.
type smallFrames struct{ body io.Reader }

func (r smallFrames) Read(b []byte) (int, error) { return r.body.Read(b[:min(len(b), frameBytes)]) }

func (c *Client) unreachable(ctx context.Context, to task.NodeID, err error) error {
	u := &Unreachable{Node: to, Err: cmp.Or(context.Cause(ctx), err)}
	if c.Name != nil {
		u.Name = c.Name(to)
	}
	return u
}

// Unreachable is the error for a call that got no response.
type Unreachable struct {
	Node task.NodeID
	Name string // the node's display name, if known
	Err  error
}

func (u *Unreachable) Error() string {
	return fmt.Sprintf("cannot reach %s (%s)", cmp.Or(u.Name, string(u.Node)), ShortReason(u.Err))
}

// Unwrap makes the error match task.ErrNoLeader, which tells callers that they may retry.
func (u *Unreachable) Unwrap() []error { return []error{task.ErrNoLeader, u.Err} }

// DropPeer closes the connections to a node that has restarted or changed its address. Calls on them would otherwise hang until a ping times
// out. Later calls open new connections.
func (c *Client) DropPeer(id task.NodeID) {
	c.mu.Lock()
	p := c.peers[id]
	delete(c.peers, id)
	c.mu.Unlock()
	if p != nil {
		p.drop()
	}
}

// Close closes all connections. Pending and future calls fail.
func (c *Client) Close() {
	c.mu.Lock()
	peers := c.peers
	c.peers = nil
	c.mu.Unlock()
	for _, p := range peers {
		p.drop()
	}
}

// poolFor returns the connection pool for a call. Lease renewals and the calls that must precede them have their own connection, so that job
// files, task output and forwarded requests cannot delay them. Pings have a third, which HTTP/2 does not check: members ping
// their contacts now and then, and those checks would keep idle machines busy. signOfLife says when it is avoided or replaced.
func (c *Client) poolFor(to task.NodeID, m Method) (*pool, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.peers == nil {
		return nil, net.ErrClosed
	}
	p := c.peers[to]
	if p == nil {
		p = &clientPeer{leases: c.newPool(to), pings: c.newPingPool(to), others: c.newPool(to)}
		c.peers[to] = p
	}
	// When the leader is lost, a whole classroom asks the voters at once. Their handshakes would delay the election.
	sparesDial := m == MethodWho && c.IsLarge != nil && c.IsLarge()
	if m == MethodPing || sparesDial {
		switch late := p.pings.sign.overdue(); {
		case late < 0:
			return p.pings, nil
		case late >= replaceAfter:
			p.pings.cancel()
			p.pings = c.newPingPool(to)
			return p.pings, nil
		}
	}
	switch m {
	case MethodRenew, MethodRegister, MethodWho, MethodPing:
		return p.leases, nil
	case MethodHistory, MethodTwin: // these are small, and go to the same members as MethodWho
		return p.leases, nil
	}
	return p.others, nil
}

// clientPeer holds the connection pools for one node. Nodes do not share a pool, because it would briefly keep using a dropped connection.
type clientPeer struct {
	leases, others *pool
	pings          *pool // Client.mu guards it while the client has the peer
}

func (p *clientPeer) drop() {
	pools := []*pool{p.leases, p.pings, p.others}
	for _, web := range pools {
		web.dropped.Store(true)
		web.cancel()
	}
	for _, web := range pools { // this may wait for the peer
		web.CloseIdleConnections()
	}
}

// pool holds one HTTP/2 connection to a node, and redials when that breaks.
type pool struct {
	*http.Transport
	dialsBegun, dialsEnded atomic.Int64
	cancel                 context.CancelFunc // closes the connection, even if it is still being dialled; it does not block
	sign                   signOfLife         // matters only for the pings
	dropped                atomic.Bool
}

// errDropped is the cause of a call that this node has cut off itself. It says nothing about the other node.
var errDropped = fmt.Errorf("%w", net.ErrClosed)

// causeOf returns why a call on this pool has failed with err.
func (p *pool) causeOf(err error) error {
	if p.dropped.Load() {
		return errDropped
	}
	return err
}

// newPingPool returns a pool that has no timers, and sends nothing by itself.
func (c *Client) newPingPool(to task.NodeID) *pool {
	web := c.newPool(to)
	web.HTTP2.SendPingTimeout = 0
	web.IdleConnTimeout = 0 // net/http would dial and discard a connection that often, although this one is in use
	return web
}

// newPool returns a pool for a node.
func (c *Client) newPool(to task.NodeID) *pool {
	dropped, cancel := context.WithCancel(context.Background())
	web := &pool{cancel: cancel, sign: signOfLife{clock: c.Clock}}
	web.sign.renew()
	web.Transport = &http.Transport{
		// net/http gives the dial its own context, which can outlive the call that needed the connection.
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			web.dialsBegun.Add(1)
			defer web.dialsEnded.Add(1)
			web.sign.renew()
			conn, err := c.Dial(ctx, to)
			if err != nil {
				return nil, err
			}
			watched := newLink(conn, to)
			watched.in = noticingReader{conn, web.sign.renew}
			return CloseWith(dropped, watched), nil
		},
		Protocols:          &http.Protocols{},
		HTTP2:              http2Config(),
		MaxConnsPerHost:    1, // calls that start together share one dial
		IdleConnTimeout:    idleClient,
		DisableCompression: true,
	}
	web.Protocols.SetUnencryptedHTTP2(true) // the connection is encrypted and authenticated already
	// Neither progress nor a ping gets through in the middle of a frame. The default of 1 MiB would make a slow link look dead.
	web.HTTP2.MaxReadFrameSize = 16 << 10
	return web
}

// NewAddrClient returns a client for a node that knows addresses but not who has them. Its calls take an address in place of a node id.
func NewAddrClient(self *identity.Identity, clock task.Clock) (*Client, error) {
	trust, err := NewTrust(self, clock, nil)
	if err != nil {
		return nil, err
	}
	dialer := &Dialer{Trust: trust, Net: DialTCP, Clock: clock}
	return NewClient(ClientConfig{Self: self.NodeID, Dial: func(ctx context.Context, addr task.NodeID) (net.Conn, error) {
		return dialer.DialAddr(ctx, string(addr), ALPNRPC)
	}}), nil
}
