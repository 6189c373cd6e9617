package consensus

import (
	"context"
	"fmt"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
	"lanjobs/transport"
	"lanjobs/transport/raftnet"
)

// wiring opens the streams of a cluster, so that a test can reset them or reject new ones as a firewall does.
type wiring struct {
	mu       sync.Mutex
	streams  map[[2]task.NodeID][]net.Conn
	rejected map[[2]task.NodeID]error
	writes   atomic.Int64 // by the machines that have opened the streams
}

type countedStream struct {
	net.Conn
	writes *atomic.Int64
}

func (c countedStream) Write(b []byte) (int, error) {
	c.writes.Add(1)
	return c.Conn.Write(b)
}

func (w *wiring) reset(from, to task.NodeID) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, conn := range w.streams[[2]task.NodeID{from, to}] {
		_ = conn.Close()
	}
}

func (w *wiring) reject(from, to task.NodeID) { w.fail(from, to, syscall.ECONNREFUSED) }

func (w *wiring) fail(from, to task.NodeID, err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.rejected[[2]task.NodeID{from, to}] = err
}

// ledByA runs f on a cluster of voters that a leads, with the given latency between all of them.
func ledByA(t *testing.T, ids []task.NodeID, latency time.Duration, f func(*raftCluster, *wiring)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		l := newRaftCluster(t, true, ids...)
		defer l.close()
		w := &wiring{streams: map[[2]task.NodeID][]net.Conn{}, rejected: map[[2]task.NodeID]error{}}
		l.dialer = func(ctx context.Context, from, to task.NodeID) (net.Conn, error) {
			conn, err := l.nodes[from].host.Dial(ctx, to, "raft")
			if err != nil {
				return nil, err
			}
			w.mu.Lock()
			defer w.mu.Unlock()
			way := [2]task.NodeID{from, to}
			if err := w.rejected[way]; err != nil {
				_ = conn.Close()
				return nil, err
			}
			w.streams[way] = append(w.streams[way], conn)
			return countedStream{conn, &w.writes}, nil
		}
		for _, a := range ids {
			for _, b := range ids {
				l.net.Delay(a, b, latency)
			}
		}
		l.bootstrap(ids...)
		l.start(ids...)
		l.leadBy("a")
		time.Sleep(time.Second)
		l.nodes["a"].mustApply("before")
		time.Sleep(3 * time.Second)
		f(l, w)
	})
}

var threeVoters, fiveVoters = []task.NodeID{"a", "b", "c"}, []task.NodeID{"a", "b", "c", "d", "e"}

// killLeader ends the leader's process, and returns its successor. That one must be elected in the next term, and within the limit.
func (l *raftCluster) killLeader(limit time.Duration) *testNode {
	l.t.Helper()
	old := l.leader()
	term, start := old.raft.CurrentTerm(), time.Now()
	var dying sync.WaitGroup
	defer dying.Wait()
	dying.Go(old.crash)
	var next *testNode
	until(10*time.Second, func() bool {
		for id, n := range l.nodes {
			if id != old.id && n.raft != nil {
				if _, leads := leadership(n.raft); leads {
					next = n
				}
			}
		}
		return next != nil
	})
	if took := time.Since(start); next == nil || took > limit {
		l.t.Fatalf("no new leader within %s; waited %s", limit, took)
	}
	if got := next.raft.CurrentTerm(); got != term+1 {
		l.t.Errorf("the term rose from %d to %d, want one election", term, got)
	}
	return next
}

func TestKilledLeaderIsReplacedAtOnce(t *testing.T) {
	tier.Slow(t)
	for _, ids := range [][]task.NodeID{threeVoters, fiveVoters} {
		for _, latency := range []time.Duration{0, time.Millisecond, 15 * time.Millisecond} {
			t.Run(fmt.Sprint(len(ids), " voters ", latency), func(t *testing.T) {
				ledByA(t, ids, latency, func(l *raftCluster, _ *wiring) {
					for range 4 { // later rounds find connections to a process that has ended
						old := l.leader()
						next := l.killLeader(60*time.Millisecond + 20*latency)
						next.mustApply("after")
						if !next.fsm.has("before") {
							l.t.Error("the new leader lacks a confirmed entry")
						}
						old.start()
						time.Sleep(15 * time.Second)
					}
				})
			})
		}
	}
}

func TestVoterWithTheNewestLogSucceedsAKilledLeader(t *testing.T) {
	ledByA(t, threeVoters, time.Millisecond, func(l *raftCluster, w *wiring) {
		w.reject("a", "b") // b has the first turn, but misses an entry
		w.reset("a", "b")
		l.nodes["a"].mustApply("only on a and c")
		if next := l.killLeader(100 * time.Millisecond); next.id != "c" {
			l.t.Errorf("%s leads, want c", next.id)
		}
	})
}

func TestRefusedCandidateMakesWay(t *testing.T) {
	ledByA(t, threeVoters, time.Millisecond, func(l *raftCluster, w *wiring) {
		w.fail("b", "c", &transport.Refusal{By: "c", To: "b", Reason: transport.ErrCopied})
		w.reset("b", "c")
		if next := l.killLeader(100 * time.Millisecond); next.id != "c" {
			l.t.Errorf("%s leads, want c", next.id)
		}
	})
}

