package consensus

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/task"
)

// A leader demotes itself and loses the lead before the other voter has that entry. Without our workaround, neither could ever lead: the
// one would not stand, and would refuse the other for its shorter log.
func TestLeaderLosesTheLeadWhileItDemotesItself(t *testing.T) {
	for _, restarts := range []bool{false, true} {
		for _, guarded := range []bool{true, false} {
			t.Run(fmt.Sprint("restarts ", restarts, ", guarded ", guarded), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					l := newRaftCluster(t, guarded, "a", "b")
					defer l.close()
					a := l.leadWithVoters("a", "b")
					l.nodes["b"].crash()
					a.raft.DemoteVoter("a", 0, 0)
					time.Sleep(20 * time.Second)
					if restarts {
						a.crash()
						a.start()
					}
					l.start("b")
					l.expectLeader(guarded, "b")
				})
			})
		}
	}
}

// The leader dies when only the demoted machine knows of its demotion. The two others still need that machine's vote.
func TestLeaderDiesWhileItDemotesAnother(t *testing.T) {
	for _, guarded := range []bool{true, false} {
		t.Run(fmt.Sprint("guarded ", guarded), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l := newRaftCluster(t, guarded, "a", "b", "c", "d")
				defer l.close()
				a := l.leadWithVoters("a", "b", "c", "d")
				l.net.Cut("a", "b")
				l.net.Cut("a", "c")
				a.raft.DemoteVoter("d", 0, 0)
				if !until(time.Second, func() bool { return len(votersIn(l.nodes["d"].raft.GetConfiguration())) == 3 }) {
					t.Fatal("d has not learnt of its demotion")
				}
				a.crash()
				l.expectLeader(guarded, "a", "b", "c")
			})
		})
	}
}

// A machine whose demotion is committed must not stand, even if a voter that has missed it asks for its vote.
func TestDemotedMachineLeavesASettledClusterAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newRaftCluster(t, true, "a", "b", "c", "d")
		defer l.close()
		a := l.leadWithVoters("a", "b", "c", "d")
		l.net.Cut("a", "b")
		if err := a.raft.DemoteVoter("d", 0, 0).Error(); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Second)
		l.net.Cut("a", "d")
		term := a.raft.CurrentTerm()
		time.Sleep(time.Minute)
		for id, n := range l.nodes {
			if got := n.raft.CurrentTerm(); got != term {
				t.Errorf("%s is in term %d, not %d", id, got, term)
			}
		}
	})
}

// leadWithVoters starts a cluster of voters that all have the whole log, and returns its leader, which is the first of them.
func (l *raftCluster) leadWithVoters(ids ...task.NodeID) *testNode {
	l.t.Helper()
	l.bootstrap(ids...)
	l.start(ids...)
	leader := l.leadBy(ids[0])
	leader.mustApply("before")
	time.Sleep(time.Second)
	return leader
}

// expectLeader checks whether one of the voters comes to lead and commits an entry, and that the demotion has then taken effect.
func (l *raftCluster) expectLeader(want bool, voters ...task.NodeID) {
	l.t.Helper()
	voterLeads := func() bool {
		leader := l.leads()
		return leader != nil && slices.Contains(voters, leader.id)
	}
	if elected := until(30*time.Second, voterLeads); elected != want {
		l.t.Fatalf("a voter leads: %v, want %v", elected, want)
	}
	if !want {
		return
	}
	leader := l.leads()
	leader.mustApply("after")
	if got := votersIn(leader.raft.GetConfiguration()); !slices.Equal(got, voters) {
		l.t.Errorf("%v vote, want %v", got, voters)
	}
}
