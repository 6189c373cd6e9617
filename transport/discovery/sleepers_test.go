package discovery_test

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
	"lanjobs/transport"
	"lanjobs/transport/discovery"
	"lanjobs/transport/memnet"
	"lanjobs/transport/sleepers"
)

// sleeper is a gossiper with the gate of package sleepers. It counts what it sends to the address in watched, and its broadcasts.
type sleeper struct {
	*gossiper
	sleepers.Messenger
	watched *atomic.Pointer[string]
	sent    *atomic.Int64
}

func (s *sleeper) count(addr string) {
	if watched := s.watched.Load(); watched != nil && (addr == *watched || addr == "10.0.0.255:7420") {
		s.sent.Add(1)
	}
}

type countedPackets struct {
	net.PacketConn
	by *sleeper
}

func (p countedPackets) WriteTo(b []byte, to net.Addr) (int, error) {
	p.by.count(to.String())
	return p.PacketConn.WriteTo(b, to)
}

// gatedStreams passes the streams of gossip through the gate, as transport.Dialer and transport.Mux do.
type gatedStreams struct {
	discovery.StreamSource
	by *sleeper
}

func (s gatedStreams) DialAddr(ctx context.Context, addr string) (net.Conn, error) {
	if err := s.by.Table.Await(ctx, ""); err != nil {
		return nil, err
	}
	s.by.count(addr)
	return s.StreamSource.DialAddr(ctx, addr)
}

func (s gatedStreams) Accept() (net.Conn, error) {
	for {
		conn, err := s.StreamSource.Accept()
		if err != nil || s.by.Table.Admit(transport.PeerID(conn), transport.ALPNGossip, netip.AddrPort{}) == nil {
			return conn, err
		}
		_ = conn.Close()
	}
}

// caller returns a transport.Caller that reaches a member only if the address book has its address.
func (s *sleeper) caller(n *memnet.Network) callerFunc {
	return func(ctx context.Context, to task.NodeID, method transport.Method, request, reply any) error {
		addrs := s.book.Lookup(to)
		if len(addrs) == 0 || addrs[0] != n.Host(to).Addr() {
			return task.ErrNoLeader
		}
		s.count(addrs[0])
		return n.Caller(s.id).Call(ctx, to, method, request, reply)
	}
}

type callerFunc func(ctx context.Context, to task.NodeID, method transport.Method, request, reply any) error

func (f callerFunc) Call(ctx context.Context, to task.NodeID, method transport.Method, request, reply any) error {
	return f(ctx, to, method, request, reply)
}

func (s *sleeper) install(n *memnet.Network) {
	s.Table = sleepers.NewTable(sleepers.Config{Self: s.id, Clock: s.clock, Log: discard, Members: s.book.IDs, Disconnect: func(task.NodeID) {}, Reopened: s.Wake,
		Found: func(task.NodeID) { s.Wake() }, CallBack: func(context.Context, task.NodeID, []netip.AddrPort) error { return nil }})
	s.Addresses = func() []netip.AddrPort { return task.Map(s.Addrs(), netip.MustParseAddrPort) }
	s.Messenger.Informed = s.book.IDs
	s.Caller = s.caller(n)
	s.HasLeader = func() bool { return true }
	s.Sleepy = func(task.NodeID) bool { return false }
	s.HangUp = func() {}
	s.Contacts = s.book.IDs
	s.Answering = func() (alive []task.NodeID) {
		for _, id := range s.book.IDs() {
			if s.Alive(id) {
				alive = append(alive, id)
			}
		}
		return alive
	}
	s.Sleepers, s.UDP, s.Streams = s.Table, countedPackets{s.UDP, s}, gatedStreams{s.Streams, s}
	n.Serve(s.id, transport.HandlerFunc(func(ctx context.Context, from task.NodeID, _ transport.Method, body []byte) (any, error) {
		_ = s.Table.Admit(from, transport.ALPNRPC, netip.MustParseAddrPort(s.host.Addr()))
		return transport.Answer(ctx, s.Table, from, body, (*sleepers.Table).Answer)
	}))
}

// The sleeper is the machine through which the others have joined. It sleeps for an hour, and every address changes meanwhile.
func TestGossipLeavesASleeperAloneUntilItCalls(t *testing.T) {
	tier.Medium(t)
	synctest.Test(t, func(t *testing.T) {
		n := memnet.New()
		defer n.Close()
		ctx, stop := context.WithCancel(t.Context())
		var running sync.WaitGroup
		var all []*sleeper
		var watched atomic.Pointer[string]
		var sent atomic.Int64
		members := gossipers(t, n, 3, func(g *gossiper) {
			s := &sleeper{gossiper: g, watched: &watched, sent: &sent}
			s.install(n)
			all = append(all, s)
			running.Go(func() { _ = s.Messenger.Run(ctx) })
		})
		defer stopAll(members)
		defer running.Wait()
		defer stop()
		time.Sleep(time.Minute)

		first := all[0]
		first.Sleep(ctx)
		synctest.Wait() // no time passes, but an answer to its last ping may have passed the gate before the announcement
		watched.Store(new(first.host.Addr()))
		time.Sleep(14 * time.Minute) // until the last resort
		if n := sent.Load(); n > 0 || all[1].Alive(first.id) {
			t.Errorf("%d packets for the sleeper; it counts as alive: %v", n, all[1].Alive(first.id))
		}
		for i, s := range all {
			s.setAddr(fmt.Sprintf("10.0.1.%d", 10+i))
		}
		time.Sleep(40 * time.Minute)
		first.Woke()
		if took := timeUntil(time.Minute, complete(members)); took > time.Second {
			t.Errorf("the members have found each other after %s", took)
		}
	})
}
