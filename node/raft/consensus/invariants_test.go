package consensus

import (
	"bytes"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"lanjobs/node/raft/raftstore"
	"lanjobs/task"
	"lanjobs/transport/raftnet"
)

// These tests aim at the invariants that transport/raftnet/DESIGN.md claims for messages that the transport changes or makes up.

func TestMadeUpAnswersCommitNothing(t *testing.T) {
	const slowLink = 100 * time.Millisecond
	ledByA(t, threeVoters, slowLink, func(l *raftCluster, _ *wiring) {
		a := l.nodes["a"]
		a.mustApply("ends the idle period")
		l.net.Isolate("a")
		time.Sleep(2 * raftLease)
		if err := a.raft.VerifyLeader().Error(); err != nil {
			l.t.Fatalf("nobody answers in the place of the followers: %v", err)
		}
		a.mustCommitNothing()
	})
}

func TestRepeatedAnswersCommitNothing(t *testing.T) {
	outlivedItsLease := 0
	resting(t, func(l *raftCluster, _ *wiring) {
		a := l.nodes["a"]
		l.net.Isolate("a")
		time.Sleep(raftLease + 100*time.Millisecond)
		if a.raft.State() == raft.Leader {
			outlivedItsLease++
		}
		a.mustCommitNothing()
	})
	if outlivedItsLease == 0 {
		t.Error("no answer was repeated to the isolated leader")
	}
}

// mustCommitNothing gives an isolated leader a command, and checks that its commit index stays.
func (n *testNode) mustCommitNothing() {
	t := n.raftCluster.t
	t.Helper()
	before := n.raft.CommitIndex()
	if err := n.apply("alone", 2*raftnet.Timeout); err == nil {
		t.Error("an isolated leader has acknowledged a command")
	}
	if after := n.raft.CommitIndex(); after != before {
		t.Errorf("the commit index of an isolated leader has moved from %d to %d", before, after)
	}
}

// A former leader fails once to read its outdated entry. The leader steps back to the entry before it, which alone fills a request.
func TestCutRequestCommitsNoOutdatedEntry(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newRaftCluster(t, true, threeVoters...)
		defer l.close()
		store := &stubbornLog{Backend: l.nodes["a"].store}
		l.nodes["a"].store = store
		a := l.leadWithVoters(threeVoters...)
		a.mustApply(strings.Repeat("x", 1<<20+1))

		l.net.Isolate("a")
		if a.apply("outdated", time.Second) == nil {
			t.Fatal("an isolated leader has acknowledged a command")
		}
		a.crash() // after a restart, the large entry is no longer applied, so Raft gets it again
		next := l.leader("a")
		next.mustApply("last")
		a.start()
		store.refusesOnce.Store(a.raft.LastIndex())
		l.net.Heal()

		caughtUp := until(time.Minute, func() bool { return a.fsm.has("last") })
		if store.refusesOnce.Load() != 0 {
			t.Fatal("no read has failed")
		}
		if a.fsm.has("outdated") {
			t.Error("the former leader has applied an entry that was never committed")
		}
		if !caughtUp || a.fsm.state() != next.fsm.state() {
			t.Error("the former leader does not have the state of the leader")
		}
	})
}

// stubbornLog can refuse the next read of an entry.
type stubbornLog struct {
	raftstore.Backend
	refusesOnce atomic.Uint64 // the index of that entry
}

func (s *stubbornLog) GetLog(index uint64, into *raft.Log) error {
	if s.refusesOnce.CompareAndSwap(index, 0) {
		return errors.New("input/output error")
	}
	return s.Backend.GetLog(index, into)
}

// followerOfStandIns starts c as the only running voter of three. The test sends the requests of a, b and the unknown d by hand.
// In term 2, a has given c the entries 2 and 3, and has committed only the first.
func followerOfStandIns(t *testing.T, guarded bool) (l *raftCluster, c *testNode, applied *raft.Log) {
	t.Helper()
	l = newRaftCluster(t, guarded, "a", "b", "c", "d")
	t.Cleanup(l.close)
	l.bootstrap("a", "b", "c")
	l.start("c")
	for _, id := range []task.NodeID{"a", "b", "d"} {
		l.nodes[id].connect()
	}
	applied = &raft.Log{Index: 2, Term: 2, Data: []byte("applied")}
	outdated := &raft.Log{Index: 3, Term: 2, Data: []byte("outdated")}
	if !l.nodes["a"].sendEntries(2, applied.Index, applied, outdated) {
		t.Fatal("c has refused the first entries")
	}
	return l, l.nodes["c"], applied
}

