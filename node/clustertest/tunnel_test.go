package clustertest

import (
	"context"
	"net"
	"net/netip"
	"sync/atomic"

	"lanjobs/node/members/network"
	"lanjobs/task"
	"lanjobs/transport"
	"lanjobs/transport/discovery"
	"lanjobs/transport/memnet"
)

// This file gives a computer a second network: a mesh VPN, as a program sees it.

var meshVPN = netip.MustParsePrefix("100.64.0.0/24")

// tunnel is a computer's adapter in the VPN. It is a host of its own in memnet, so the faults of the LAN leave it alone.
type tunnel struct {
	host *memnet.Host
	sent atomic.Int64 // counts dials, writes and datagrams
	down atomic.Bool  // the user has disconnected the VPN
}

func newTunnel(n *memnet.Network, id task.NodeID, number int) *tunnel {
	t := &tunnel{host: n.Host(id + "-vpn")}
	t.host.Move(netip.AddrPortFrom(netip.AddrFrom4([4]byte{100, 64, 0, byte(number)}), transport.DefaultPort).String())
	return t
}

func (t *tunnel) ip() netip.Addr { return netip.MustParseAddrPort(t.host.Addr()).Addr() }

func isInMesh(addr string) bool { return meshVPN.Contains(netip.MustParseAddrPort(addr).Addr()) }

// addTo returns a system that has this tunnel too. The tunnel may be nil.
func (t *tunnel) addTo(lan network.System) network.System {
	if t == nil {
		return lan
	}
	return network.System{
		ListenPort: func(ctx context.Context, port netip.AddrPort) (net.Listener, net.PacketConn, error) {
			tcp, udp, err := lan.ListenPort(ctx, port)
			return t.listenBeside(tcp), t.receiveBeside(udp), err
		},
		Dial: func(ctx context.Context, addr string) (net.Conn, error) {
			if !isInMesh(addr) {
				return lan.Dial(ctx, addr)
			}
			t.sent.Add(1)
			conn, err := t.host.DialAddr(ctx, addr, clusterPort)
			if err != nil {
				return nil, err
			}
			return tunnelConn{conn, t}, nil
		},
		Interfaces: func() ([]discovery.Interface, error) {
			table, err := lan.Interfaces()
			return append(table, discovery.Interface{Name: "tailscale0", Up: !t.down.Load(), Addrs: []netip.Prefix{netip.PrefixFrom(t.ip(), 32)}}), err
		},
		Toward: func(peer netip.AddrPort) (netip.Addr, bool) {
			if meshVPN.Contains(peer.Addr()) {
				return t.ip(), true
			}
			return lan.Toward(peer)
		},
	}
}

type tunnelConn struct {
	net.Conn
	tunnel *tunnel
}

func (c tunnelConn) Write(b []byte) (int, error) {
	c.tunnel.sent.Add(1)
	return c.Conn.Write(b)
}

// twoListeners accepts the connections of both networks.
type twoListeners struct {
	*transport.ConnQueue
	lan, vpn net.Listener
}

func (t *tunnel) listenBeside(lan net.Listener) net.Listener {
	both := twoListeners{transport.NewConnQueue(context.Background(), lan.Addr()), lan, t.host.Listen(clusterPort)}
	go both.forward(both.lan, func(conn net.Conn) net.Conn { return conn })
	go both.forward(both.vpn, func(conn net.Conn) net.Conn { return tunnelConn{conn, t} })
	return both
}

func (l twoListeners) forward(from net.Listener, wrap func(net.Conn) net.Conn) {
	for {
		conn, err := from.Accept()
		if err != nil {
			return
		}
		l.Offer(context.Background(), wrap(conn))
	}
}

func (l twoListeners) Close() error {
	_, _ = l.lan.Close(), l.vpn.Close()
	return l.ConnQueue.Close()
}

// twoSockets sends and receives the datagrams of both networks.
type twoSockets struct {
	net.PacketConn // in the LAN
	vpn            net.PacketConn
	tunnel         *tunnel
	arrived        chan datagram
	closed         context.Context
	close          context.CancelFunc
}

type datagram struct {
	data []byte
	from net.Addr
}

func (t *tunnel) receiveBeside(lan net.PacketConn) net.PacketConn {
	both := &twoSockets{PacketConn: lan, vpn: t.host.ListenPacket(), tunnel: t, arrived: make(chan datagram)}
	both.closed, both.close = context.WithCancel(context.Background())
	go both.forward(lan)
	go both.forward(both.vpn)
	return both
}

func (s *twoSockets) forward(socket net.PacketConn) {
	for {
		data := make([]byte, 1500)
		n, from, err := socket.ReadFrom(data)
		if err != nil {
			return
		}
		select {
		case s.arrived <- datagram{data[:n], from}:
		case <-s.closed.Done():
		}
	}
}

func (s *twoSockets) ReadFrom(b []byte) (int, net.Addr, error) {
	select {
	case d := <-s.arrived:
		return copy(b, d.data), d.from, nil
	case <-s.closed.Done():
		return 0, nil, net.ErrClosed
	}
}

func (s *twoSockets) WriteTo(b []byte, to net.Addr) (int, error) {
	if !isInMesh(to.String()) {
		return s.PacketConn.WriteTo(b, to)
	}
	s.tunnel.sent.Add(1)
	return s.vpn.WriteTo(b, to)
}

func (s *twoSockets) Close() error {
	s.close()
	_ = s.vpn.Close()
	return s.PacketConn.Close()
}
