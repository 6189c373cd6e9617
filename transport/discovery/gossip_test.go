package discovery_test

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/task"
	"lanjobs/transport/discovery"
	"lanjobs/transport/identity"
	"lanjobs/transport/memnet"
)

func TestGossipFillsTheAddressBooks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := memnet.New()
		defer n.Close()
		all := gossipers(t, n, 4, nil)
		defer stopAll(all)
		if d := timeUntil(time.Minute, complete(all)); d > 15*time.Second {
			t.Fatalf("everybody knew everybody after %s", d)
		}
		p, ok := all[3].book.Peer("node-2")
		want := discovery.Peer{Name: "node-2", Version: "v1", Level: 3, Voter: true, Session: identity.Session{Counter: 1, Random: 2}, Addrs: []string{"10.0.0.2:7420"}, Seen: p.Seen}
		if !ok || fmt.Sprint(p) != fmt.Sprint(want) {
			t.Errorf("book says %+v, not %+v", p, want)
		}

		time.Sleep(10 * time.Second) // gossip reports no lost peers during its first seconds
		began := time.Now()
		all[1].stop()
		all[1].stop = func() {}
		timeUntil(time.Minute, func() bool { return !all[0].Alive("node-2") && !all[3].Alive("node-2") })
		if d := time.Since(began); d > 700*time.Millisecond {
			t.Errorf("a good-bye was heard after %s", d)
		}
		if got := all[0].book.Lookup("node-2"); len(got) != 1 {
			t.Errorf("the last known address of who left is gone: %v", got)
		}
	})
}

func TestGossipDetectsADeadNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := memnet.New()
		defer n.Close()
		all := gossipers(t, n, 3, nil)
		defer stopAll(all)
		timeUntil(time.Minute, complete(all))
		n.BlackHole("node-3")
		d := timeUntil(2*time.Minute, func() bool { return !all[0].Alive("node-3") && !all[1].Alive("node-3") })
		if d > 30*time.Second {
			t.Errorf("a machine without power was missed after %s", d)
		}
		n.Restore("node-3")
	})
}

// memberlist refuses a known name at a new address for at least 40 s (memberlist#157, cortex#2130). As a control, the test also
// runs with a node that keeps its name when it moves.
func TestGossipFollowsAMove(t *testing.T) {
	move := func(t *testing.T, sticky bool) time.Duration {
		var took time.Duration
		synctest.Test(t, func(t *testing.T) {
			n := memnet.New()
			defer n.Close()
			all := gossipers(t, n, 3, func(g *gossiper) { g.sticky = sticky })
			defer stopAll(all)
			timeUntil(time.Minute, complete(all))

			// The machine crashes and immediately restarts at another address.
			n.BlackHole("node-3")
			all[2].stop()
			n.Restore("node-3")
			again := newGossiper(t, n, 3, "cluster-x", "10.0.0.1:7420")
			again.started.Store(all[2].started.Load())
			again.sticky = sticky
			again.setAddr("10.0.9.3")
			again.start()
			all[2] = again
			know := func() bool {
				return slices.Equal(all[0].book.Lookup("node-3"), []string{"10.0.9.3:7420"}) &&
					slices.Equal(all[1].book.Lookup("node-3"), []string{"10.0.9.3:7420"})
			}
			took = timeUntil(3*time.Minute, know)
		})
		return took
	}
	if d := move(t, false); d > 3*time.Second {
		t.Errorf("the new address was known everywhere after %s", d)
	}
	if d := move(t, true); d < 5*time.Second {
		t.Errorf("control: with the same name the new address was known after %s", d)
	}
}

func TestGossipNoticesAMoveByItself(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := memnet.New()
		defer n.Close()
		all := gossipers(t, n, 3, nil)
		defer stopAll(all)
		timeUntil(time.Minute, complete(all))
		all[1].setAddr("10.0.9.2")
		d := timeUntil(time.Minute, func() bool {
			return slices.Equal(all[0].book.Lookup("node-2"), []string{"10.0.9.2:7420"}) && complete(all)()
		})
		if d > 8*time.Second {
			t.Errorf("known after %s", d)
		}
	})
}