func TestTwoLeadersKilledInARowAreReplacedAtOnce(t *testing.T) {
	ledByA(t, fiveVoters, time.Millisecond, func(l *raftCluster, _ *wiring) {
		l.killLeader(100 * time.Millisecond).mustApply("between")
		time.Sleep(20 * time.Millisecond)
		l.killLeader(100 * time.Millisecond).mustApply("after")
	})
}

func TestBrokenConnectionsDeposeNoHealthyLeader(t *testing.T) {
	tier.Slow(t)
	type fault func(l *raftCluster, w *wiring, follower task.NodeID)
	reset := func(_ *raftCluster, w *wiring, id task.NodeID) { w.reset("a", id) }
	rejectIn := func(_ *raftCluster, w *wiring, id task.NodeID) { w.reject(id, "a") }
	rejectOut := func(_ *raftCluster, w *wiring, id task.NodeID) { w.reject("a", id) }
	cutIn := func(l *raftCluster, _ *wiring, id task.NodeID) { l.net.CutOneWay(id, "a") }
	cutOut := func(l *raftCluster, _ *wiring, id task.NodeID) { l.net.CutOneWay("a", id) }
	for name, c := range map[string]struct{ minority, all []fault }{
		"all streams are reset":                         {all: []fault{reset}},
		"the leader's firewall rejects everybody":       {all: []fault{rejectIn}},
		"the leader's firewall rejects a minority":      {minority: []fault{rejectIn, reset}},
		"a firewall rejects both ways":                  {minority: []fault{rejectIn, rejectOut, reset}},
		"a minority is rejected while all are reset":    {minority: []fault{rejectIn, rejectOut}, all: []fault{reset}},
		"nothing reaches the leader from a minority":    {minority: []fault{reset, cutIn}},
		"nothing reaches a minority from the leader":    {minority: []fault{reset, cutOut}},
		"a minority is reset and everybody is rejected": {minority: []fault{rejectOut, reset}, all: []fault{rejectIn}},
	} {
		for _, ids := range [][]task.NodeID{threeVoters, fiveVoters} {
			t.Run(fmt.Sprint(name, " of ", len(ids)), func(t *testing.T) {
				ledByA(t, ids, time.Millisecond, func(l *raftCluster, w *wiring) {
					leader := l.nodes["a"]
					term := leader.raft.CurrentTerm()
					for i, id := range ids[1:] {
						faults := c.all
						if i < len(ids)/2 {
							faults = slices.Concat(c.minority, c.all)
						}
						for _, f := range faults {
							f(l, w, id)
						}
					}
					time.Sleep(10 * time.Second)
					for id, n := range l.nodes {
						if got := n.raft.CurrentTerm(); got != term {
							l.t.Errorf("the term of %s rose from %d to %d", id, term, got)
						}
					}
					leader.mustApply("after")
				})
			})
		}
	}
}

// idleSilence is the longest time for which a follower may hear nothing from an idle leader.
const idleSilence = 2*raftnet.CommitTimeout + 20*time.Millisecond

// longestSilence watches a follower for some time, and returns the longest pause between two messages from its leader.
func (n *testNode) longestSilence(watch time.Duration) (silence time.Duration) {
	until(watch, func() bool {
		silence = max(silence, time.Since(n.raft.LastContact()))
		return false
	})
	return silence
}

func TestIdleLeaderSendsLittleAndStaysInContact(t *testing.T) {
	ledByA(t, threeVoters, time.Millisecond, func(l *raftCluster, w *wiring) {
		before := w.writes.Load()
		silence := l.nodes["b"].longestSilence(5 * time.Second) // until shortly before a rest
		if each := (w.writes.Load() - before) / 5 / 2; each > 10 {
			l.t.Errorf("%d requests a second to each follower", each)
		}
		if silence > idleSilence {
			l.t.Errorf("a follower heard nothing for %s", silence)
		}
	})
}

func TestIdleLeaderNoticesALostMajorityWithinItsLease(t *testing.T) {
	ledByA(t, threeVoters, time.Millisecond, func(l *raftCluster, _ *wiring) {
		l.net.Isolate("a")
		if !until(raftLease+20*time.Millisecond, func() bool { _, leads := leadership(l.nodes["a"].raft); return !leads }) {
			l.t.Error("the leader has not stepped down")
		}
		l.leader("a").mustApply("after")
	})
}

func TestRepeatedResetsDeposeNoIdleLeader(t *testing.T) {
	tier.Slow(t)
	ledByA(t, threeVoters, time.Millisecond, func(l *raftCluster, w *wiring) {
		term := l.nodes["a"].raft.CurrentTerm()
		for i := range 40 {
			l.nodes["a"].mustApply("no rest")
			time.Sleep(2 * time.Second)
			w.reset("a", "b")
			w.reset("a", "c")
			if silence := l.nodes["b"].longestSilence(3 * time.Second); silence > idleSilence {
				l.t.Fatalf("after reset %d a follower heard nothing for %s", i+1, silence)
			}
			if now, leads := leadership(l.nodes["a"].raft); !leads || now != term {
				l.t.Fatalf("reset %d has deposed the leader", i+1)
			}
		}
	})
}
