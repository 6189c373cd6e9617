package clustertest

import (
	"bytes"
	"context"
	"maps"
	"net"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"lanjobs/node/members/network"
	"lanjobs/transport"
	"lanjobs/transport/discovery"
)

// This file has the sockets of a computer in a classroom. They count its traffic, and charge its CPU for each TLS handshake.

// traffic is what a computer has caused since the classroom was set up.
type traffic struct {
	dials int // without those that a firewall drops, which cost no CPU time
	bytes int
}

// meter watches the sockets of a computer.
type meter struct {
	mu    sync.Mutex
	total traffic
	open  map[*stream]bool
	// The handshakes that use the CPU or wait for it: those that this computer has begun, and those that it answers.
	begun, answered gauge
}

type gauge struct{ now, most int }

func (m *meter) update(change func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	change()
}

func (m *meter) traffic() (total traffic) {
	m.update(func() { total = m.total })
	return total
}

// streams returns the open connections, both dialled and accepted.
func (m *meter) streams() (open []*stream) {
	m.update(func() { open = slices.Collect(maps.Keys(m.open)) })
	return open
}

// wire is the network as one start of a node sees it.
type wire struct {
	*computer
	power context.Context // ends when the node stops
}

// clusterPort names the only TCP port in memnet.
const clusterPort = "cluster"

func (w wire) system() network.System {
	return network.System{
		ListenPort: func(context.Context, netip.AddrPort) (net.Listener, net.PacketConn, error) {
			return acceptor{w.host.Listen(clusterPort), w}, &datagrams{PacketConn: w.host.ListenPacket(), wire: w}, nil
		},
		Dial: w.dial,
		Interfaces: func() ([]discovery.Interface, error) {
			return []discovery.Interface{{Name: "eth0", Up: true, Addrs: []netip.Prefix{netip.PrefixFrom(w.ip(), 24)}}}, nil
		},
		Toward: func(netip.AddrPort) (netip.Addr, bool) { return w.ip(), true },
	}
}

func (w wire) dial(ctx context.Context, addr string) (net.Conn, error) {
	target := w.classroom.net.HostAt(addr)
	isDropped := target != nil && !target.Admits(w.host)
	if !isDropped {
		w.meter.update(func() { w.meter.total.dials++ })
	}
	conn, err := w.host.DialAddr(ctx, addr, clusterPort)
	if err != nil {
		return nil, err
	}
	return w.watch(conn), nil
}

func (w wire) watch(conn net.Conn) *stream {
	s := &stream{Conn: conn, wire: w}
	w.meter.update(func() { w.meter.open[s] = true })
	return s
}

// compute waits until the CPU has done a part of a handshake. As with real arithmetic, a timeout does not interrupt it.
func (w wire) compute(cost time.Duration, count *gauge) {
	m := &w.meter
	m.update(func() {
		count.now++
		count.most = max(count.most, count.now)
	})
	defer m.update(func() { count.now-- })
	select {
	case <-time.After(time.Until(w.host.Work(cost))):
	case <-w.power.Done():
	}
}

type acceptor struct {
	net.Listener
	wire wire
}

func (a acceptor) Accept() (net.Conn, error) {
	conn, err := a.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return a.wire.watch(conn), nil
}

// stream is one end of a TCP connection.
type stream struct {
	net.Conn
	wire     wire
	protocol string // what this end has asked for in its first handshake; the meter's mutex guards it

	untracked atomic.Bool // see closePortAbruptly
}

// Write pays for a message of a TLS handshake before it sends it, and also if the peer has hung up.
func (s *stream) Write(b []byte) (int, error) {
	if quarters := handshakeQuarters(b); quarters > 0 {
		s.pay(b, quarters)
	}
	m := &s.wire.meter
	m.update(func() { m.total.bytes += len(b) })
	s.untracked.Store(false)
	return s.Conn.Write(b)
}

func (s *stream) pay(message []byte, quarters int) {
	classroom := s.wire.classroom
	if _, relayed := classroom.paid.LoadOrStore([uniqueBytes]byte(message), true); relayed {
		return
	}
	s.wire.meter.update(func() {
		for _, alpn := range []string{transport.ALPNRaft, transport.ALPNRPC, transport.ALPNGossip, transport.ALPNRelay} {
			if s.protocol == "" && bytes.Contains(message, []byte(alpn)) {
				s.protocol = alpn
			}
		}
	})
	count := &s.wire.meter.begun
	if quarters == answerQuarters {
		count = &s.wire.meter.answered
	}
	s.wire.compute(time.Duration(classroom.handshake.Load())*time.Duration(quarters)/4, count)
}

func (s *stream) Close() error {
	m := &s.wire.meter
	m.update(func() { delete(m.open, s) })
	return s.Conn.Close()
}

// uniqueBytes is a length within which each message of a handshake has random or encrypted bytes.
const uniqueBytes = 40

// answerQuarters is what a server pays, all for its first message.
const answerQuarters = 4

// handshakeQuarters returns how many quarters of a handshake's cost the sender of these bytes has to pay. Client and server each pay four.
func handshakeQuarters(b []byte) int {
	const changeCipherSpec, handshake = 20, 22 // types of records (RFC 8446, 5.1)
	const clientHello, serverHello = 1, 2      // types of messages (RFC 8446, 4)
	switch {
	case len(b) < uniqueBytes || b[1] != 3:
		return 0
	case b[0] == handshake && b[5] == clientHello:
		return 1
	case b[0] == handshake && b[5] == serverHello:
		return answerQuarters
	case b[0] == changeCipherSpec && b[5] == 1: // begins the client's second message
		return 3
	}
	return 0
}

// datagrams is a UDP socket.
type datagrams struct {
	net.PacketConn
	wire wire
}

func (d *datagrams) WriteTo(b []byte, to net.Addr) (int, error) {
	d.wire.clock.Await(d.wire.power) // a stopped process sends late, and loses nothing
	m := &d.wire.meter
	m.update(func() { m.total.bytes += len(b) })
	return d.PacketConn.WriteTo(b, to)
}
