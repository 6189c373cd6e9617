package memnet

import (
	"bytes"
	"net"
	"net/netip"
	"os"
	"time"
)

// packetBuffer is how many datagrams a socket, or the kernel of a frozen process, keeps; the rest is dropped.
const packetBuffer = 1024

type packet struct {
	data []byte
	from net.Addr
}

// packetConn is a host's simulated UDP socket. It loses datagrams only through injected faults or a full buffer.
type packetConn struct {
	host  *Host
	queue chan packet
	done  chan struct{}
}

// ListenPacket opens the host's one datagram socket.
func (h *Host) ListenPacket() net.PacketConn {
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	if h.packets != nil {
		panic("memnet: second datagram socket of " + string(h.id))
	}
	h.packets = &packetConn{host: h, queue: make(chan packet, packetBuffer), done: make(chan struct{})}
	return h.packets
}

func (p *packetConn) ReadFrom(b []byte) (int, net.Addr, error) {
	select {
	case pk := <-p.queue:
		return copy(b, pk.data), pk.from, nil
	case <-p.done:
		return 0, nil, net.ErrClosed
	}
}

func (p *packetConn) WriteTo(b []byte, to net.Addr) (int, error) {
	n := p.host.net
	n.mu.Lock()
	defer n.mu.Unlock()
	if p.host.packets != p {
		return 0, net.ErrClosed
	}
	if p.host.addr == "" || n.frozen[p.host.id] {
		return len(b), nil // as with real UDP, a lost datagram causes no error
	}
	target, err := netip.ParseAddrPort(to.String())
	isBroadcast := err == nil && target.Addr().Is4() && target.Addr().As4()[3] == 255
	if isBroadcast {
		p.host.broadcast(b, target)
	} else {
		p.host.unicast(b, to.String())
	}
	return len(b), nil
}

// broadcast sends a datagram to all hosts in the /24 of x.x.x.255 that have the same port, including the sender. The caller holds the
// network's mutex.
func (h *Host) broadcast(data []byte, to netip.AddrPort) {
	n := h.net
	h.broadcastAt = time.Now()
	lan := netip.PrefixFrom(to.Addr(), 24).Masked()
	for text, id := range n.addrs {
		at, err := netip.ParseAddrPort(text)
		isMeant := err == nil && lan.Contains(at.Addr()) && at.Port() == to.Port()
		if isMeant && n.open(h.id, id) && n.hosts[id].hearsBroadcastsOf(h) {
			n.send(h.packetFor(n.hosts[id], data), link{h.id, id})
		}
	}
}

// unicast sends a datagram to one address. The caller holds the network's mutex.
func (h *Host) unicast(data []byte, to string) {
	h.flows[to] = time.Now()
	peer := h.receiver(to)
	if peer == nil || !h.net.open(h.id, peer.id) || !peer.admitsDatagram(h) {
		return
	}
	peer.disturb(h.id, "a datagram")
	h.net.send(h.packetFor(peer, data), link{h.id, peer.id})
}

// receiver returns the host that this one sees at an address, or nil. The caller holds the network's mutex.
func (h *Host) receiver(at string) *Host {
	owner := h.net.hosts[h.net.addrs[at]]
	if owner != nil && owner.addrSeenBy(h) == addr(at) {
		return owner
	}
	for _, id := range h.net.addrs {
		if h.net.hosts[id].addrSeenBy(h) == addr(at) {
			return h.net.hosts[id]
		}
	}
	return nil
}

func (h *Host) packetFor(peer *Host, data []byte) packet {
	from, _ := netip.ParseAddrPort(string(h.addrSeenBy(peer))) // only a host with an IP address sends datagrams
	return packet{data: bytes.Clone(data), from: net.UDPAddrFromAddrPort(from)}
}

// send delivers a datagram after the link's latency and the receiver's work. The caller holds the network's mutex.
func (n *Network) send(pk packet, way link) {
	if !n.passes(way, len(pk.data)+udpHeaders) {
		return
	}
	peer, d := n.hosts[way.to], n.delay[way]+n.queued(way.to)
	if d == 0 {
		peer.deliver(pk)
		return
	}
	time.AfterFunc(d, func() {
		n.mu.Lock()
		defer n.mu.Unlock()
		peer.deliver(pk)
	})
}

// deliver hands a datagram to the socket, or keeps it while the process is frozen; called under the lock.
func (h *Host) deliver(pk packet) {
	if h.net.frozen[h.id] {
		if len(h.held) < packetBuffer {
			h.held = append(h.held, pk)
		}
		return
	}
	if h.packets == nil {
		return
	}
	select {
	case h.packets.queue <- pk:
	default:
	}
}

// releasePackets delivers the datagrams that arrived while the host was frozen. The caller holds the network's mutex.
func (h *Host) releasePackets() {
	if h.net.frozen[h.id] {
		return
	}
	held := h.held
	h.held = nil
	for _, pk := range held {
		h.deliver(pk)
	}
}

func (p *packetConn) Close() error {
	p.host.net.mu.Lock()
	defer p.host.net.mu.Unlock()
	p.close()
	return nil
}

// close closes the datagram socket. The caller holds the network's mutex.
func (p *packetConn) close() {
	if p.host.packets == p {
		close(p.done)
		p.host.packets = nil
	}
}

func (p *packetConn) LocalAddr() net.Addr { return addr(p.host.Addr()) }

func (p *packetConn) SetDeadline(time.Time) error      { return os.ErrNoDeadline }
func (p *packetConn) SetReadDeadline(time.Time) error  { return os.ErrNoDeadline }
func (p *packetConn) SetWriteDeadline(time.Time) error { return os.ErrNoDeadline }
