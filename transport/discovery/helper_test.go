package discovery_test

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/transport"
	"lanjobs/transport/discovery"
	"lanjobs/transport/identity"
	"lanjobs/transport/memnet"
)

// memBook is a BookStore in memory that counts what it is asked to save.
type memBook struct {
	mu    sync.Mutex
	peers map[task.NodeID]discovery.Peer
	saves int
	err   error
}

func (m *memBook) Load(int) (map[task.NodeID]discovery.Peer, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return maps.Clone(m.peers), m.err
}

func (m *memBook) Save(id task.NodeID, p discovery.Peer) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.peers == nil {
		m.peers = map[task.NodeID]discovery.Peer{}
	}
	m.peers[id] = p
	m.saves++
	return m.err
}

func (m *memBook) Delete(id task.NodeID) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.peers, id)
	return m.err
}

// hostStreams is the TCP side of gossip on a memnet host.
type hostStreams struct {
	net.Listener
	host *memnet.Host
}

func (s hostStreams) DialAddr(ctx context.Context, addr string) (net.Conn, error) {
	conn, err := s.host.DialAddr(ctx, addr, "gossip")
	if err != nil {
		return nil, err
	}
	return provenConn{conn}, nil
}

// clones are the hosts that have the key of another node.
var clones = map[task.NodeID]task.NodeID{"node-9": "node-2"}

// provenConn is a stream whose peer counts as authenticated.
type provenConn struct{ net.Conn }

func (c provenConn) PeerID() task.NodeID {
	host := transport.PeerID(c.Conn)
	return cmp.Or(clones[host], host)
}

var discard = slog.New(slog.DiscardHandler)

// gossiper is one machine of a gossip test.
type gossiper struct {
	*discovery.Gossip
	id      task.NodeID
	host    *memnet.Host
	book    *discovery.Book
	clock   *memnet.Clock
	table   atomic.Pointer[[]discovery.Interface] // what the machine's interfaces are now
	started atomic.Uint64                         // the number of gossip sessions started
	sticky  bool                                  // for the control run: reuse the same session after an address change
	stop    func()
}

// setAddr gives the machine another IP address.
func (g *gossiper) setAddr(ip string) {
	var table []discovery.Interface
	addr := ""
	if ip != "" {
		table = []discovery.Interface{{Name: "eth0", Up: true, Addrs: []netip.Prefix{netip.MustParsePrefix(ip + "/24")}}}
		addr = ip + ":7420"
	}
	g.table.Store(&table)
	g.host.Move(addr)
}

// learnAddresses stores the addresses of some members, as a join does.
func (g *gossiper) learnAddresses(members []*gossiper) {
	for _, m := range members {
		g.book.Update(m.id, discovery.Peer{Addrs: []string{m.host.Addr()}})
	}
}

// withoutBroadcast puts the machine in a network of one address, so that its search queries reach nobody.
func (g *gossiper) withoutBroadcast() {
	table := *g.table.Load()
	ip := table[0].Addrs[0].Addr()
	g.table.Store(&[]discovery.Interface{{Name: "eth0", Up: true, Addrs: []netip.Prefix{netip.PrefixFrom(ip, ip.BitLen())}}})
}

var gossipKey = []byte("0123456789abcdef0123456789abcdef")

// newGossiper creates a machine at 10.0.0.<k> without starting it.
func newGossiper(t *testing.T, n *memnet.Network, k int, cluster string, seeds ...string) *gossiper {
	t.Helper()
	id := task.NodeID(fmt.Sprintf("node-%d", k))
	clock := memnet.NewClock().Seed(0, id)
	book, err := discovery.OpenBook(&memBook{}, clock, discard)
	if err != nil {
		t.Fatal(err)
	}
	g := &gossiper{id: id, host: n.Host(id), book: book, clock: clock}
	g.setAddr(fmt.Sprintf("10.0.0.%d", k))
	g.Gossip, err = discovery.NewGossip(discovery.Config{
		Self: id, Cluster: cluster, Key: gossipKey, SearchKey: gossipKey,
		NextSession: func() (identity.Session, error) {
			if g.sticky {
				return identity.Session{Counter: 1}, nil
			}
			return identity.Session{Counter: g.started.Add(1), Random: uint32(k)}, nil
		},
		About:      func() discovery.About { return discovery.About{Name: string(id), Version: "v1", Level: 3, Voter: true} },
		Listen:     netip.MustParseAddrPort("0.0.0.0:7420"),
		UDP:        g.host.ListenPacket(),
		Streams:    hostStreams{g.host.Listen("gossip"), g.host},
		Book:       book,
		Seeds:      func() []string { return seeds },
		Interfaces: func() ([]discovery.Interface, error) { return *g.table.Load(), nil },
		Clock:      clock, Log: discard,
	})
	if err != nil {
		t.Fatal(err)
	}
	return g
}

func (g *gossiper) start() {
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		_ = g.Run(ctx)
	}()
	g.stop = func() {
		cancel()
		<-done
	}
}

// gossipers starts machines 1 … k, which find each other through the first one's address.
func gossipers(t *testing.T, n *memnet.Network, k int, prepare func(*gossiper)) []*gossiper {
	t.Helper()
	var all []*gossiper
	for i := 1; i <= k; i++ {
		g := newGossiper(t, n, i, "cluster-x", "10.0.0.1:7420")
		if prepare != nil {
			prepare(g)
		}
		g.start()
		all = append(all, g)
	}
	return all
}

func stopAll(all []*gossiper) {
	var wg sync.WaitGroup
	for _, g := range all {
		wg.Go(g.stop)
	}
	wg.Wait()
	time.Sleep(30 * time.Second) // let memberlist's pending probes time out
}

// timeUntil advances virtual time until ok returns true or the limit is reached, and returns the elapsed time.
func timeUntil(limit time.Duration, ok func() bool) time.Duration {
	start := time.Now()
	for time.Since(start) < limit && !ok() {
		time.Sleep(100 * time.Millisecond)
	}
	return time.Since(start)
}

// complete returns a check that every machine sees all others in gossip.
func complete(all []*gossiper) func() bool {
	return func() bool {
		for _, a := range all {
			for _, b := range all {
				if a != b && !a.Alive(b.id) {
					return false
				}
			}
		}
		return true
	}
}
