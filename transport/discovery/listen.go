package discovery

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"strconv"

	"lanjobs/task"
)

// ListenPort binds TCP and UDP of one port. [::] is IPv4 and IPv6, or IPv4 alone on a system without IPv6; 0.0.0.0 is IPv4 only.
// The UDP side can send broadcasts. The error is a *task.Problem.
func ListenPort(ctx context.Context, addr netip.AddrPort) (net.Listener, net.PacketConn, error) {
	tcp, udp, err := listenPort(ctx, addr)
	if err != nil {
		return nil, nil, task.NewProblem(task.ErrConflict, fmt.Sprintf("the cluster port cannot be opened: %v", err), "If another program uses it, choose another: --listen ADDR:PORT")
	}
	return tcp, udp, nil
}

func listenPort(ctx context.Context, addr netip.AddrPort) (net.Listener, net.PacketConn, error) {
	tcpNet, udpNet, text := "tcp", "udp", addr.String()
	switch {
	case addr.Addr().Is4():
		tcpNet, udpNet = "tcp4", "udp4" // "tcp" would take IPv6 too
	case addr.Addr() == netip.IPv6Unspecified():
		text = net.JoinHostPort("", strconv.Itoa(int(addr.Port()))) // as net chooses, by what the system has
	}
	conf := net.ListenConfig{Control: allowBroadcast}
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
