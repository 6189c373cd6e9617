package transport

import (
	"context"
	"crypto/tls"
	"errors"
	"net"

	"lanjobs/task"
)

// Detour reaches the members that accept no incoming connections. Package relay implements it.
type Detour interface {
	// Dial returns the connection that direct opens, or one that has taken another route to the same node.
	Dial(ctx context.Context, id task.NodeID, alpn string, direct func(context.Context) (net.Conn, error)) (net.Conn, error)
}

// Bare returns the connection beneath the TLS of a connection between nodes. It is still closed when its peer is removed. TLS reads ahead,
// so a side may write to it only when the other side has read all that was sent with TLS.
func Bare(conn net.Conn) net.Conn { return conn.(*link).Conn.(*tls.Conn).NetConn() }

// DialOver is like Dial on a connection that is open already. It closes that connection if it fails.
func (d *Dialer) DialOver(ctx context.Context, raw net.Conn, id task.NodeID, alpn string) (net.Conn, error) {
	if err := d.awaitGate(ctx, id); err != nil {
		_ = raw.Close()
		return nil, err
	}
	return d.secure(ctx, raw, id, alpn, func() {})
}

var errNotOnDetour = errors.New("this protocol needs a direct connection")

// ServeDetour serves a connection that this node has opened as if it had accepted it, but only to members. It returns after the handshake.
func (m *Mux) ServeDetour(ctx context.Context, raw net.Conn) {
	l := newLink(raw, "")
	l.detour = true
	m.receive(ctx, l, Host(raw.RemoteAddr().String()))
}
