package transport

import (
	"context"
	"crypto/tls"
	"io"
	"net"
	"slices"
	"sync"
	"sync/atomic"

	"lanjobs/task"
	"lanjobs/transport/identity"
)

// link wraps a connection with the identity of its peer and records whether it was closed.
type link struct {
	net.Conn
	in     io.Reader // reads from the connection, beginning with the bytes at which the Mux has looked
	out    io.Writer // writes to the connection, and limits the send buffer if it may carry large files
	closed atomic.Bool
	detour bool // this node has opened the connection, and serves it (Mux.ServeDetour)

	// The handshake sets at most one of these fields before it hands the connection to another goroutine.
	node   task.NodeID
	client identity.ClientProof
}

func newLink(conn net.Conn, node task.NodeID) *link {
	return &link{Conn: conn, in: conn, out: conn, node: node}
}

func (l *link) PeerID() task.NodeID { return l.node }

func (l *link) Read(b []byte) (int, error) { return l.in.Read(b) }

func (l *link) Write(b []byte) (int, error) { return l.out.Write(b) }

// Close closes the connection. It is safe to call repeatedly and concurrently.
func (l *link) Close() error {
	if l.closed.Swap(true) {
		return nil
	}
	return l.Conn.Close()
}

// PeerID returns the authenticated node at the other end of a connection, or "" if the peer is not a node.
func PeerID(c net.Conn) task.NodeID {
	switch c := c.(type) {
	case interface{ PeerID() task.NodeID }:
		return c.PeerID()
	case *tls.Conn:
		return PeerID(c.NetConn())
	}
	return ""
}

// ConnSet tracks open connections by peer, so that they can be limited and closed together. The zero value is an empty set without limits.
//
// Above a limit, the set closes its oldest connection. A normal handshake takes milliseconds, so the oldest is probably idle. Refusing the
// newest would let idle connections lock everybody out.
type ConnSet struct {
	max, perPeer int

	mu   sync.Mutex
	open []peerLink // oldest first; closed connections stay in the list until the next one is added
}

// NewConnSet returns a set with limits, for connections whose Close does not block.
func NewConnSet(limit, perPeer int) *ConnSet { return &ConnSet{max: limit, perPeer: perPeer} }

type peerLink struct {
	*link
	peer string // a node id, a client id or an IP address
}

// Track adds a node's connection to the set. The caller must use the returned connection instead of conn.
func (s *ConnSet) Track(conn net.Conn, node task.NodeID) net.Conn {
	l := newLink(conn, node)
	s.add(l, string(node))
	return l
}

func (s *ConnSet) add(l *link, peer string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.open = slices.DeleteFunc(append(s.open, peerLink{l, peer}), func(o peerLink) bool { return o.closed.Load() })
	oldest, same := 0, 0
	for i, o := range slices.Backward(s.open) {
		if o.peer == peer {
			oldest, same = i, same+1
		}
	}
	// Closing with the mutex held is safe. Sets with limits hold only plain TCP connections, whose Close does not wait for the
	// peer.
	if s.perPeer > 0 && same > s.perPeer {
		_ = s.open[oldest].Close()
	} else if s.max > 0 && len(s.open) > s.max {
		_ = s.open[0].Close()
	}
}

func (s *ConnSet) remove(l *link) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.open = slices.DeleteFunc(s.open, func(o peerLink) bool { return o.link == l })
}

// CloseNode closes all connections from and to a node.
func (s *ConnSet) CloseNode(id task.NodeID) {
	s.closeIf(func(peer string) bool { return peer == string(id) })
}

// CloseAll closes all connections in the set.
func (s *ConnSet) CloseAll() { s.closeIf(func(string) bool { return true }) }

func (s *ConnSet) closeIf(match func(peer string) bool) {
	s.mu.Lock()
	open := slices.Clone(s.open)
	s.mu.Unlock()
	for _, o := range open {
		if match(o.peer) {
			_ = o.Close()
		}
	}
}

// CloseWith returns a connection that is closed automatically when ctx ends.
func CloseWith(ctx context.Context, conn net.Conn) net.Conn {
	return &contextConn{conn, context.AfterFunc(ctx, func() { _ = conn.Close() })}
}

type contextConn struct {
	net.Conn
	stop func() bool
}

func (c *contextConn) Close() error {
	c.stop()
	return c.Conn.Close()
}

// ConnQueue is a net.Listener that receives its connections from other goroutines instead of from a socket.
type ConnQueue struct {
	addr   net.Addr
	conns  chan net.Conn
	closed context.Context
	close  context.CancelFunc
}

// NewConnQueue returns a listener whose Addr method returns addr. The listener is closed when ctx ends.
func NewConnQueue(ctx context.Context, addr net.Addr) *ConnQueue {
	closed, cancel := context.WithCancel(ctx)
	return &ConnQueue{addr: addr, conns: make(chan net.Conn), closed: closed, close: cancel}
}

// Offer waits until Accept takes a connection. If ctx ends or the listener is closed first, Offer closes the connection.
func (q *ConnQueue) Offer(ctx context.Context, conn net.Conn) {
	select {
	case q.conns <- conn:
		return
	case <-q.closed.Done():
	case <-ctx.Done():
	}
	_ = conn.Close()
}

// Accept implements net.Listener.
func (q *ConnQueue) Accept() (net.Conn, error) {
	select {
	case conn := <-q.conns:
		return conn, nil
	case <-q.closed.Done():
		return nil, net.ErrClosed
	}
}

// Close implements net.Listener. Accepted connections stay open.
func (q *ConnQueue) Close() error {
	q.close()
	return nil
}

// Addr implements net.Listener.
func (q *ConnQueue) Addr() net.Addr { return q.addr }
