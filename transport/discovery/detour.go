package discovery

import (
	"context"
	"net"
	"strings"

	"github.com/hashicorp/memberlist"

	"lanjobs/task"
	"lanjobs/transport"
)

// Detours reaches the members whose addresses lead nowhere, because of a firewall or NAT.
type Detours interface {
	// DialMember opens a gossip stream to a member, at an address that it has announced or by any other way.
	DialMember(ctx context.Context, id task.NodeID, addr string) (net.Conn, error)
	// SendDatagram sends a datagram if the member needs a detour, and reports whether it did. The member passes it to Gossip.Receive.
	SendDatagram(id task.NodeID, data []byte) bool
	// HasDetour reports whether a detour to a member is known.
	HasDetour(id task.NodeID) bool
	// Blocked reports whether a member runs and cannot be dialled.
	Blocked(id task.NodeID) bool
}

var _ memberlist.NodeAwareTransport = (*gossipSession)(nil)

// detourTo returns the member that memberlist wants to reach, and whether a detour could lead to it.
func (g *Gossip) detourTo(a memberlist.Address) (task.NodeID, bool) {
	name, _, _ := strings.Cut(a.Name, "/")
	id := task.NodeID(name)
	return id, g.Detours != nil && id != "" && id != g.Self
}

func (g *Gossip) dialStream(ctx context.Context, a memberlist.Address) (net.Conn, error) {
	if id, ok := g.detourTo(a); ok {
		return g.Detours.DialMember(ctx, id, a.Addr)
	}
	if !g.maySend(a) {
		return nil, transport.ErrAsleep
	}
	return g.Streams.DialAddr(ctx, a.Addr)
}

// joinByDetour joins gossip through a member to which a detour or a VPN leads, and reports whether that has worked.
func (s *gossipSession) joinByDetour(id task.NodeID, addrs []string) bool {
	g := s.gossip
	if g.Detours == nil || len(addrs) == 0 || id == g.Self {
		return false
	}
	if !g.Detours.HasDetour(id) && g.Tunnels.InUse(id) == "" {
		return false
	}
	n, _ := s.list.Join([]string{string(id) + "/" + addrs[0]}) // memberlist passes the part before the slash to dialStream
	return n > 0
}

// hasRouteTo reports whether a member keeps a control connection to this node, or to one of its relays.
func (g *Gossip) hasRouteTo(id task.NodeID) bool { return g.Detours == nil || g.Detours.HasDetour(id) }

// blocked reports whether a member cannot prove any address. A wrong one does no harm then, because nobody reaches the member by it.
func (g *Gossip) blocked(id task.NodeID) bool { return g.Detours != nil && g.Detours.Blocked(id) }