// memberlist never reconnects to a peer that it has declared dead (memberlist#222, metallb#589). The control run has no
// rejoin loop.
func TestGossipHealsAfterALongPartition(t *testing.T) {
	heal := func(t *testing.T, rejoin time.Duration) time.Duration {
		var took time.Duration
		synctest.Test(t, func(t *testing.T) {
			n := memnet.New()
			defer n.Close()
			all := gossipers(t, n, 4, func(g *gossiper) { g.SetRejoin(rejoin); g.withoutBroadcast() })
			defer stopAll(all)
			timeUntil(time.Minute, complete(all))
			for _, a := range []task.NodeID{"node-1", "node-2"} {
				n.Cut(a, "node-3")
				n.Cut(a, "node-4")
			}
			if d := timeUntil(2*time.Minute, func() bool { return !all[0].Alive("node-3") && !all[3].Alive("node-2") }); d > time.Minute {
				t.Fatalf("the partition was noticed after %s", d)
			}
			time.Sleep(2 * time.Minute)
			n.Heal()
			took = timeUntil(2*time.Minute, complete(all))
		})
		return took
	}
	if d := heal(t, 10*time.Second); d > 20*time.Second {
		t.Errorf("merged after %s", d)
	}
	if d := heal(t, 24*time.Hour); d < time.Minute {
		t.Errorf("control: merged without rejoining after %s", d)
	}
}

func TestGossipWaitsForANetwork(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := memnet.New()
		defer n.Close()
		all := gossipers(t, n, 2, func(g *gossiper) {
			if g.id == "node-2" {
				g.setAddr("")
			}
		})
		defer stopAll(all)
		time.Sleep(20 * time.Second)
		if all[1].Session() != (identity.Session{}) {
			t.Error("a session without an address")
		}
		all[1].setAddr("10.0.0.2")
		if d := timeUntil(time.Minute, complete(all)); d > 8*time.Second {
			t.Errorf("joined %s after the network came", d)
		}
	})
}

func TestGossipOfTwoClustersDoesNotMix(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := memnet.New()
		defer n.Close()
		a := newGossiper(t, n, 1, "cluster-x")
		b := newGossiper(t, n, 2, "cluster-y", "10.0.0.1:7420") // another cluster with the same gossip key
		a.start()
		b.start()
		defer stopAll([]*gossiper{a, b})
		time.Sleep(time.Minute)
		if len(a.book.IDs())+len(b.book.IDs()) > 0 {
			t.Errorf("books: %v, %v", a.book.IDs(), b.book.IDs())
		}
	})
}

// udpLess is a machine whose firewall drops all datagrams.
type udpLess struct{ net.PacketConn }

func (udpLess) WriteTo(b []byte, _ net.Addr) (int, error) { return len(b), nil }

// cutUDP drops the datagrams that are sent while cut is set.
type cutUDP struct {
	net.PacketConn
	cut *atomic.Bool
}

func (c cutUDP) WriteTo(b []byte, to net.Addr) (int, error) {
	if c.cut.Load() {
		return len(b), nil
	}
	return c.PacketConn.WriteTo(b, to)
}

func TestRepeatedDropoutsAreNotReportedAsBlocked(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := memnet.New()
		defer n.Close()
		var cut atomic.Bool
		all := gossipers(t, n, 2, func(g *gossiper) { g.UDP = cutUDP{g.UDP, &cut} })
		defer stopAll(all)
		timeUntil(time.Minute, complete(all))
		for dropout := range 10 {
			cut.Store(true)
			time.Sleep(4 * time.Second)
			cut.Store(false)
			if all[0].UDPBlocked() {
				t.Fatalf("after dropout %d, a firewall is suspected; want none, because datagrams pass in between", dropout)
			}
			time.Sleep(9 * time.Second)
		}
	})
}

// Datagrams are lost for some seconds while the gossip key changes. This must not be reported as a firewall.
func TestBriefUDPLossIsNotReportedAsBlocked(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := memnet.New()
		defer n.Close()
		var cut atomic.Bool
		all := gossipers(t, n, 3, func(g *gossiper) { g.UDP = cutUDP{g.UDP, &cut} })
		defer stopAll(all)
		timeUntil(time.Minute, complete(all))
		for _, c := range []struct{ lost, wait time.Duration }{{12 * time.Second, time.Minute}, {time.Minute, 0}} {
			cut.Store(true)
			time.Sleep(c.lost)
			cut.Store(c.wait == 0)
			for range c.wait / time.Second {
				if time.Sleep(time.Second); all[0].UDPBlocked() {
					t.Fatalf("a firewall is suspected after a loss of %s", c.lost)
				}
			}
		}
		if !all[0].UDPBlocked() {
			t.Error("a lasting loss is not noticed")
		}
	})
}

