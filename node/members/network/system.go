package network

import (
	"context"
	"net"
	"net/netip"

	"lanjobs/transport"
	"lanjobs/transport/discovery"
	"lanjobs/transport/sleepers"
)

// System is what a Network needs from the operating system. Tests replace it with an in-memory network.
type System struct {
	// ListenPort opens the cluster port for TCP and UDP.
	ListenPort func(context.Context, netip.AddrPort) (net.Listener, net.PacketConn, error)
	Dial       transport.NetDial
	Interfaces func() ([]discovery.Interface, error)
	// Toward returns the address from which this machine would send to a peer.
	Toward func(peer netip.AddrPort) (netip.Addr, bool)
}

// ThisSystem returns the sockets, interfaces and routes of this machine.
func ThisSystem() System {
	return System{ListenPort: discovery.ListenPort, Dial: transport.DialTCP, Interfaces: discovery.SystemInterfaces, Toward: discovery.LocalToward}
}

// Store holds what a Network keeps across restarts, apart from the address book.
type Store interface {
	Sleepers() (sleepers.Saved, error)
	// SetVPN saves what Config.VPN should be at the next start.
	SetVPN(netip.Prefix) error
	// NextSession returns a number that is higher than all that it has returned before.
	NextSession() (uint64, error)
}
