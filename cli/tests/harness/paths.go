//go:build linux

package harness

import (
	"fmt"
	"net/netip"
	"slices"
)

// This file has the faults of single links, and a second network.

// CutBetween drops all packets between two machines in the LAN, as client isolation does. It goes by the ports of the switch, so it also
// holds if an address changes.
func (w *Network) CutBetween(a, b *Member) (mend func()) {
	isolate := func(state string) {
		for _, n := range []*Member{a, b} {
			w.Must("ip", "-n", w.Space("lan"), "link", "set", "v"+n.Name, "type", "bridge_slave", "isolated", state)
		}
	}
	isolate("on")
	return func() { isolate("off") }
}

// DropLargePackets drops the packets above a size from and to a machine, and sends no error.
func (w *Network) DropLargePackets(n *Member, largest int) (mend func()) {
	for _, each := range w.Lab.Nodes { // a virtual card otherwise passes many segments as one packet
		w.Must("ip", "-n", each.Space, "link", "set", "eth0", "gso_max_segs", "1")
	}
	w.Must("ip", "netns", "exec", n.Space, "nft", fmt.Sprintf("add table inet mtu; "+
		"add chain inet mtu in { type filter hook input priority 0; iifname eth0 meta length gt %d drop; }", largest))
	w.Must("ip", "netns", "exec", w.Space("lan"), "nft", fmt.Sprintf("add table netdev mtu; "+
		"add chain netdev mtu out { type filter hook ingress device %q priority 0; meta length gt %d drop; }", "v"+n.Name, largest))
	return func() {
		w.removeTable(n, "mtu")
		w.Must("ip", "netns", "exec", w.Space("lan"), "nft", "delete table netdev mtu")
	}
}

// AddVPN connects all machines by a second network, which looks like a mesh VPN to a node. Its adapters are called wg0.
func (w *Network) AddVPN() (remove func()) {
	lan := w.Space("lan")
	w.Must("ip", "-n", lan, "link", "add", "br1", "up", "type", "bridge")
	for _, n := range w.Lab.Nodes {
		w.Must("ip", "-n", lan, "link", "add", "t"+n.Name, "up", "master", "br1", "type", "veth", "peer", "name", "wg0", "netns", n.Space)
		w.Must("ip", "-n", n.Space, "addr", "add", w.VPNAddr(n).Addr().String()+"/24", "dev", "wg0")
		w.Must("ip", "-n", n.Space, "link", "set", "wg0", "up")
	}
	return func() {
		for _, n := range w.Lab.Nodes {
			w.Must("ip", "-n", n.Space, "link", "del", "wg0")
		}
		w.Must("ip", "-n", lan, "link", "del", "br1")
	}
}

// VPNAddr returns the address of a machine's node in the network of AddVPN.
func (w *Network) VPNAddr(n *Member) netip.AddrPort {
	host := byte(1 + slices.Index(w.Lab.Nodes, n))
	return netip.AddrPortFrom(netip.AddrFrom4([4]byte{100, 64, 0, host}), uint16(w.Lab.Port))
}

// LeaveLAN takes a machine off the switch of the LAN. It keeps its address and its VPN.
func (w *Network) LeaveLAN(n *Member) (comeBack func()) {
	w.Must("ip", "-n", w.Space("lan"), "link", "set", "v"+n.Name, "nomaster")
	return func() { w.Must("ip", "-n", w.Space("lan"), "link", "set", "v"+n.Name, "master", "br0") }
}
