package discovery

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"os"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"lanjobs/task"
	"lanjobs/transport"
)

// Interface is one network interface of this machine.
type Interface struct {
	Name         string
	Up           bool
	Loopback     bool
	PointToPoint bool
	Addrs        []netip.Prefix // the IP addresses with their prefix lengths
	MAC          net.HardwareAddr
	Card         bool // the interface is known to be a physical network card
}

// Has reports whether an IP address is assigned to the interface.
func (i Interface) Has(a netip.Addr) bool {
	return slices.ContainsFunc(i.Addrs, func(p netip.Prefix) bool { return p.Addr() == a })
}

// SystemInterfaces reads this machine's interfaces.
func SystemInterfaces() ([]Interface, error) {
	ifs, err := net.Interfaces()
	if err != nil {
		return nil, err
	}
	var table []Interface
	for _, i := range ifs {
		row := Interface{
			Name: i.Name, Up: i.Flags&net.FlagUp != 0, Loopback: i.Flags&net.FlagLoopback != 0,
			PointToPoint: i.Flags&net.FlagPointToPoint != 0, MAC: i.HardwareAddr, Card: isCard(i.Name),
		}
		addrs, err := i.Addrs()
		if err != nil {
			continue // the interface has just been removed
		}
		for _, a := range addrs {
			if p, err := netip.ParsePrefix(a.String()); err == nil {
				row.Addrs = append(row.Addrs, p)
			}
		}
		table = append(table, row)
	}
	return table, nil
}

// LocalToward returns the address from which this machine would send to a peer, according to the routing table. Nothing is sent.
func LocalToward(peer netip.AddrPort) (netip.Addr, bool) {
	conn, err := net.DialUDP("udp", nil, net.UDPAddrFromAddrPort(peer))
	if err != nil {
		return netip.Addr{}, false
	}
	defer conn.Close()
	return conn.LocalAddr().(*net.UDPAddr).AddrPort().Addr().Unmap(), true
}

// bridges names the interfaces that lead only to this machine's own containers and virtual machines. Their addresses are the same on every
// machine.
var bridges = []string{
	"docker", "br-", "veth", "virbr", "vmnet", "vboxnet", "cni", "flannel", "cali", "lxc", "lxdbr", "podman", "vethernet",
}

// tunnels names VPN interfaces. Peers may or may not be reachable through them.
var tunnels = []string{"utun", "tun", "tap", "zt", "tailscale", "wg", "ppp", "ipsec", "nordlynx", "awdl", "llw"}

func named(name string, prefixes []string) bool {
	name = strings.ToLower(name)
	return slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(name, p) })
}

// These ranks order a node's addresses from best to worst. An address with rankNever is not announced to other nodes.
const (
	rankPeers    = iota // the routing table uses this address to reach known peers
	rankPrivate         // private IPv4 addresses, such as 192.168.0.0/16
	rankPublic4         // public IPv4 addresses
	rankUnique6         // unique local IPv6 addresses (fc00::/7)
	rankGlobal6         // global IPv6 addresses
	rankTunnel          // VPN addresses through which known peers are reached
	rankLinkOnly        // link-local IPv4 addresses, as used by two directly connected machines
	rankNever
)

// RankAddrs returns the addresses that this machine should announce, best first. toward lists the local addresses through which known peers
// are reached. Loopback, container bridges and link-local IPv6 are excluded. An empty result means that the machine has no network yet.
func RankAddrs(table []Interface, toward []netip.Addr) []netip.Addr {
	// Keep equally good addresses in the order of their interfaces, because gossip must restart whenever the first address
	// changes.
	var byRank [rankNever + 1][]netip.Addr
	for _, i := range table {
		for _, p := range i.Addrs {
			rank := rankAddr(i, p.Addr(), slices.Contains(toward, p.Addr()))
			byRank[rank] = append(byRank[rank], p.Addr())
		}
	}
	var out []netip.Addr
	for _, a := range slices.Concat(byRank[:rankNever]...) {
		if len(out) < MaxAddrs && !slices.Contains(out, a) {
			out = append(out, a)
		}
	}
	return out
}