// sendEntries sends c the entries that follow the first one of the cluster, and reports whether c accepts them.
func (n *testNode) sendEntries(term, commitIndex uint64, entries ...*raft.Log) bool {
	n.raftCluster.t.Helper()
	req := &raft.AppendEntriesRequest{
		RPCHeader: header(n.id), Term: term, PrevLogEntry: 1, PrevLogTerm: 1, Entries: entries, LeaderCommitIndex: commitIndex,
	}
	var resp raft.AppendEntriesResponse
	if err := n.trans.AppendEntries("c", "c", req, &resp); err != nil {
		n.raftCluster.t.Fatal(err)
	}
	synctest.Wait()
	return resp.Success
}

// The leader of term 3 has committed an entry 3 of its own, but its requests end before that entry.
func TestRequestCommitsNothingBeyondItsEnd(t *testing.T) {
	for name, hasEntry := range map[string]bool{"with an applied entry": true, "empty": false} {
		t.Run(name, func(t *testing.T) {
			both(t, func(t *testing.T, guarded bool) {
				l, c, applied := followerOfStandIns(t, guarded)
				var entries []*raft.Log
				if hasEntry {
					entries = append(entries, applied)
				}
				if !l.nodes["b"].sendEntries(3, 3, entries...) {
					t.Error("c has refused a request that matches its log")
				}
				if c.fsm.has("outdated") == guarded {
					t.Errorf("guarded %v: c has applied %s", guarded, c.fsm.state())
				}
			})
		})
	}
}

// The transport takes the applied entry out of the request, which must not lower the limit of its commit.
func TestRequestCommitsUpToItsEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, c, applied := followerOfStandIns(t, true)
		last := &raft.Log{Index: 3, Term: 3, Data: []byte("last")}
		if !l.nodes["b"].sendEntries(3, last.Index, applied, last) || !c.fsm.has("last") {
			t.Errorf("c has applied only %s", c.fsm.state())
		}
	})
}

func TestAppliedEntriesAreNotConfirmedToAnEarlierTerm(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, _, applied := followerOfStandIns(t, true)
		if !l.nodes["b"].sendEntries(3, applied.Index, applied) {
			t.Error("c has not confirmed what it has applied")
		}
		if l.nodes["a"].sendEntries(2, applied.Index, applied) {
			t.Error("c has confirmed an entry to a replaced leader")
		}
	})
}

func TestOnlyASnapshotWithNothingNewIsConfirmedUnread(t *testing.T) {
	for name, tc := range map[string]struct {
		term, index              uint64
		isConfirmed, isInstalled bool
	}{
		"applied":              {term: 3, index: 2, isConfirmed: true},
		"stored, not applied":  {term: 3, index: 3, isConfirmed: true, isInstalled: true},
		"from an earlier term": {term: 1, index: 1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l, c, _ := followerOfStandIns(t, true)
				state := []byte(`["from the snapshot"]`)
				req := &raft.InstallSnapshotRequest{
					RPCHeader: header("b"), SnapshotVersion: raft.SnapshotVersionMax, Term: tc.term,
					LastLogIndex: tc.index, LastLogTerm: min(tc.term, tc.index), Size: int64(len(state)),
					Configuration: raft.EncodeConfiguration(c.raft.GetConfiguration().Configuration()), ConfigurationIndex: 1,
				}
				var resp raft.InstallSnapshotResponse
				if err := l.nodes["b"].trans.InstallSnapshot("c", "c", req, &resp, bytes.NewReader(state)); err != nil {
					t.Fatal(err)
				}
				isInstalled := c.fsm.restored() > 0
				if resp.Success != tc.isConfirmed || isInstalled != tc.isInstalled {
					t.Errorf("confirmed %v and installed %v, want %v and %v", resp.Success, isInstalled, tc.isConfirmed, tc.isInstalled)
				}
			})
		})
	}
}

func TestUnknownCandidateNeedsTheWholeLogAndAnUnusedVote(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, c, _ := followerOfStandIns(t, true)
		if !until(5*time.Second, func() bool { return c.raft.State() == raft.Candidate }) {
			t.Fatal("c still knows a leader")
		}
		getsVote := func(from task.NodeID, term, lastIndex uint64) bool {
			req := &raft.RequestVoteRequest{RPCHeader: header(from), Term: term, LastLogIndex: lastIndex, LastLogTerm: 2}
			var resp raft.RequestVoteResponse
			if err := l.nodes[from].trans.RequestVote("c", "c", req, &resp); err != nil {
				t.Fatal(err)
			}
			return resp.Granted
		}
		if getsVote("d", 7, 2) {
			t.Error("a vote for an unknown candidate with a shorter log")
		}
		if !getsVote("d", 8, 3) || getsVote("b", 8, 3) {
			t.Error("not exactly one vote in a term in which the unknown candidate asks first")
		}
		if !getsVote("b", 9, 3) || getsVote("d", 9, 3) {
			t.Error("not exactly one vote in a term in which the unknown candidate asks last")
		}
	})
}
