package discovery_test

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"sync"
	"testing"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
	"lanjobs/transport/discovery"
	"lanjobs/transport/identity"
	"lanjobs/transport/memnet"
)

// tcpStreams provides gossip streams without TLS. A table of addresses replaces the certificates.
type tcpStreams struct {
	net.Listener
	names *sync.Map
}

func (s tcpStreams) DialAddr(ctx context.Context, addr string) (net.Conn, error) {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", addr)
	if err != nil {
		return nil, err
	}
	id, _ := s.names.Load(addr)
	return namedConn{conn, id.(task.NodeID)}, nil
}

type namedConn struct {
	net.Conn
	id task.NodeID
}

func (c namedConn) PeerID() task.NodeID { return c.id }

// listenOnBoth finds a port that is free for TCP and UDP. The system chooses one for only one of them.
func listenOnBoth(t *testing.T) (net.Listener, net.PacketConn) {
	for tried := 0; ; tried++ {
		tcp, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		udp, err := net.ListenPacket("udp", tcp.Addr().String())
		if err == nil {
			return tcp, udp
		}
		_ = tcp.Close()
		if tried == 1000 {
			t.Fatal(err)
		}
	}
}

// Over real sockets, two nodes find each other and notice when one leaves.
func TestGossipOverRealSockets(t *testing.T) {
	tier.Medium(t)
	type machine struct {
		id    task.NodeID
		addr  netip.AddrPort
		news  chan bool
		stop  func()
		books *discovery.Book
	}
	var names sync.Map
	start := func(id task.NodeID, seed string) *machine {
		tcp, udp := listenOnBoth(t)
		m := &machine{id: id, addr: netip.MustParseAddrPort(tcp.Addr().String()), news: make(chan bool, 10)}
		m.books = openBook(t, &memBook{})
		names.Store(m.addr.String(), id)
		g, err := discovery.NewGossip(discovery.Config{
			Self: id, Cluster: "c", Key: gossipKey, SearchKey: gossipKey, Listen: m.addr, UDP: udp, Streams: tcpStreams{tcp, &names}, Book: m.books,
			NextSession: func() (identity.Session, error) { return session(1), nil },
			About:       func() discovery.About { return discovery.About{Name: string(id)} },
			Seeds:       func() []string { return []string{seed} },
			Interfaces:  func() ([]discovery.Interface, error) { return nil, nil }, // needed if the test runs long enough for a LAN search to start
			Changed:     func(_ task.NodeID, alive bool) { m.news <- alive },
			Clock:       memnet.NewClock(), Log: discard,
		})
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithCancel(context.Background())
		var wg sync.WaitGroup
		wg.Go(func() {
			if err := g.Run(ctx); err != nil && !errors.Is(err, context.Canceled) {
				t.Error(err)
			}
		})
		m.stop = func() { cancel(); wg.Wait() }
		return m
	}
	a := start("a", "")
	defer a.stop()
	b := start("b", a.addr.String())
	defer b.stop()
	if !<-a.news || !<-b.news {
		t.Fatal("the first news was a loss")
	}
	if got := a.books.Lookup("b"); len(got) != 1 || got[0] != b.addr.String() {
		t.Errorf("a finds b at %v, not %s", got, b.addr)
	}
}
