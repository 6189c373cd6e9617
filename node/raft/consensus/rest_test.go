package consensus

import (
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"lanjobs/task/system/systemtest/tier"
	"lanjobs/transport/raftnet"
)

// untilRest is long enough for an idle cluster to begin a rest.
const untilRest = 15 * time.Second

// resting runs f on three voters that have rested for a while, at several moments between two requests of the leader a.
func resting(t *testing.T, f func(*raftCluster, *wiring)) {
	t.Helper()
	for phase := time.Duration(0); phase < time.Second; phase += 190 * time.Millisecond {
		ledByA(t, threeVoters, time.Millisecond, func(l *raftCluster, w *wiring) {
			time.Sleep(untilRest + phase)
			f(l, w)
		})
	}
}

// keepsLeading fails the test if a does not lead, or the voters do not follow it, at any moment of the next while.
func (l *raftCluster) keepsLeading(watch time.Duration) {
	l.t.Helper()
	lost := until(watch, func() bool {
		for _, n := range l.nodes {
			if _, leader := n.raft.LeaderWithID(); leader != "a" {
				return true
			}
		}
		return false
	})
	if lost {
		l.t.Fatal("a machine has lost the leader")
	}
}

func TestRestingLeaderSendsLittle(t *testing.T) {
	ledByA(t, threeVoters, time.Millisecond, func(l *raftCluster, w *wiring) {
		l.add("d").start()
		if err := l.nodes["a"].raft.AddNonvoter("d", "d", 0, 0).Error(); err != nil {
			l.t.Fatal(err)
		}
		time.Sleep(untilRest)
		before := w.writes.Load()
		l.keepsLeading(time.Minute)
		if sent := w.writes.Load() - before; sent > 2*60+15 {
			l.t.Errorf("%d requests in a minute to two voters and a stand-by", sent)
		}
	})
}

func TestFollowerThatCannotRestIsServedAsAlways(t *testing.T) {
	ledByA(t, threeVoters, time.Millisecond, func(l *raftCluster, _ *wiring) {
		old := l.nodes["b"]
		old.crash()
		old.connect()
		old.trans.(*raftnet.Transport).Mute(func() bool { return true }) // it only follows
		var err error
		old.raft, err = raft.NewRaft(old.config(), old.fsm, old.store, old.store, old.snaps, old.trans)
		if err != nil {
			l.t.Fatal(err)
		}
		time.Sleep(2 * untilRest)
		if silence := old.longestSilence(10 * time.Second); silence > idleSilence {
			l.t.Errorf("it heard nothing for %s", silence)
		}
	})
}

func TestFirstEntryAfterARestDoesNotWait(t *testing.T) {
	resting(t, func(l *raftCluster, _ *wiring) {
		if err := l.nodes["a"].apply("first", 10*time.Millisecond); err != nil {
			l.t.Fatal(err)
		}
		if !until(idleSilence, func() bool { return l.nodes["b"].fsm.has("first") }) {
			l.t.Error("a follower has not learned of the commit")
		}
		if got := l.nodes["b"].raft.ReloadableConfig().HeartbeatTimeout; got != raftHeartbeat {
			l.t.Errorf("its heartbeat timeout is %s", got)
		}
		l.keepsLeading(3 * time.Second)
	})
}

// Without a rest, the leader steps down within 0.5 s, and the voters give up on it within 1.5 s.
func TestRestDelaysAFailoverLittle(t *testing.T) {
	resting(t, func(l *raftCluster, _ *wiring) {
		old := l.nodes["a"].raft
		term, start := old.CurrentTerm(), time.Now()
		l.net.Isolate("a")
		if !until(raftLease+time.Second+20*time.Millisecond, func() bool { return old.State() != raft.Leader }) {
			l.t.Error("the leader has not stepped down")
		}
		next := l.leader("a")
		if took := time.Since(start); took > 1700*time.Millisecond || next.raft.CurrentTerm() != term+1 {
			l.t.Errorf("a new leader after %s and %d elections", took, next.raft.CurrentTerm()-term)
		}
	})
}

func TestResetsAndDelaysDeposeNoRestingLeader(t *testing.T) {
	tier.Medium(t)
	resting(t, func(l *raftCluster, w *wiring) {
		w.reset("a", "b")
		w.reset("a", "c")
		l.keepsLeading(untilRest)
		l.net.Delay("a", "b", 140*time.Millisecond)
		l.net.Delay("a", "c", 140*time.Millisecond)
		l.keepsLeading(5 * time.Second)
	})
}

func TestVoterThatIsCutOffEndsNobodysRest(t *testing.T) {
	resting(t, func(l *raftCluster, _ *wiring) {
		l.net.Cut("a", "b")
		if until(10*time.Second, func() bool { _, leader := l.nodes["c"].raft.LeaderWithID(); return leader != "a" }) {
			l.t.Error("the other voter has lost the leader too")
		}
	})
}

func TestRestingLeaderHandsOverAtOnce(t *testing.T) {
	resting(t, func(l *raftCluster, _ *wiring) {
		start := time.Now()
		next := l.leadBy("b").raft
		if took := time.Since(start); took > 100*time.Millisecond {
			l.t.Errorf("the transfer took %s", took)
		}
		if got := next.ReloadableConfig().HeartbeatTimeout; got != raftHeartbeat {
			l.t.Errorf("the new leader's heartbeat timeout is %s", got)
		}
	})
}
