package discovery

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"

	"lanjobs/task"
	"lanjobs/transport"
)

// StreamSource is the TCP side of gossip: authenticated streams over the cluster port. If it has a Close, Accept must return
// after it.
type StreamSource interface {
	Accept() (net.Conn, error)
	DialAddr(ctx context.Context, addr string) (net.Conn, error)
}

// gossipDialTimeout bounds a dial by gossip: memberlist would wait 10 s for each address of each sleeping machine.
const gossipDialTimeout = 2 * time.Second

// gossipSockets own the datagram socket and the stream source for the life of the node, and hand what arrives to the
// memberlist that runs at the moment: it is replaced with every change of address, the port stays open.
type gossipSockets struct {
	udp     net.PacketConn
	streams StreamSource
	clock   task.Clock
	wg      sync.WaitGroup
	done    chan struct{}
	seals   *gossipSeals
	// question is called with each search query from the local network. It must not keep packet.
	question func(packet []byte, from net.Addr)

	proven func(task.NodeID) // is told who is at the other end of a stream

	mu  sync.Mutex
	now *gossipWire // nil = what arrives is dropped
}

func (s *gossipSockets) start() {
	s.done = make(chan struct{})
	s.wg.Go(s.readPackets)
	s.wg.Go(s.acceptStreams)
}

// stop closes both sockets and waits for their readers.
func (s *gossipSockets) stop() {
	close(s.done)
	_ = s.udp.Close()
	if c, ok := s.streams.(io.Closer); ok {
		_ = c.Close()
	}
	s.wg.Wait()
}

func (s *gossipSockets) use(w *gossipWire) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.now = w
}

func (s *gossipSockets) current() *gossipWire {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.now
}

// pause keeps a failing socket from spinning; false when it is closed for good.
func (s *gossipSockets) pause(err error) bool {
	if errors.Is(err, net.ErrClosed) {
		return false
	}
	select {
	case <-s.clock.After(50 * time.Millisecond):
		return true
	case <-s.done:
		return false
	}
}

// readFailures is how many reads may fail in a row before the next one waits: Windows reports the ICMP answer to each earlier packet as
// an error of a read, and anybody can send those.
const readFailures = 100

func (s *gossipSockets) readPackets() {
	buf := make([]byte, 65536)
	var limit packetLimit
	for failed := 0; ; {
		n, from, err := s.udp.ReadFrom(buf)
		if err != nil {
			if failed++; (failed > readFailures || errors.Is(err, net.ErrClosed)) && !s.pause(err) {
				return
			}
			continue
		}
		failed = 0
		if isQuestion(buf[:n]) {
			s.question(buf[:n], from)
			continue
		}
		w := s.current()
		if w == nil {
			continue
		}
		if packet, ok := s.seals.open(buf[:n]); ok && allowedPacket(packet) && limit.allow(s.clock.Awake()) {
			// memberlist measures round trips with Go's clock, hence not the injected one.
			w.packet(&memberlist.Packet{Buf: packet, From: from, Timestamp: time.Now()})
		}
	}
}

func (s *gossipSockets) acceptStreams() {
	for {
		conn, err := s.streams.Accept()
		if err != nil {
			if !s.pause(err) {
				return
			}
			continue
		}
		s.proven(transport.PeerID(conn))
		if w := s.current(); w == nil || !w.stream(conn) {
			_ = conn.Close()
		}
	}
}

// gossipWire is the transport of one memberlist.
type gossipWire struct {
	sockets   *gossipSockets
	advertise netip.AddrPort
	packets   chan *memberlist.Packet
	conns     chan net.Conn
	ctx       context.Context // ends with Shutdown
	end       context.CancelFunc
}

var _ memberlist.NodeAwareTransport = (*gossipWire)(nil)

func newGossipWire(s *gossipSockets, advertise netip.AddrPort) *gossipWire {
	ctx, end := context.WithCancel(context.Background())
	return &gossipWire{
		sockets: s, advertise: advertise, ctx: ctx, end: end,
		packets: make(chan *memberlist.Packet, 64), conns: make(chan net.Conn),
	}
}

// packet passes a datagram to memberlist, or drops it if the queue is full.
func (w *gossipWire) packet(p *memberlist.Packet) {
	select {
	case w.packets <- p:
	default:
	}
}

// stream passes an accepted stream to memberlist. It returns false after Shutdown.
func (w *gossipWire) stream(conn net.Conn) bool {
	select {
	case w.conns <- w.track(conn):
		return true
	case <-w.ctx.Done():
		return false
	}
}

// FinalAdvertiseAddr returns the address that Gossip chose; memberlist's own search runs `ip route` and fails without a network.
func (w *gossipWire) FinalAdvertiseAddr(string, int) (net.IP, int, error) {
	return w.advertise.Addr().AsSlice(), int(w.advertise.Port()), nil
}

// WriteTo sends a datagram.
func (w *gossipWire) WriteTo(b []byte, addr string) (time.Time, error) {
	to, err := netip.ParseAddrPort(addr)
	if err != nil {
		return time.Time{}, fmt.Errorf("gossip to %q: %w", addr, err)
	}
	_, err = w.sockets.udp.WriteTo(w.sockets.seals.seal(b), net.UDPAddrFromAddrPort(to))
	return time.Now(), err
}

// WriteToAddress implements memberlist.NodeAwareTransport.
func (w *gossipWire) WriteToAddress(b []byte, addr memberlist.Address) (time.Time, error) {
	return w.WriteTo(b, addr.Addr)
}

// PacketCh returns the datagrams.
func (w *gossipWire) PacketCh() <-chan *memberlist.Packet { return w.packets }

// StreamCh returns the accepted streams.
func (w *gossipWire) StreamCh() <-chan net.Conn { return w.conns }

// DialTimeout opens a stream.
func (w *gossipWire) DialTimeout(addr string, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := transport.WithTimeout(w.ctx, w.sockets.clock, min(timeout, gossipDialTimeout))
	defer cancel()
	conn, err := w.sockets.streams.DialAddr(ctx, addr)
	if err != nil {
		return nil, err
	}
	w.sockets.proven(transport.PeerID(conn))
	return w.track(conn), nil
}

// DialAddressTimeout implements memberlist.NodeAwareTransport.
func (w *gossipWire) DialAddressTimeout(addr memberlist.Address, timeout time.Duration) (net.Conn, error) {
	return w.DialTimeout(addr.Addr, timeout)
}

// Shutdown ends this memberlist's use of the sockets, which stay open, and all its streams.
func (w *gossipWire) Shutdown() error {
	w.end()
	return nil
}

// track returns a stream that Shutdown closes, since memberlist leaves its streams to their time-outs.
func (w *gossipWire) track(conn net.Conn) *gossipConn {
	return &gossipConn{Conn: conn, forget: context.AfterFunc(w.ctx, func() { _ = conn.Close() })}
}

// maxGossipStream bounds what one stream of gossip may bring: the state of a few hundred machines.
const maxGossipStream = 1 << 20

var errBadStream = errors.New("not a stream of gossip as lanjobs sends it")

// gossipConn is a stream of gossip.
type gossipConn struct {
	net.Conn
	forget func() bool
	check  streamCheck
}

// Read returns an error for a stream that is too long or has a forbidden kind of message.
func (c *gossipConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if !c.check.allow(b[:n]) {
		return 0, errBadStream
	}
	return n, err
}

// Close implements net.Conn.
func (c *gossipConn) Close() error {
	c.forget()
	return c.Conn.Close()
}
