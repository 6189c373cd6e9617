package discovery_test

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
	"lanjobs/transport/discovery"
	"lanjobs/transport/memnet"
)

// eavesdropper keeps the queries that a machine sends.
type eavesdropper struct {
	net.PacketConn
	mu   sync.Mutex
	sent [][]byte
}

func (e *eavesdropper) WriteTo(b []byte, to net.Addr) (int, error) {
	if strings.Contains(to.String(), ".255:") {
		e.mu.Lock()
		e.sent = append(e.sent, slices.Clone(b))
		e.mu.Unlock()
	}
	return e.PacketConn.WriteTo(b, to)
}

func (e *eavesdropper) count() int {
	e.mu.Lock()
	defer e.mu.Unlock()
	return len(e.sent)
}

// listenIn starts recording the search queries that a machine sends.
func listenIn(g *gossiper) *eavesdropper {
	e := &eavesdropper{PacketConn: g.UDP}
	g.UDP = e
	return e
}

// If all machines get new addresses at once, they must find each other by broadcast. As a control, the test also runs without
// broadcast.
func TestGossipFindsMachinesThatAllMoved(t *testing.T) {
	move := func(t *testing.T, broadcast bool) time.Duration {
		var took time.Duration
		synctest.Test(t, func(t *testing.T) {
			n := memnet.New()
			defer n.Close()
			all := gossipers(t, n, 4, nil)
			defer stopAll(all)
			timeUntil(time.Minute, complete(all))
			for k, g := range all {
				g.setAddr(fmt.Sprintf("10.0.9.%d", k+21))
				if !broadcast {
					g.withoutBroadcast()
				}
			}
			time.Sleep(30 * time.Second) // wait until the old sessions are declared dead
			took = timeUntil(2*time.Minute, complete(all))
		})
		return took
	}
	if d := move(t, true); d > time.Second {
		t.Errorf("found each other 30 s and %s after the move", d)
	}
	if d := move(t, false); d < 2*time.Minute {
		t.Errorf("control: found each other %s after the move without queries", d)
	}
}

func TestCompleteClusterSendsNoQueries(t *testing.T) {
	tier.Slow(t)
	synctest.Test(t, func(t *testing.T) {
		n := memnet.New()
		defer n.Close()
		var taps []*eavesdropper
		all := gossipers(t, n, 3, func(g *gossiper) { taps = append(taps, listenIn(g)) })
		defer stopAll(all)
		timeUntil(time.Minute, complete(all))
		sum := func() (sum int) {
			for _, e := range taps {
				sum += e.count()
			}
			return sum
		}
		before := sum()
		time.Sleep(30 * time.Minute)
		if got := sum() - before; got != 0 {
			t.Errorf("%d queries of a complete cluster", got)
		}
		// While one machine is away for a night, the others search only rarely.
		n.BlackHole("node-3")
		before = taps[0].count()
		time.Sleep(time.Hour)
		if got := taps[0].count() - before; got < 10 || got > 25 {
			t.Errorf("%d queries in an hour with one machine away", got)
		}
		// A machine that finds no peer searches more often, but at most twice a minute.
		before = taps[2].count()
		time.Sleep(time.Hour)
		if got := taps[2].count() - before; got < 90 || got > 160 {
			t.Errorf("%d queries in an hour alone", got)
		}
		n.Restore("node-3")
	})
}

// oneSleeper stands for a cluster in which node-3 has announced its sleep.
type oneSleeper struct {
	discovery.Sleepers
	isSought atomic.Bool
}

func (s *oneSleeper) Asleep(id task.NodeID) bool { return id == "node-3" }
func (s *oneSleeper) Seeks(id task.NodeID) bool  { return id == "node-3" && s.isSought.Load() }

