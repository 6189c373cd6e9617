package consensus

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"lanjobs/node/raft/raftstore"
	"lanjobs/transport/memnet"
)

// Every request to a leader without a majority ends within the caller's deadline.
func TestFuturesWithoutAQuorum(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newRaftCluster(t, true, "a", "b", "c")
		defer l.close()
		l.nodes["a"].tune = sleeper // the leader must not step down, or the requests would fail by themselves
		l.bootstrap("a", "b", "c")
		l.start("a", "b", "c")
		a := l.leadBy("a")
		l.level(5 * time.Second)
		l.net.Isolate("a")
		clock := memnet.NewClock()
		for name, ask := range map[string]func() raft.Future{
			"Apply":        func() raft.Future { return a.raft.Apply([]byte("x"), time.Second) },
			"Barrier":      func() raft.Future { return a.raft.Barrier(time.Second) },
			"VerifyLeader": func() raft.Future { return a.raft.VerifyLeader() },
			"AddNonvoter":  func() raft.Future { return a.raft.AddNonvoter("d", "d", 0, time.Second) },
			"Transfer":     func() raft.Future { return a.raft.LeadershipTransferToServer("b", "b") },
		} {
			start := time.Now()
			err := waitFuture(t.Context(), clock, ask(), 2*time.Second)
			if err == nil || time.Since(start) > 3*time.Second {
				t.Errorf("%s: %v after %s", name, err, time.Since(start))
			}
		}
		ctx, cancel := context.WithCancelCause(t.Context())
		cancel(ErrLeadershipLost)
		pending := make(pendingFuture) // Raft itself may refuse at once, while the transfer above goes on
		defer close(pending)
		if err := waitFuture(ctx, clock, pending, time.Minute); !errors.Is(err, ErrLeadershipLost) {
			t.Errorf("with an ended context: %v", err)
		}
	})
}

// pendingFuture ends when it is closed.
type pendingFuture chan struct{}

func (f pendingFuture) Error() error {
	<-f
	return nil
}

// hangingStore never ends a write while it hangs.
type hangingStore struct {
	raftstore.Backend
	hang chan struct{} // writes block until this channel is closed; nil means they never block
}

func (h *hangingStore) StoreLogs(logs []*raft.Log) error {
	if h.hang != nil {
		<-h.hang
	}
	return h.Backend.StoreLogs(logs)
}

// raft#498: a Raft future may never complete, here because the leader's disk hangs (raft#503). For comparison, the test also
// waits without a timeout.
func TestFutureOfAHangingDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newRaftCluster(t, true, "a", "b", "c")
		defer l.close()
		disk := &hangingStore{Backend: l.nodes["a"].store}
		l.nodes["a"].store = disk
		l.bootstrap("a", "b", "c")
		l.start("a", "b", "c")
		a := l.leadBy("a")
		l.level(5 * time.Second)
		disk.hang = make(chan struct{})
		defer close(disk.hang)

		future := &watchedFuture{Future: a.raft.Apply([]byte("x"), time.Second)}
		start := time.Now()
		if err := waitFuture(t.Context(), memnet.NewClock(), future, 2*time.Second); !errors.Is(err, context.DeadlineExceeded) || time.Since(start) != 2*time.Second {
			t.Errorf("%v after %s", err, time.Since(start))
		}
		synctest.Sleep(time.Minute)
		if future.ended.Load() {
			t.Error("control: the future ended by itself")
		}
	})
}

// watchedFuture remembers whether it has returned.
type watchedFuture struct {
	raft.Future
	ended atomic.Bool
}

func (f *watchedFuture) Error() error {
	defer f.ended.Store(true)
	return f.Future.Error()
}

// slowStore is a Raft store with slow writes.
type slowStore struct {
	raftstore.Backend
	sync time.Duration
}

func (s slowStore) StoreLogs(logs []*raft.Log) error {
	time.Sleep(s.sync)
	return s.Backend.StoreLogs(logs)
}

// Heartbeats wait for disk writes here (raft#695), so the leader changes all the time if its lease is shorter than a write. Workaround:
// RaftConfig makes the lease longer on a slow disk.
func TestSlowDiskLengthensLeaderLease(t *testing.T) {
	for _, known := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			const worst = 700 * time.Millisecond
			l := newRaftCluster(t, true, "a", "b", "c")
			defer l.close()
			for _, n := range l.nodes {
				n.store = slowStore{n.store, worst}
				n.tune = func(c *raft.Config) {
					if known {
						*c = *RaftConfig(n.id, 1, worst, silent)
					}
				}
			}
			l.bootstrap("a", "b", "c")
			l.start("a", "b", "c")
			until(20*time.Second, func() bool { return l.leads() != nil })
			time.Sleep(70 * time.Second) // for a minute after a late answer, the leader would bear the next one
			first := highestTerm(l)
			failed := 0
			for range 10 {
				n := l.leads()
				if n == nil || n.apply("x", 10*time.Second) != nil {
					failed++
				}
				time.Sleep(time.Second)
			}
			elections := highestTerm(l) - first
			if known && (elections > 0 || failed > 0) || !known && (elections == 0 || failed == 0) {
				t.Errorf("the disk is known: %v; %d elections, %d of 10 commands failed", known, elections, failed)
			}
		})
	}
}

func highestTerm(l *raftCluster) (term uint64) {
	for _, n := range l.nodes {
		term = max(term, n.raft.CurrentTerm())
	}
	return term
}

// The transport answers heartbeats in the place of followers behind a slow link. VerifyLeader must not take that for a refusal.
func TestVerifyingALeaderOnSlowLinksKeepsIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newRaftCluster(t, true, "a", "b", "c")
		defer l.close()
		l.bootstrap("a", "b", "c")
		l.start("a", "b", "c")
		a := l.leadBy("a")
		l.net.Delay("a", "b", 100*time.Millisecond)
		l.net.Delay("a", "c", 100*time.Millisecond)
		for range 20 {
			a.mustApply("x")
			if err := a.raft.VerifyLeader().Error(); err != nil {
				t.Fatal(err)
			}
		}
	})
}

// A stopped Raft takes about every second of these requests into its queue, and never answers it. synctest fails if a goroutine still waits.
func TestUnansweredFutureLeaksNoGoroutine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newRaftCluster(t, true, "a")
		l.bootstrap("a")
		l.start("a")
		r := l.leader().raft
		l.close()
		unanswered := 0
		for range 60 {
			if err := waitFuture(t.Context(), memnet.NewClock(), r.VerifyLeader(), time.Second); errors.Is(err, context.DeadlineExceeded) {
				unanswered++
			}
		}
		if unanswered == 0 {
			t.Error("Raft has answered every request, so endOnClose may no longer be needed")
		}
	})
}
