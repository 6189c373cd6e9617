package consensus

import (
	"context"
	"net"
	"net/netip"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/task"
	"lanjobs/transport"
)

const sleeperID task.NodeID = "s"

// sleepGate implements transport.Gate for a cluster in which one member sleeps.
type sleepGate struct {
	woken   chan struct{}
	waiting atomic.Int32 // the replication loops that wait for the sleeper
}

func (g *sleepGate) Admit(task.NodeID, string, netip.AddrPort) error { return nil }

func (g *sleepGate) Await(ctx context.Context, to task.NodeID) error {
	g.waiting.Add(1)
	defer g.waiting.Add(-1)
	return g.pass(ctx, to)
}

func (g *sleepGate) pass(ctx context.Context, to task.NodeID) error {
	if to != sleeperID {
		return nil
	}
	select {
	case <-g.woken:
		return nil
	case <-ctx.Done():
	case <-time.After(transport.DialTimeout):
	}
	return transport.ErrAsleep
}

// mustHaveLoops lets the outdated replication loops end, and then counts those that wait for the sleeper.
func (g *sleepGate) mustHaveLoops(t *testing.T, want int32) {
	t.Helper()
	synctest.Sleep(5 * transport.DialTimeout) // Raft may send again before it sees that it should stop
	if got := g.waiting.Load(); got != want {
		t.Errorf("%d replication loops wait for the sleeper, want %d", got, want)
	}
}

// withSleeper runs f on three voters that a leads, and a stand-by that sleeps.
func withSleeper(t *testing.T, f func(*testing.T, *raftCluster, *sleepGate)) {
	synctest.Test(t, func(t *testing.T) {
		l := newRaftCluster(t, true, "a", "b", "c", sleeperID)
		defer l.close()
		gate := &sleepGate{woken: make(chan struct{})}
		l.gate = gate
		l.dialer = func(ctx context.Context, from, to task.NodeID) (net.Conn, error) {
			if err := gate.pass(ctx, to); err != nil {
				return nil, err
			}
			return l.nodes[from].host.Dial(ctx, to, "raft")
		}
		l.bootstrap("a", "b", "c")
		l.start("a", "b", "c", sleeperID)
		if err := l.leadBy("a").raft.AddNonvoter("s", "s", 0, 0).Error(); err != nil {
			t.Fatal(err)
		}
		f(t, l, gate)
	})
}

func TestReplicationToASleeperEndsWithItsTerm(t *testing.T) {
	withSleeper(t, func(t *testing.T, l *raftCluster, gate *sleepGate) {
		for range 6 {
			l.leadBy("b").mustApply("by b")
			l.leadBy("a").mustApply("by a")
		}
		gate.mustHaveLoops(t, 1)
		l.net.BlackHole("b")
		l.net.BlackHole("c") // a steps down, and no new term begins
		gate.mustHaveLoops(t, 0)
	})
}

func TestReplicationToASleeperEndsWithItsRemoval(t *testing.T) {
	withSleeper(t, func(t *testing.T, l *raftCluster, gate *sleepGate) {
		gate.mustHaveLoops(t, 1)
		if err := l.nodes["a"].raft.RemoveServer("s", 0, 0).Error(); err != nil {
			t.Fatal(err)
		}
		gate.mustHaveLoops(t, 0)
	})
}

func TestWokenFollowerGetsTheLogAtOnce(t *testing.T) {
	for night := time.Minute; night < 72*time.Second; night += 2500 * time.Millisecond {
		withSleeper(t, func(t *testing.T, l *raftCluster, gate *sleepGate) {
			l.leadBy("b").mustApply("in the night")
			time.Sleep(night)
			close(gate.woken)
			if !until(time.Second, func() bool { return l.nodes[sleeperID].fsm.has("in the night") }) {
				t.Errorf("a second after a sleep of %s, the follower lacks an entry", night)
			}
		})
	}
}