// No other event would start the search, so a sleeper that wakes at a new address behind a firewall would stay lost.
func TestSearchBeginsWhenASleeperMayBeUnableToCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := memnet.New()
		defer n.Close()
		var tap *eavesdropper
		var sleepers oneSleeper
		all := gossipers(t, n, 3, func(g *gossiper) {
			if g.id == "node-1" {
				tap = listenIn(g)
				sleepers.Sleepers = g.Sleepers
				g.Sleepers = &sleepers
			}
		})
		defer stopAll(all)
		timeUntil(time.Minute, complete(all))
		before := tap.count()
		n.BlackHole("node-3")
		defer n.Restore("node-3")
		time.Sleep(5 * time.Minute)
		if got := tap.count() - before; got != 0 {
			t.Errorf("%d queries for a sleeper that will call", got)
		}
		before = tap.count()
		sleepers.isSought.Store(true)
		time.Sleep(10 * time.Second)
		if tap.count() == before {
			t.Error("no query for a sleeper that may be unable to call")
		}
	})
}

// countingStreams counts the connections that gossip dials.
type countingStreams struct {
	hostStreams
	dials *atomic.Int64
}

func (s countingStreams) DialAddr(ctx context.Context, addr string) (net.Conn, error) {
	s.dials.Add(1)
	return s.hostStreams.DialAddr(ctx, addr)
}

// A replayed search query has no effect while its sender is alive, and otherwise causes only occasional connections.
func TestReplayedQueryIsHarmless(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := memnet.New()
		defer n.Close()
		var e *eavesdropper
		var dials atomic.Int64
		var gone atomic.Bool
		all := gossipers(t, n, 2, func(g *gossiper) {
			if g.id == "node-2" {
				e = listenIn(g)
				return
			}
			g.Gone = func(id task.NodeID) bool { return id == "node-2" && gone.Load() }
			g.SetRejoin(24 * time.Hour)
			g.Streams = countingStreams{g.Streams.(hostStreams), &dials}
		})
		defer stopAll(all)
		timeUntil(time.Minute, complete(all))
		n.Cut("node-1", "node-2")
		timeUntil(2*time.Minute, func() bool { return !all[0].Alive("node-2") && e.count() > 0 })
		n.Heal()
		timeUntil(time.Minute, complete(all))

		thief := n.Host("thief")
		thief.Move("10.0.0.66:7420")
		conn := thief.ListenPacket()
		replay := func(times int) int64 {
			before := dials.Load()
			for range times {
				_, _ = conn.WriteTo(e.sent[0], &net.UDPAddr{IP: net.IPv4(10, 0, 0, 1), Port: 7420})
				time.Sleep(10 * time.Millisecond)
			}
			time.Sleep(3 * time.Second)
			return dials.Load() - before
		}
		time.Sleep(15 * time.Second)
		if d := replay(500); d > 1 { // allow one dial for memberlist's periodic state exchange
			t.Errorf("%d calls for the query of a node that is there", d)
		}
		all[1].stop()
		all[1].stop = func() {}
		timeUntil(2*time.Minute, func() bool { return !all[0].Alive("node-2") })
		time.Sleep(5 * time.Second)
		if d := replay(500); d < 1 || d > 4 {
			t.Errorf("%d calls for the same query in 8 s", d)
		}
		gone.Store(true)
		if d := replay(500); d != 0 {
			t.Errorf("%d calls for the query of a node that was removed", d)
		}
		_ = conn.Close()
	})
}

func TestSearchResponsesAreRateLimited(t *testing.T) {
	one := netip.MustParseAddr("10.0.0.9")
	var p discovery.ResponseLimit
	given := 0
	for ms := range 2000 { // a query each millisecond from one machine
		if p.Allow(one, time.Duration(ms)*time.Millisecond) {
			given++
		}
	}
	if given != 10 {
		t.Errorf("one machine got %d answers in 2 s", given)
	}
	var all discovery.ResponseLimit
	given = 0
	for ms := range 10_000 { // each query comes from a different machine
		if all.Allow(netip.AddrFrom4([4]byte{10, 0, byte(ms >> 8), byte(ms)}), time.Duration(ms)*time.Millisecond) {
			given++
		}
	}
	if given < 180 || given > 200 {
		t.Errorf("all together got %d answers in 10 s, want 32 and 16 a second", given)
	}
}
