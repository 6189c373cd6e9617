package network

import (
	"cmp"
	"context"
	"net"
	"net/netip"
	"slices"
	"time"

	"lanjobs/node/machine/local"
	"lanjobs/task"
	"lanjobs/task/system/async"
	"lanjobs/transport"
	"lanjobs/transport/discovery"
)

// A system sleep is detected by comparing Clock.Boot, which includes sleep, with Clock.Awake, which does not.
const (
	checkEvery = 2 * time.Second
	sleepGap   = 2 * time.Second
)

// watchConnections reconnects to all members after this machine has slept or lost its address. Waiting for the old connections to time out
// could cost a lease.
func (n *Network) watchConnections(ctx context.Context) error {
	slept := func() time.Duration { return time.Duration(n.cfg.Clock.Boot()) - n.cfg.Clock.Awake() }
	before := slept()
	var missed netip.Addr
	previous := n.mainAddress()
	for async.Tick(ctx, n.cfg.Clock, checkEvery) {
		current := n.mainAddress()
		now := slept()
		gone := n.lostAddress(previous, current) // gossip may have replaced a lost address since the last check
		gap := now - before
		if gap >= sleepGap {
			n.cfg.Log.Info("this machine slept", "for", gap.Round(time.Second).String())
		}
		if gap >= sleepGap || gone.IsValid() && gone != missed {
			n.Renew()
		}
		before = now
		missed = gone
		previous = current
	}
	return nil
}

// Renew replaces all connections, because those from before a sleep are dead.
func (n *Network) Renew() {
	if !n.Joined() {
		return
	}
	n.Gossip.Wake()
	for _, id := range n.Book.IDs() {
		n.reconnect(id)
	}
}

// callAll makes gossip and the relay dial the members at once. They could not while this machine did not know who sleeps.
func (n *Network) callAll() {
	if !n.Joined() {
		return
	}
	n.Gossip.Wake()
	for _, id := range n.Book.IDs() {
		n.relay.Reconnect(id)
	}
}

// greet makes gossip and the relay dial a member that was absent, and has turned out to be awake.
func (n *Network) greet(id task.NodeID) {
	if !n.Joined() {
		return
	}
	n.Gossip.Wake()
	n.relay.Seen(id)
}

// callBack dials a member directly during this machine's sleep. It first stores the member's addresses, because gossip is silent now, and
// the member will rely on a call at the same address when this machine wakes.
func (n *Network) callBack(ctx context.Context, id task.NodeID, at []netip.AddrPort) error {
	if !n.Joined() {
		return task.ErrNoLeader
	}
	p, _ := n.Book.Peer(id)
	p.Addrs = task.Map(at, netip.AddrPort.String)
	n.Book.Update(id, p)
	conn, err := n.Dialer.DialDirect(ctx, id, transport.ALPNRPC)
	if err != nil {
		return err
	}
	_ = conn.Close() // the member has answered, whatever Close says
	return nil
}

// HangUp closes all connections to other members before a sleep, so that neither side tests them during the night.
func (n *Network) HangUp() {
	if !n.Joined() {
		return
	}
	n.Trust.CloseNodes()
	for _, id := range n.Book.IDs() {
		n.reconnect(id)
	}
}

// reconnect closes the connections to a node, so that the next call dials again.
func (n *Network) reconnect(id task.NodeID) {
	n.Layer.DropPeer(id)
	n.client.DropPeer(id)
	n.relay.Reconnect(id)
	if n.Removed(id) {
		n.Trust.CloseNode(id) // connections are still open if this node learned of the peer's removal from a snapshot
	}
}

// dialRaft opens a Raft connection, and tells the address book if the member's process has ended. Other dials do not tell it, because a
// resting Raft may not have noticed that end, and learns of the restart only through reconnect.
func (n *Network) dialRaft(ctx context.Context, id task.NodeID) (net.Conn, error) {
	conn, err := n.Dialer.Dial(ctx, id, transport.ALPNRaft)
	if transport.PortClosed(err) {
		n.Book.NotePortClosed(id)
	}
	return conn, err
}

// mainAddress returns the first address that this node announces. It is invalid if there is none.
func (n *Network) mainAddress() netip.Addr { return cmp.Or(n.Announced()...).Addr() }

// lostAddress returns the first address in own that no network interface has any more. The result is invalid if there is none.
func (n *Network) lostAddress(own ...netip.Addr) netip.Addr {
	table, err := n.cfg.System.Interfaces()
	if err != nil {
		return netip.Addr{}
	}
	for _, addr := range own {
		hasAddr := func(i discovery.Interface) bool {
			return i.Has(addr) || i.Loopback && addr.IsLoopback() // the loopback interface covers all of 127.0.0.0/8
		}
		if addr.IsValid() && !slices.ContainsFunc(table, hasAddr) {
			return addr
		}
	}
	return netip.Addr{}
}

// Announced returns the addresses that this node announces, the main one first.
func (n *Network) Announced() []netip.AddrPort {
	if !n.Joined() {
		return nil
	}
	return task.Map(n.Gossip.Addrs(), netip.MustParseAddrPort)
}

// Port returns the cluster port.
func (n *Network) Port() uint16 { return n.cfg.Listen.Port() }

// OwnAddresses returns the addresses at which this machine can be reached. It works before gossip has started.
func (n *Network) OwnAddresses() []string { return local.Addresses(n.cfg.Listen) }

// IsOwn reports whether an address refers to this node's own cluster port.
func (n *Network) IsOwn(text string) bool {
	addr, err := netip.ParseAddrPort(text)
	if err != nil || addr.Port() != n.cfg.Listen.Port() {
		return false
	}
	if !n.cfg.Listen.Addr().IsUnspecified() {
		return addr.Addr() == n.cfg.Listen.Addr()
	}
	table, err := n.cfg.System.Interfaces()
	return err == nil && slices.ContainsFunc(table, func(i discovery.Interface) bool { return i.Has(addr.Addr()) })
}
