package transport

import (
	"context"
	"errors"
	"net"

	"lanjobs/task"
)

// Tunnels decides when a member is dialled through a VPN instead of at its announced addresses. *discovery.Tunnels implements it.
type Tunnels interface {
	// InUse returns the VPN address at which a member is reached at present, or "".
	InUse(id task.NodeID) string
	// NoteDirect records whether a member has answered at its announced addresses.
	NoteDirect(id task.NodeID, hasAnswered bool)
	// Fallbacks returns the VPN addresses that may be tried after a member's announced addresses have failed.
	Fallbacks(id task.NodeID) []string
	// Opened records that a member has answered at one of these.
	Opened(id task.NodeID, addr string)
}

// dialWithTunnels dials the VPN address in use, then the announced addresses, and then the fallbacks. Each step begins only when the one
// before has failed, so a lost packet in the LAN sends nothing into a VPN.
func (d *Dialer) dialWithTunnels(ctx context.Context, id task.NodeID, alpn string, addrs []string) (net.Conn, error) {
	if err := d.awaitGate(ctx, id); err != nil { // a closed gate says nothing about any address
		return nil, &DialError{Tried: []AddrError{{Err: err}}}
	}
	inUse := d.Tunnels.InUse(id)
	if inUse != "" {
		conn, _, err := d.dialTunnel(ctx, id, alpn, []string{inUse})
		if !isPathFailure(ctx, id, err) {
			return conn, err
		}
	}
	conn, directErr := d.dialAnnounced(ctx, id, alpn, addrs)
	if inUse != "" || !isPathFailure(ctx, id, directErr) {
		return conn, directErr
	}
	conn, addr, err := d.dialTunnel(ctx, id, alpn, d.Tunnels.Fallbacks(id))
	if err != nil {
		return nil, directErr
	}
	d.Tunnels.Opened(id, addr)
	return conn, nil
}

// dialAnnounced dials a member's announced addresses, and tells d.Tunnels the result.
func (d *Dialer) dialAnnounced(ctx context.Context, id task.NodeID, alpn string, addrs []string) (net.Conn, error) {
	conn, _, err := d.dialEach(ctx, id, alpn, addrs)
	if err == nil || isPathFailure(ctx, id, err) {
		d.Tunnels.NoteDirect(id, err == nil)
	}
	return conn, err
}

func (d *Dialer) dialTunnel(ctx context.Context, id task.NodeID, alpn string, addrs []string) (net.Conn, string, error) {
	conn, addr, err := d.dialEach(ctx, id, alpn, addrs)
	if err == nil {
		d.tunnelled.add(Bare(conn).(*link), string(id))
	}
	return conn, addr, err
}

// isPathFailure reports whether a dial has tried its addresses to the end, and has not found the member there.
func isPathFailure(ctx context.Context, id task.NodeID, err error) bool {
	refusal, isRefused := errors.AsType[*Refusal](err)
	hasAnswered := err == nil || isRefused && refusal.By == id
	return !hasAnswered && ctx.Err() == nil && !errors.Is(err, ErrHeldBack)
}

// AnswersAt reports whether a member answers at one of some of its announced addresses. d.Tunnels must be set.
func (d *Dialer) AnswersAt(ctx context.Context, id task.NodeID, addrs []string) bool {
	conn, err := d.dialAnnounced(ctx, id, ALPNRPC, addrs)
	if err == nil {
		_ = conn.Close() // the member has answered, whatever Close says
	}
	return err == nil
}

// CloseTunnelled closes the connections that this node has dialled to a member through a VPN.
func (d *Dialer) CloseTunnelled(id task.NodeID) { d.tunnelled.CloseNode(id) }

// currentAddrs returns the VPN address at which a member is reached, or else its announced addresses.
func (d *Dialer) currentAddrs(id task.NodeID) []string {
	if d.Tunnels != nil {
		if addr := d.Tunnels.InUse(id); addr != "" {
			return []string{addr}
		}
	}
	return d.Book.Lookup(id)
}
