package voters

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/raft/consensus"
	"lanjobs/task"
	"lanjobs/transport/memnet"
)

// keep runs the membership loop on simulated machines. fail returns the error for a step, or nil to let it succeed.
func keep(t *testing.T, ss []seat, fail func(seatChange) error, f func(s *Manager, steps func() []seatChange)) {
	synctest.Test(t, func(t *testing.T) {
		var mu sync.Mutex // protects steps
		var steps []seatChange
		clock := memnet.NewClock()
		k := newTerm("", clock, slog.New(slog.DiscardHandler))
		k.look = func(context.Context, skipFunc) []seat { return slices.Clone(ss) }
		k.settled = func(context.Context, []seat, time.Duration) {}
		k.name = func(id task.NodeID) string { return string(id) }
		k.part = func(id task.NodeID) (bool, bool) {
			i := slices.IndexFunc(ss, func(s seat) bool { return s.ID == id })
			return ss[i].Member, ss[i].Member && ss[i].Voter
		}
		k.take = func(_ context.Context, c seatChange) error {
			mu.Lock()
			steps = append(steps, c)
			mu.Unlock()
			time.Sleep(10 * time.Millisecond)
			if err := fail(c); err != nil {
				return err
			}
			for i := range ss {
				if ss[i].ID == c.ID {
					ss[i].Member, ss[i].Voter = c.Act != seatRemove, c.Act == seatPromote || c.Act == seatYield
				}
			}
			return nil
		}
		s := &Manager{}
		s.now.Store(k)
		ctx, stop := context.WithCancel(t.Context())
		done := make(chan struct{})
		go func() { defer close(done); k.run(ctx) }()
		time.Sleep(minLeadTime)
		f(s, func() []seatChange {
			synctest.Wait()
			mu.Lock()
			defer mu.Unlock()
			return steps
		})
		stop()
		<-done
		if _, err := s.Remove(t.Context(), "b", false, nil); !errors.Is(err, task.ErrNoLeader) {
			t.Errorf("after the term: %v", err)
		}
	})
}

func works(seatChange) error { return nil }

// Concurrent removals run one after the other. Each machine leaves Raft and the ledger before the next removal begins.
func TestRemovalsDoNotOverlap(t *testing.T) {
	ss := seats(5, away(""))
	keep(t, ss, works, func(s *Manager, _ func() []seatChange) {
		busy, committed := 0, make(chan task.NodeID, 2)
		for _, id := range []task.NodeID{"b", "c"} {
			go func() {
				_, err := s.Remove(context.Background(), id, false, func(context.Context) (fsm.Result, error) {
					busy++
					time.Sleep(time.Second)
					if busy != 1 {
						t.Error("two removals at the same time")
					}
					if i := slices.IndexFunc(ss, func(s seat) bool { return s.ID == id }); ss[i].Member {
						t.Errorf("%s is committed as gone and still has its seat", id)
					}
					busy--
					ss[slices.IndexFunc(ss, func(s seat) bool { return s.ID == id })].Eligible = false
					return fsm.Result{}, nil
				})
				if err != nil {
					t.Error(err)
				}
				committed <- id
			}()
		}
		<-committed
		<-committed
		time.Sleep(time.Minute)
		if got := voting(ss); got != "ade" {
			t.Errorf("%s vote", got)
		}
	})
}

// A removal is completed even if its caller gives up.
func TestARemovalIsFinishedWithoutItsCaller(t *testing.T) {
	keep(t, seats(4, away("")), works, func(s *Manager, _ func() []seatChange) {
		ctx, cancel := context.WithTimeout(context.Background(), 5*time.Millisecond)
		defer cancel()
		committed := false
		_, err := s.Remove(ctx, "b", false, func(context.Context) (fsm.Result, error) { committed = true; return fsm.Result{}, nil })
		synctest.Sleep(time.Second)
		if !errors.Is(err, task.ErrNoLeader) || !committed {
			t.Errorf("%v, committed: %v", err, committed)
		}
	})
}

// After a failed leadership transfer, the leader demotes itself, provided that the other voters have a majority.
func TestALeaderThatCannotHandOverStepsDown(t *testing.T) {
	tried := func(c seatChange) error {
		if c.Act == seatYield {
			return consensus.ErrTransferTried
		}
		return nil
	}
	for silent, want := range map[string]bool{"": true, "c": false} {
		keep(t, seats(3, away(silent)), tried, func(s *Manager, steps func() []seatChange) {
			_, err := s.Remove(context.Background(), "a", false, nil)
			if !errors.Is(err, task.ErrNoLeader) {
				t.Error(err)
			}
			if got := slices.Contains(steps(), seatChange{seatDemote, "a"}); got != want {
				t.Errorf("%q silent: gives its vote away: %v", silent, got)
			}
		})
	}
}

// A machine that is unreachable only while it joins gets its vote without the usual delay.
func TestANewMachineVotesAtOnce(t *testing.T) {
	now := seat{ID: "b"}
	k := newTerm("", memnet.NewClock(), nil)
	k.look = func(context.Context, skipFunc) []seat { return []seat{now} }
	for i, c := range []struct{ member, reached, back bool }{
		{false, false, false}, {false, true, false}, {true, true, false}, {true, false, true}, {true, true, true},
	} {
		now.Member, now.Reached = c.member, c.reached
		if got := k.watch(t.Context(), skipNone)[0].JustReturned; got != c.back {
			t.Errorf("look %d, %+v: back is %v", i+1, c, got)
		}
	}
}

func TestLeaderLooksRarelyOnlyWhileNothingHappens(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		clock, index := memnet.NewClock(), uint64(1)
		k := newTerm("", clock, nil)
		k.lastIndex = func() uint64 { return index }
		for what, happen := range map[string]func(){
			"an entry":      func() { index++ },
			"a missed ping": func() { k.silent["b"] = clock.Awake() },
		} {
			happen()
			if got := k.pause(); got != lookEvery {
				t.Errorf("a pause of %s after %s", got, what)
			}
			time.Sleep(idleLookEvery)
			if got := k.pause(); got != idleLookEvery {
				t.Errorf("a pause of %s long after %s", got, what)
			}
		}
	})
}

func TestBlockedVoterLosesItsVoteAfterAMinute(t *testing.T) {
	ss := seats(4, func(i int, s *seat) { s.Voter, s.Blocked = i < 3, i == 1 })
	keep(t, ss, works, func(_ *Manager, steps func() []seatChange) {
		if time.Sleep(50 * time.Second); len(steps()) > 0 {
			t.Errorf("too early: %v", steps())
		}
		if time.Sleep(20 * time.Second); !slices.Contains(steps(), seatChange{seatDemote, "b"}) {
			t.Errorf("steps: %v", steps())
		}
	})
}