// With UDP blocked, probes fall back to TCP, which needs extra time (serf#216). As a control, the test also runs with a probe
// interval that leaves no time for the fallback.
func TestGossipIsStableWithoutUDP(t *testing.T) {
	flaps := func(t *testing.T, interval time.Duration, suspicion int) int {
		var lost atomic.Int64
		synctest.Test(t, func(t *testing.T) {
			n := memnet.New()
			defer n.Close()
			var earlier []*gossiper
			all := gossipers(t, n, 3, func(g *gossiper) {
				// A join brings the addresses of the members. Without them and without datagrams, two machines that greet the first
				// one in the same instant would learn of each other only from a periodic exchange.
				g.learnAddresses(earlier)
				earlier = append(earlier, g)
				g.UDP = udpLess{g.UDP}
				g.SetProbe(interval, suspicion)
				g.Changed = func(_ task.NodeID, alive bool) {
					if !alive {
						lost.Add(1)
					}
				}
			})
			defer stopAll(all)
			took := timeUntil(time.Minute, complete(all))
			time.Sleep(5 * time.Minute)
			if interval > time.Second && (took > 50*time.Second || !all[0].UDPBlocked()) {
				t.Errorf("complete after %s; UDP blocked, as it says: %v", took, all[0].UDPBlocked())
			}
			began := time.Now()
			if sent, got := all[0].Echo(t.Context(), all[1].id, 20); sent == 0 && interval > time.Second || got > 0 || time.Since(began) > 5*time.Second {
				t.Errorf("%d of %d datagrams answered, known after %s", got, sent, time.Since(began))
			}
			synctest.Wait()
		})
		return int(lost.Load())
	}
	if n := flaps(t, 2*time.Second, 3); n > 0 {
		t.Errorf("%d machines were called gone", n)
	}
	if n := flaps(t, time.Second, 6); n == 0 {
		t.Error("control: without time for the fallback nobody was called gone")
	}
}

func TestGossipFindsAClone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := memnet.New()
		defer n.Close()
		all := gossipers(t, n, 2, nil)
		clone := newGossiper(t, n, 9, "cluster-x", "10.0.0.1:7420") // this host authenticates as node-2
		clone.Self = "node-2"
		clone.start()
		defer stopAll(append(all, clone))
		for _, g := range []*gossiper{all[0], all[1], clone} {
			found := func() bool {
				c := g.Copies("node-2")
				return len(c) == 2 && len(g.Copies("node-1")) == 0 && c[0].Session.Less(c[1].Session) && c[0].Addr == "10.0.0.2:7420" && c[1].Addr == "10.0.0.9:7420"
			}
			if d := timeUntil(2*time.Minute, found); d > time.Minute {
				t.Errorf("%s did not notice the copy of node-2 within %s", g.host.ID(), d)
			}
		}
	})
}

// A machine whose gossip session counter was reset is found again after a delay.
func TestGossipAcceptsAResetSessionCounter(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := memnet.New()
		defer n.Close()
		all := gossipers(t, n, 2, func(g *gossiper) { g.started.Store(100) })
		defer stopAll(all)
		timeUntil(time.Minute, complete(all))
		all[1].stop()
		again := newGossiper(t, n, 2, "cluster-x", "10.0.0.1:7420")
		again.setAddr("10.0.9.2")
		again.start()
		all[1] = again
		found := func() bool { return slices.Equal(all[0].book.Lookup("node-2"), []string{"10.0.9.2:7420"}) }
		if d := timeUntil(2*time.Minute, found); d < 20*time.Second || d > 40*time.Second {
			t.Errorf("found after %s", d)
		}
	})
}

func TestGossipStartFailsWithoutASession(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := memnet.New()
		defer n.Close()
		g := newGossiper(t, n, 1, "cluster-x")
		var full atomic.Bool
		full.Store(true)
		next := g.NextSession
		g.NextSession = func() (identity.Session, error) {
			if full.Load() {
				return identity.Session{}, errors.New("disk full")
			}
			return next()
		}
		g.start()
		defer stopAll([]*gossiper{g})
		time.Sleep(7 * time.Second)
		full.Store(false)
		if d := timeUntil(time.Minute, func() bool { return g.Session() != identity.Session{} }); d > 5*time.Second {
			t.Errorf("started %s after the disk had room", d)
		}
	})
}

// A removed node is deleted from the address book. It cannot return through gossip, although it still has the gossip key.
func TestGossipForgetsRemovedNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := memnet.New()
		defer n.Close()
		var gone atomic.Pointer[task.NodeID]
		all := gossipers(t, n, 3, func(g *gossiper) {
			g.Gone = func(id task.NodeID) bool { p := gone.Load(); return p != nil && *p == id }
		})
		defer stopAll(all)
		timeUntil(time.Minute, complete(all))
		id := task.NodeID("node-3")
		gone.Store(&id)
		time.Sleep(6 * time.Second)
		for _, g := range all[:2] {
			defer g.book.Watch(func(which task.NodeID) {
				if p, ok := g.book.Peer(which); ok && which == id {
					t.Errorf("%s took %+v into its book again", g.id, p)
				}
			})()
		}
		all[2].setAddr("10.0.0.33") // the new address makes the removed node announce itself again
		time.Sleep(30 * time.Second)
		for _, g := range all[:2] {
			if p, ok := g.book.Peer(id); ok {
				t.Errorf("%s has %+v in its book", g.id, p)
			}
		}
	})
}