func rankAddr(i Interface, a netip.Addr, inUse bool) int {
	needsZone := a.Is6() && a.IsLinkLocalUnicast()
	switch {
	case !i.Up || i.Loopback || named(i.Name, bridges):
		return rankNever
	case a.IsLoopback() || a.IsMulticast() || a.IsUnspecified() || needsZone:
		return rankNever
	case i.PointToPoint || named(i.Name, tunnels):
		if inUse {
			return rankTunnel
		}
		return rankNever
	case a.IsLinkLocalUnicast():
		return rankLinkOnly
	case inUse:
		return rankPeers
	case a.Is4() && a.IsPrivate():
		return rankPrivate
	case a.Is4():
		return rankPublic4
	case a.IsPrivate():
		return rankUnique6
	}
	return rankGlobal6
}

// broadcastOf returns the last address of an IPv4 network.
func broadcastOf(p netip.Prefix) netip.Addr {
	b := p.Addr().As4()
	for i := p.Bits(); i < 32; i++ {
		b[i/8] |= 0x80 >> (i % 8)
	}
	return netip.AddrFrom4(b)
}

// ListenPort opens a TCP listener and a broadcast-capable UDP socket on the same port. The address [::] means IPv4 and, if available, IPv6.
// The address 0.0.0.0 means IPv4 only. The error is a *task.Problem.
func ListenPort(ctx context.Context, addr netip.AddrPort) (net.Listener, net.PacketConn, error) {
	tcp, udp, err := listenPort(ctx, addr)
	if err != nil {
		return nil, nil, task.NewProblem(task.ErrConflict, fmt.Sprintf("the cluster port cannot be opened: %v", err), "If another program uses the port, choose a different port: --listen ADDR:PORT")
	}
	return tcp, udp, nil
}

func listenPort(ctx context.Context, addr netip.AddrPort) (net.Listener, net.PacketConn, error) {
	tcpNet := "tcp"
	udpNet := "udp"
	text := addr.String()
	switch {
	case addr.Addr().Is4():
		tcpNet, udpNet = "tcp4", "udp4" // plain "tcp" would also listen on IPv6
	case addr.Addr() == netip.IPv6Unspecified():
		text = net.JoinHostPort("", strconv.Itoa(int(addr.Port()))) // an empty host also works on a system without IPv6
	}
	conf := net.ListenConfig{KeepAlive: transport.KeepAlive, Control: func(network, address string, socket syscall.RawConn) error {
		transport.NoWake(socket)
		return allowBroadcast(network, address, socket)
	}}
	tcp, err := conf.Listen(ctx, tcpNet, text)
	if err != nil {
		return nil, nil, err
	}
	udp, err := conf.ListenPacket(ctx, udpNet, text)
	if err != nil {
		_ = tcp.Close()
		return nil, nil, err
	}
	return tcp, udp, nil
}

// ListenAddrs chooses the addresses to announce for a port, best first: the listen address if it is specific, and otherwise the result of
// RankAddrs.
func ListenAddrs(listen netip.AddrPort, table []Interface, toward []netip.Addr) (out []netip.AddrPort) {
	if !listen.Addr().IsUnspecified() {
		return []netip.AddrPort{listen}
	}
	for _, a := range RankAddrs(table, toward) {
		if a.Is4() || listen.Addr().Is6() {
			out = append(out, netip.AddrPortFrom(a, listen.Port()))
		}
	}
	return out
}

// isCard reports whether a network interface is known to be hardware. Only Linux and macOS reveal this.
func isCard(name string) bool {
	if runtime.GOOS == "linux" {
		_, err := os.Stat("/sys/class/net/" + name + "/device")
		return err == nil
	}
	return runtime.GOOS == "darwin" && strings.HasPrefix(name, "en")
}
