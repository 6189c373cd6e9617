package transport

import (
	"io"
	"net"

	"lanjobs/task"
	"lanjobs/transport/identity"
)

// link is the TCP connection below a TLS one. Connections are counted and closed here: closing TLS would first send a last message, and
// wait for a peer that is away.
type link struct {
	net.Conn
	out   io.Writer // Conn, or what paces it
	trust *Trust
	ended func() // called once at Close; may be nil

	// Guarded by Trust.mu.
	peer   task.NodeID          // "" = no node
	client identity.ClientProof // the zero value = no client
	closed bool
}

func (t *Trust) newLink(conn net.Conn) *link { return &link{Conn: conn, out: conn, trust: t} }

// Write implements net.Conn.
func (l *link) Write(b []byte) (int, error) { return l.out.Write(b) }

// Close closes the connection and stops tracking it. It is safe to call repeatedly and concurrently.
func (l *link) Close() error {
	l.trust.mu.Lock()
	first := !l.closed
	l.closed = true
	delete(l.trust.open, l)
	l.trust.mu.Unlock()
	if !first {
		return nil
	}
	if l.ended != nil {
		l.ended()
	}
	return l.Conn.Close()
}

func (l *link) isClosed() bool {
	l.trust.mu.Lock()
	defer l.trust.mu.Unlock()
	return l.closed
}

// Identified is a stream whose other end proved who it is.
type Identified interface {
	PeerID() task.NodeID
}

// nodeConn is an open connection whose other end proved to be a node of this cluster. The TLS connection is hidden behind an interface,
// because net/http would treat a *tls.Conn as HTTPS and inspect its ALPN protocol.
type nodeConn struct {
	net.Conn
	peer task.NodeID
}

var _ Identified = nodeConn{}

// PeerID is the node at the other end.
func (c nodeConn) PeerID() task.NodeID { return c.peer }

// PeerID returns the node at the other end of a connection; "" if none has proven to be there.
func PeerID(c net.Conn) task.NodeID {
	switch c := c.(type) {
	case Identified:
		return c.PeerID()
	case interface{ NetConn() net.Conn }: // a *tls.Conn of the web
		if l, ok := c.NetConn().(*link); ok {
			l.trust.mu.Lock()
			defer l.trust.mu.Unlock()
			return l.peer
		}
	}
	return ""
}
