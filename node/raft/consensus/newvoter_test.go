package consensus

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"lanjobs/transport/memnet"
)

// The leader dies before c knows that d was promoted. Without our workaround, c would never vote for d, so two live voters of three could not
// elect a leader.
func TestLeaderDiesBeforeVoterLearnsOfPromotion(t *testing.T) {
	for name, stranger := range map[string]bool{"promoted": false, "in place of another": true} {
		for _, guarded := range []bool{true, false} {
			t.Run(fmt.Sprint(name, ", guarded ", guarded), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					l := newRaftCluster(t, guarded, "a", "b", "c", "d")
					defer l.close()
					l.bootstrap("a")
					l.start("a", "b", "c", "d")
					a := l.leadBy("a")
					change := func(f raft.Future) {
						t.Helper()
						if err := waitChange(t.Context(), memnet.NewClock(), a.raft, f, 10*time.Second); err != nil {
							t.Fatal(err)
						}
					}
					voter := func(id raft.ServerID) { change(a.raft.AddVoter(id, raft.ServerAddress(id), 0, 5*time.Second)) }
					voter("c")
					if stranger {
						voter("b")
					} else {
						change(a.raft.AddNonvoter("d", "d", 0, 5*time.Second))
					}
					if !until(5*time.Second, func() bool { return l.nodes["c"].raft.AppliedIndex() == a.raft.LastIndex() }) {
						t.Fatal("c does not follow")
					}
					l.net.Cut("a", "c")
					voter("d")
					if stranger {
						change(a.raft.RemoveServer("b", 0, 5*time.Second))
						l.nodes["b"].crash()
					}
					a.crash()
					elected := until(30*time.Second, func() bool { return l.leads("a") != nil })
					if elected != guarded {
						t.Fatalf("a leader without a: %v, want %v", elected, guarded)
					}
					if !guarded {
						return
					}
					leader := l.leads("a")
					leader.mustApply("after")
					if leader.id != "d" {
						t.Errorf("%s leads, whose log was shorter", leader.id)
					}
				})
			})
		}
	}
}

// b has missed its demotion, and asks the stand-by c for its vote while the only voter is away. Each election of b would raise its term.
// Raft's leader steps down at a higher term without taking it over, so a would never catch up.
func TestOutdatedCandidateDoesNotRaiseItsTerm(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newRaftCluster(t, true, "a", "b", "c")
		defer l.close()
		a := l.leadWithVoters("a", "b", "c")
		l.nodes["b"].crash()
		for _, id := range []raft.ServerID{"b", "c"} {
			if err := a.raft.DemoteVoter(id, 0, 0).Error(); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(time.Second)
		term := a.raft.CurrentTerm()
		a.crash()
		l.start("b")
		time.Sleep(time.Minute)
		if got := l.nodes["b"].raft.CurrentTerm(); got != term {
			t.Errorf("b is in term %d, not %d", got, term)
		}
		a.start()
		l.expectLeader(true, "a")
	})
}
