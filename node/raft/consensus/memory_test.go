package consensus

import (
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"lanjobs/task"
	"lanjobs/transport"
	"lanjobs/transport/identity"
	"lanjobs/transport/memnet"
)

// A node that lost its disk but kept its id votes for anybody, and a committed entry is lost. Workaround: no vote with an empty log.
// (raftstore.Open also finds the loss at the start.)
func TestVoterWithLostLogDoesNotVote(t *testing.T) {
	both(t, func(t *testing.T, guarded bool) {
		l := newRaftCluster(t, guarded, "a", "b", "c")
		defer l.close()
		l.bootstrap("a", "b", "c")
		l.start("a", "b", "c")
		a, b, c := l.leadBy("a"), l.nodes["b"], l.nodes["c"]
		a.mustApply("before")
		l.level(5 * time.Second)
		c.crash()
		a.mustApply("grant") // nodes a and b store the entry, which commits it
		until(5*time.Second, func() bool { return b.raft.LastIndex() == a.raft.LastIndex() })
		a.crash()
		b.crash()
		b.wipe()

		l.start("b", "c")
		led := until(8*time.Second, func() bool { return l.leads() != nil })
		if led == guarded {
			t.Errorf("guarded %v: a leader without the grant: %v", guarded, led)
		}
		l.start("a")
		l.leader().mustApply("after")
		l.level(15 * time.Second)
		for id, n := range l.nodes {
			if n.fsm.has("grant") != guarded || !n.fsm.has("after") {
				t.Errorf("guarded %v: %s has %s", guarded, id, n.fsm.state())
			}
		}
	})
}

// The leader of one cluster adds a node that leads another cluster. Raft treats entries with equal index and term as identical,
// and mixes the two logs. Workaround: each stream begins with the name of the cluster.
func TestLogsOfTwoClustersDoNotMix(t *testing.T) {
	both(t, func(t *testing.T, guarded bool) {
		l := newRaftCluster(t, guarded, "x", "y")
		defer l.close()
		l.nodes["y"].cluster = "cluster-y"
		l.bootstrap("x")
		l.bootstrap("y")
		l.start("x", "y")
		x, y := l.nodes["x"], l.nodes["y"]
		leads := func(n *testNode) bool { _, ok := leadership(n.raft); return ok }
		until(10*time.Second, func() bool { return leads(x) && leads(y) })
		x.mustApply("of x")
		y.mustApply("of y")
		if err := x.raft.AddNonvoter("y", "y", 0, 0).Error(); err != nil {
			t.Fatal(err)
		}
		time.Sleep(10 * time.Second)
		_, boss := y.raft.LeaderWithID()
		taken := boss == "x" && y.raft.AppliedIndex() == x.raft.AppliedIndex() && !y.fsm.has("of x")
		if taken == guarded {
			t.Errorf("guarded %v: y follows %s, applied %d of %d: %s", guarded, boss, y.raft.AppliedIndex(), x.raft.AppliedIndex(), y.fsm.state())
		}
		if guarded && (!leads(y) || !x.heard(identity.ErrWrongCluster) || y.apply("more of y", time.Second) != nil) {
			t.Error("y was disturbed, or x did not hear why it cannot have it")
		}
	})
}

// VerifyLeader is no proof, since it counts answers to earlier requests. Only a committed entry proves who leads.
func TestVerifyLeaderIsNoProof(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newRaftCluster(t, true, "a", "b", "c")
		defer l.close()
		l.nodes["a"].tune = sleeper
		for _, id := range []task.NodeID{"b", "c"} { // the followers must elect a new leader before the delayed responses arrive
			l.nodes[id].tune = func(c *raft.Config) {
				c.HeartbeatTimeout, c.ElectionTimeout, c.LeaderLeaseTimeout = 200*time.Millisecond, 200*time.Millisecond, 150*time.Millisecond
			}
		}
		l.bootstrap("a", "b", "c")
		l.start("a", "b", "c")
		a := l.leadBy("a")
		a.mustApply("before")
		l.level(5 * time.Second)
		if err := a.raft.VerifyLeader().Error(); err != nil { // this also opens the heartbeat streams
			t.Fatal(err)
		}
		a.mustApply("ends the idle period") // during which the transport would hold the next heartbeat back
		time.Sleep(100 * time.Millisecond)

		// Delay responses to node a by 4 s. Let it send one request, and then drop everything that it sends.
		l.net.DelayOneWay("b", "a", 4*time.Second)
		l.net.DelayOneWay("c", "a", 4*time.Second)
		first := a.raft.VerifyLeader()
		time.Sleep(time.Millisecond)
		l.net.CutOneWay("a", "b")
		l.net.CutOneWay("a", "c")
		l.leader("a").mustApply("by the next")
		time.Sleep(300 * time.Millisecond)

		clock := memnet.NewClock()
		second := a.raft.VerifyLeader()
		barrier := a.raft.Barrier(time.Second)
		if err := waitFuture(t.Context(), clock, second, 5*time.Second); err != nil {
			t.Errorf("control: VerifyLeader of a deposed leader: %v", err)
		}
		if a.raft.CurrentTerm() >= l.leader("a").raft.CurrentTerm() {
			t.Error("control: a had heard of the new term")
		}
		if err := waitFuture(t.Context(), clock, barrier, 2*time.Second); err == nil {
			t.Error("a deposed leader committed a barrier")
		}
		_ = waitFuture(t.Context(), clock, first, time.Second)
	})
}

// A node that was removed while it was away asks for votes when it is back (raft#524). Pre-votes keep it from disturbing others, but it
// never learns why nobody answers. Workaround: the handshake tells it.
func TestRemovedWhileAway(t *testing.T) {
	for _, told := range []bool{true, false} {
		t.Run(fmt.Sprint("told ", told), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l := newRaftCluster(t, true, "a", "b", "c", "d")
				defer l.close()
				var removed atomic.Bool
				l.admit = func(id task.NodeID, _ identity.Session) error {
					if told && id == "d" && removed.Load() {
						return transport.ErrRemoved
					}
					return nil
				}
				l.bootstrap("a", "b", "c", "d")
				l.start("a", "b", "c", "d")
				a := l.leadBy("a")
				l.level(5 * time.Second)
				d := l.nodes["d"]
				d.crash()
				if err := a.raft.RemoveServer("d", 0, 0).Error(); err != nil {
					t.Fatal(err)
				}
				removed.Store(true)
				time.Sleep(15 * time.Second) // by now, a has stopped replicating the removal to d
				d.start()
				term := a.raft.CurrentTerm()
				time.Sleep(30 * time.Second)
				if now, leads := leadership(a.raft); !leads || now != term {
					t.Errorf("term %d became %d, a leads: %v", term, now, leads)
				}
				if d.raft.State() == raft.Leader || d.heard(transport.ErrRemoved) != told {
					t.Errorf("d is %s and heard of its removal: %v", d.raft.State(), d.heard(transport.ErrRemoved))
				}
			})
		})
	}
}
