package discovery

import (
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/hashicorp/memberlist"

	"lanjobs/task/system/async"
	"lanjobs/transport"
)

// StreamSource accepts and opens the authenticated TCP streams of gossip.
type StreamSource interface {
	net.Listener
	DialAddr(ctx context.Context, addr string) (net.Conn, error)
}

// gossipDialTimeout is the timeout for opening a gossip stream. By default memberlist would wait 10 s for each address of a sleeping machine.
const gossipDialTimeout = 2 * time.Second

// socketPause is the wait after a socket error. It keeps a failing socket from using a whole CPU.
const socketPause = 50 * time.Millisecond

// readFailures is how many UDP reads may fail in a row before the reader pauses. Windows reports ICMP errors as failed reads, so pausing
// after each failure would let an attacker slow gossip down.
const readFailures = 100

// maxPacketRate limits the packets per second that memberlist gets, because each indirect probe costs it a timer and a goroutine. A node gets
// about a tenth of that while a whole classroom starts.
const maxPacketRate = 1000

// readPackets reads the UDP socket until it is closed. It passes gossip to the current memberlist, and search queries to Run.
func (g *Gossip) readPackets(ctx context.Context) {
	buf := make([]byte, 65536)
	for failed := 0; ; {
		n, from, err := g.UDP.ReadFrom(buf)
		if err != nil {
			failed++
			if errors.Is(err, net.ErrClosed) || failed > readFailures && !async.Sleep(ctx, g.Clock, socketPause) {
				return
			}
			continue
		}
		failed = 0
		if isQuery(buf[:n]) {
			g.search.take(buf[:n], from)
			continue
		}
		g.Receive(buf[:n], from)
	}
}

// Receive decrypts a gossip datagram and passes it to the current memberlist. It does not block.
func (g *Gossip) Receive(data []byte, from net.Addr) {
	s := g.running.Load()
	packet, ok := g.keyring.open(data)
	if s == nil || !ok || !allowedPacket(packet) {
		return
	}
	g.lastDatagram.Store(int64(g.Clock.Awake()))
	if ok, _ := g.packets.Allow(); ok {
		// memberlist measures round trips with the system clock, so the timestamp must come from that clock too.
		trySend(s.packets, &memberlist.Packet{Buf: packet, From: from, Timestamp: time.Now()})
	}
}

// trySend adds a value to a queue, or drops the value if the queue is full.
func trySend[T any](queue chan<- T, v T) {
	select {
	case queue <- v:
	default:
	}
}

// acceptStreams passes incoming gossip streams to the current memberlist until the listener is closed.
func (g *Gossip) acceptStreams(ctx context.Context) {
	for {
		conn, err := g.Streams.Accept()
		if err != nil {
			if errors.Is(err, net.ErrClosed) || !async.Sleep(ctx, g.Clock, socketPause) {
				return
			}
			continue
		}
		s := g.running.Load()
		if s == nil {
			_ = conn.Close()
			continue
		}
		select {
		case s.conns <- s.adopt(conn):
		case <-s.ended.Done():
		}
	}
}

// adopt prepares a stream for memberlist and records that its peer has authenticated. The stream is closed when the gossip session ends,
// because memberlist would leave it open until it times out.
func (s *gossipSession) adopt(conn net.Conn) net.Conn {
	peer := transport.PeerID(conn)
	s.gossip.gate.prove(peer)
	return &checkedStream{Conn: transport.CloseWith(s.ended, conn), onExchange: func() { s.gossip.strangers.remove(peer) }}
}

// FinalAdvertiseAddr tells memberlist which address to announce. memberlist's own detection runs `ip route` and fails without a network.
func (s *gossipSession) FinalAdvertiseAddr(string, int) (net.IP, int, error) {
	return s.advertise.Addr().AsSlice(), int(s.advertise.Port()), nil
}

// WriteTo implements memberlist.Transport.
func (s *gossipSession) WriteTo(b []byte, addr string) (time.Time, error) {
	return s.WriteToAddress(b, memberlist.Address{Addr: addr})
}

// WriteToAddress encrypts and sends a gossip datagram.
func (s *gossipSession) WriteToAddress(b []byte, a memberlist.Address) (time.Time, error) {
	if !s.gossip.maySend(a) {
		return time.Now(), nil // like any datagram that is lost
	}
	sealed := s.gossip.keyring.seal(b)
	if id, ok := s.gossip.detourTo(a); ok && s.gossip.Detours.SendDatagram(id, sealed) {
		return time.Now(), nil
	}
	to, err := s.datagramAddr(a)
	if err != nil {
		return time.Time{}, fmt.Errorf("send a gossip packet to %q: %w", a.Addr, err)
	}
	_, err = s.gossip.UDP.WriteTo(sealed, net.UDPAddrFromAddrPort(to))
	return time.Now(), err
}

// PacketCh returns the channel of received and decrypted gossip packets.
func (s *gossipSession) PacketCh() <-chan *memberlist.Packet { return s.packets }

// StreamCh returns the channel of incoming gossip streams.
func (s *gossipSession) StreamCh() <-chan net.Conn { return s.conns }

// DialTimeout implements memberlist.Transport.
func (s *gossipSession) DialTimeout(addr string, timeout time.Duration) (net.Conn, error) {
	return s.DialAddressTimeout(memberlist.Address{Addr: addr}, timeout)
}

// DialAddressTimeout opens a gossip stream.
func (s *gossipSession) DialAddressTimeout(a memberlist.Address, timeout time.Duration) (net.Conn, error) {
	ctx, cancel := transport.WithTimeout(s.ended, s.gossip.Clock, min(timeout, gossipDialTimeout))
	defer cancel()
	conn, err := s.gossip.dialStream(ctx, a)
	if err != nil {
		return nil, err
	}
	s.noteReached(a, conn)
	return s.adopt(conn), nil
}

// Shutdown closes the streams of this gossip session. The listening sockets stay open for the next session.
func (s *gossipSession) Shutdown() error {
	s.end()
	return nil
}
