package memnet

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"syscall"
	"time"

	"lanjobs/task"
	"lanjobs/transport"
)

var errClosed = errors.New("memnet: network closed")

// backlog is how many connections can wait for Accept. Further dials are refused.
const backlog = 128

// Host is one machine of a Network.
type Host struct {
	net *Network
	id  task.NodeID

	// The network's mutex guards these fields.
	addr      string // empty if the host has no IP address
	listeners map[string]*listener
	packets   *packetConn
	held      []packet // datagrams that wait while the host is frozen
	handler   transport.Handler
	cpu       *CPU
	segment   int                                 // the most data in a TCP packet
	disturbed func(from task.NodeID, what string) // see OnDisturbance

	ip          netip.Addr // that of addr
	firewall    Firewall
	flows       map[string]time.Time // when the host has last exchanged a datagram with each address
	broadcastAt time.Time            // when it has last sent a broadcast
}

// Host returns the host with the given name, and creates it if needed.
func (n *Network) Host(id task.NodeID) *Host {
	n.mu.Lock()
	defer n.mu.Unlock()
	h := n.hosts[id]
	if h == nil {
		h = &Host{net: n, id: id, cpu: &CPU{}, segment: ethernetSegment, listeners: map[string]*listener{}, flows: map[string]time.Time{}}
		n.hosts[id] = h
	}
	return h
}

// ID is the host's name.
func (h *Host) ID() task.NodeID { return h.id }

// Move gives the host another address ("ip:port"). Open streams hang without an error. A dial to the old address hangs too, or reaches the
// host that has it now.
func (h *Host) Move(addr string) {
	h.net.note("%s has the address %q", h.id, addr)
	h.net.change(func() {
		if h.addr != "" {
			h.net.lose(h.id, true)
			if h.net.addrs[h.addr] == h.id {
				delete(h.net.addrs, h.addr)
			}
		}
		parsed, _ := netip.ParseAddrPort(addr) // a host without an IP address is in no subnet
		h.addr, h.ip = addr, parsed.Addr()
		clear(h.flows)
		if addr != "" {
			h.net.addrs[addr] = h.id
		}
	})
}

// Addr returns the host's current address.
func (h *Host) Addr() string {
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	return h.addr
}

// HostAt returns the host that has an address, or nil.
func (n *Network) HostAt(addr string) *Host {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.hosts[n.addrs[addr]]
}

// OnDisturbance sets a function that is called for each packet for an open port of the host while it is frozen, except for broadcasts. Such a
// packet wakes some machines. The function must neither block nor use the network.
func (h *Host) OnDisturbance(f func(from task.NodeID, what string)) {
	h.net.change(func() { h.disturbed = f })
}

// disturb reports a packet for an open port. The caller holds the network's mutex.
func (h *Host) disturb(from task.NodeID, what string) {
	if h.disturbed != nil && h.net.frozen[h.id] && from != h.id {
		h.disturbed(from, what)
	}
}

// Listen returns a listener for one protocol. The protocol name is an arbitrary string that takes the place of a port.
func (h *Host) Listen(proto string) net.Listener {
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	if h.listeners[proto] != nil {
		panic(fmt.Sprintf("memnet: %s listens for %s twice", h.id, proto))
	}
	l := &listener{host: h, proto: proto, queue: make(chan *conn, backlog)}
	h.listeners[proto] = l
	return l
}

// Dial opens a stream to a host by name.
func (h *Host) Dial(ctx context.Context, to task.NodeID, proto string) (net.Conn, error) {
	return h.dial(ctx, proto, string(to), func() (task.NodeID, bool) { return to, h.net.hosts[to] != nil })
}

// DialAddr opens a stream to whatever host has the address.
func (h *Host) DialAddr(ctx context.Context, addr, proto string) (net.Conn, error) {
	return h.dial(ctx, proto, addr, func() (task.NodeID, bool) {
		to, ok := h.net.addrs[addr]
		return to, ok
	})
}

// dial connects to a host. Like TCP, it keeps waiting until the link works in both directions. It calls find with the mutex held.
func (h *Host) dial(ctx context.Context, proto, target string, find func() (task.NodeID, bool)) (net.Conn, error) {
	fail := func(err error) (net.Conn, error) {
		return nil, &net.OpError{Op: "dial", Net: "memnet", Addr: addr(target), Err: err}
	}
	for {
		var to task.NodeID
		reachable := func() bool {
			var ok bool
			to, ok = find()
			isAdmitted := ok && h.net.hosts[to].admits(h)
			return isAdmitted && h.net.open(h.id, to) && h.net.open(to, h.id) && !h.net.frozen[h.id]
		}
		if err := h.net.await(ctx, reachable); err != nil {
			return fail(err)
		}
		if err := h.net.pause(ctx, link{h.id, to}, link{to, h.id}); err != nil {
			return fail(err)
		}
		c, again, err := h.connect(to, proto, reachable)
		if err != nil {
			return fail(err)
		}
		if !again {
			return c, nil
		}
	}
}

// connect creates a connection after the simulated round trip. If the link has failed in the meantime, it tells the caller to try again.
func (h *Host) connect(to task.NodeID, proto string, reachable func() bool) (_ net.Conn, again bool, _ error) {
	h.net.mu.Lock()
	defer h.net.mu.Unlock()
	if h.net.closed {
		return nil, false, errClosed
	}
	if !reachable() {
		return nil, true, nil
	}
	peer := h.net.hosts[to]
	l := peer.listeners[proto]
	if l == nil {
		return nil, false, syscall.ECONNREFUSED
	}
	peer.disturb(h.id, "a dial")
	near, far := h.net.pair(h, peer)
	select {
	case l.queue <- far:
		return near, false, nil
	default:
		near.abort()
		far.abort()
		return nil, false, syscall.ECONNREFUSED
	}
}

// closeListeners closes the host's listeners and its datagram socket. The caller holds the network's mutex.
func (h *Host) closeListeners() {
	for _, l := range h.listeners {
		l.close()
	}
	if h.packets != nil {
		h.packets.close()
	}
}

type listener struct {
	host  *Host
	proto string
	queue chan *conn
}

func (l *listener) Accept() (net.Conn, error) {
	if c, ok := <-l.queue; ok {
		return c, nil
	}
	return nil, net.ErrClosed
}

func (l *listener) Close() error {
	l.host.net.mu.Lock()
	defer l.host.net.mu.Unlock()
	l.close()
	return nil
}

// close stops the listener and resets the connections that were not accepted yet. The caller holds the network's mutex.
func (l *listener) close() {
	if l.host.listeners[l.proto] != l {
		return
	}
	delete(l.host.listeners, l.proto)
	close(l.queue)
	for c := range l.queue {
		c.reset()
	}
}

func (l *listener) Addr() net.Addr { return addr(l.host.id) }

// addr is a string that implements net.Addr.
type addr string

func (addr) Network() string  { return "memnet" }
func (a addr) String() string { return string(a) }
