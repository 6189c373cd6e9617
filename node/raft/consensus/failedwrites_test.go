package consensus

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"lanjobs/node/raft/raftstore"
	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
	"lanjobs/transport/raftnet"
)

// These tests aim at transport/raftnet/safelog.go: a write or deletion fails, and the node must neither use wrong entries nor stay behind.

// fault describes how the next writes or the next deletions of a log go wrong.
type fault struct {
	times      int           // so many calls fail
	lasts      time.Duration // all calls fail for so long after the first one
	hangs      time.Duration // the first call takes so long
	takeEffect bool          // a failed call changes the log all the same, as when only its sync fails
}

var faults = map[string]fault{
	"once":             {times: 1},
	"several times":    {times: 5},
	"for minutes":      {lasts: 2 * time.Minute},
	"but takes effect": {times: 1, takeEffect: true},
	"hangs":            {hangs: 30 * time.Second},
}

// faultyCall makes one kind of call go wrong.
type faultyCall struct {
	mu      sync.Mutex
	fault   fault
	firstAt time.Time // of the calls since set
}

func (c *faultyCall) set(f fault) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.fault = f
	c.firstAt = time.Time{}
}

func (c *faultyCall) wasCalled() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return !c.firstAt.IsZero()
}

func (c *faultyCall) do(call func() error) error {
	c.mu.Lock()
	if c.firstAt.IsZero() {
		c.firstAt = time.Now()
	}
	f := c.fault
	fails := f.times > 0 || time.Since(c.firstAt) < f.lasts
	c.fault.times--
	c.fault.hangs = 0
	c.mu.Unlock()
	time.Sleep(f.hangs)
	if !fails {
		return call()
	}
	if f.takeEffect {
		_ = call()
	}
	return syscall.ENOSPC
}

// faultyLog is a log whose writes and deletions can go wrong.
type faultyLog struct {
	raftstore.Backend
	writes, deletions faultyCall
	gotLostEntry      atomic.Bool
}

func (l *faultyLog) StoreLogs(entries []*raft.Log) error {
	for _, e := range entries {
		if strings.HasPrefix(string(e.Data), "lost") {
			l.gotLostEntry.Store(true)
		}
	}
	return l.writes.do(func() error { return l.Backend.StoreLogs(entries) })
}

func (l *faultyLog) DeleteRange(first, last uint64) error {
	return l.deletions.do(func() error { return l.Backend.DeleteRange(first, last) })
}

func (n *testNode) useFaultyLog() *faultyLog {
	log := &faultyLog{Backend: n.store}
	n.store = log
	return log
}

// loseEntries isolates the leader, and gives it entries that it can never commit.
func (n *testNode) loseEntries(count int) {
	n.raftCluster.net.Isolate(n.id)
	for i := range count {
		n.raft.Apply(fmt.Appendf(nil, "lost %d", i), time.Second)
	}
}

// mustReach checks that a machine gets the state of another one, and never applies a lost entry on the way.
func (n *testNode) mustReach(other *testNode) {
	t := n.raftCluster.t
	t.Helper()
	hasLostEntry := func() bool { return strings.Contains(n.fsm.state(), "lost") }
	isLevel := func() bool { return n.fsm.state() == other.fsm.state() }
	until(10*time.Minute, func() bool { return hasLostEntry() || isLevel() })
	if hasLostEntry() || !isLevel() {
		t.Fatalf("%s has %s, and %s has %s", n.id, n.fsm.state(), other.id, other.fsm.state())
	}
}

// A former leader must replace its last entries. Raft deletes them, and then stores the new ones.
func TestFollowerCatchesUpAfterAFailedReplacement(t *testing.T) {
	tier.Medium(t)
	for _, step := range []string{"deletion", "write"} {
		for name, f := range faults {
			t.Run(step+" "+name, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					l := newRaftCluster(t, true, threeVoters...)
					defer l.close()
					l.hasWitnesses = true
					log := l.nodes["a"].useFaultyLog()
					a := l.leadWithVoters(threeVoters...)
					a.mustApply("first")
					a.loseEntries(5)
					next := l.leader("a")
					next.mustApply("kept")

					call := &log.writes
					if step == "deletion" {
						call = &log.deletions
					}
					call.set(f)
					l.net.Heal()
					a.mustReach(next)
					if !call.wasCalled() {
						t.Error("nothing has failed")
					}
					l.leadBy("a").mustApply("last")
					next.mustReach(a)
					if l.reportsSplit() {
						t.Error("a false alarm")
					}
				})
			})
		}
	}
}

// snapshotOverLostEntries returns a cluster in which the former leader a is installing a snapshot, and its deletion of the entries beneath
// goes wrong. The machine lagging is off, and lacks all these entries.
func snapshotOverLostEntries(t *testing.T, lost int, f fault) (l *raftCluster, next *testNode) {
	t.Helper()
	ids := []task.NodeID{"a", "b", "c", "d", "lagging"}
	l = newRaftCluster(t, true, ids...)
	t.Cleanup(l.close)
	l.hasWitnesses = f.hangs == 0 // their comparison would wait for the hanging main loop, and so hold back the entries by chance
	for _, id := range ids[1:] {
		l.net.Delay("a", id, 30*time.Millisecond) // a leader without older entries repeats its snapshot after each failed write
		l.nodes[id].tune = func(c *raft.Config) { c.TrailingLogs = 0 }
	}
	// A request that reaches a gap in the log is replaced by the snapshot. A short one ends before the gap.
	l.nodes["a"].tune = func(c *raft.Config) { c.MaxAppendEntries = 4 }
	log := l.nodes["a"].useFaultyLog()
	l.bootstrap(ids...)
	l.start(ids...)
	a := l.leadBy("a")
	a.mustApply("first")
	l.level(5 * time.Second)

	l.nodes["lagging"].crash()
	a.loseEntries(lost)
	next = l.leader("a")
	for i := range keptEntries {
		next.mustApply(fmt.Sprint("kept ", i))
	}
	if err := next.raft.Snapshot().Error(); err != nil {
		t.Fatal(err)
	}
	time.Sleep(12 * time.Second) // let the request that was sent before the snapshot time out
	log.deletions.set(f)
	l.net.Heal()
	if !until(time.Minute, log.deletions.wasCalled) {
		t.Fatal("the former leader deletes nothing")
	}
	return l, next
}

// keptEntries is how many commands the snapshot of snapshotOverLostEntries has after the first.
const keptEntries = 20

// The former leader stands for election as soon as it has the snapshot, and the machine lagging can reach no other.
func TestNodeNeverLeadsWithEntriesBeneathASnapshot(t *testing.T) {
	tier.Medium(t)
	for _, lost := range []int{keptEntries - 5, keptEntries + 1, keptEntries + 5} {
		for name, f := range faults {
			t.Run(fmt.Sprint(lost, " lost, deletion ", name), func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					l, next := snapshotOverLostEntries(t, lost, f)
					a, lagging := l.nodes["a"], l.nodes["lagging"]
					for _, id := range []task.NodeID{"b", "c", "d"} {
						l.net.Cut("lagging", id)
					}
					logOfLagging := lagging.useFaultyLog()
					lagging.start()
					leads := until(10*time.Minute, func() bool {
						a.trans.(*raftnet.Transport).Stand()
						time.Sleep(5 * time.Second)
						if logOfLagging.gotLostEntry.Load() {
							t.Fatalf("a follower was sent an entry that should be gone, and has applied %s", lagging.fsm.state())
						}
						return a.apply("last", time.Second) == nil
					})
					if !leads {
						t.Fatal("the former leader never leads again")
					}
					lagging.mustReach(a)
					next.mustReach(a)
					if l.reportsSplit() {
						t.Error("a false alarm")
					}
				})
			})
		}
	}
}

func TestNodeStartsWhileItsDeletionsFail(t *testing.T) {
	tier.Medium(t)
	for _, lost := range []int{keptEntries - 5, keptEntries + 5} {
		t.Run(fmt.Sprint(lost, " lost"), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l, next := snapshotOverLostEntries(t, lost, faults["for minutes"])
				a, lagging := l.nodes["a"], l.nodes["lagging"]
				a.crash()
				a.start()
				next.mustApply("later")
				a.mustReach(next)
				l.leadBy("a")
				lagging.start()
				lagging.mustReach(a)
			})
		})
	}
}

// If the entries of a failed write stayed behind those of a later term, a restart would forget that term, and vote for an outdated candidate.
func TestFailedWriteLeavesNoEntriesBehind(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newRaftCluster(t, true, threeVoters...)
		defer l.close()
		log := l.nodes["c"].useFaultyLog()
		l.bootstrap(threeVoters...)
		l.start("c")
		a, b := l.nodes["a"], l.nodes["b"]
		a.connect()
		b.connect()

		log.writes.set(fault{times: 1, takeEffect: true})
		if a.sendEntries(2, 0, &raft.Log{Index: 2, Term: 2}, &raft.Log{Index: 3, Term: 2}) {
			t.Fatal("c has confirmed a failed write")
		}
		if !b.sendEntries(3, 0, &raft.Log{Index: 2, Term: 3}) {
			t.Fatal("c has refused the entry of the next leader")
		}
		l.nodes["c"].crash()
		l.start("c")
		if term, index := newestEntry(l.nodes["c"].raft); term != 3 || index != 2 {
			t.Errorf("the log ends with entry %d of term %d, want entry 2 of term 3", index, term)
		}
	})
}

// Waiting would keep the only machine from answering. It must refuse the command, and work again when the disk has room.
func TestOnlyVoterOutlastsAFullDisk(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := newRaftCluster(t, true, "a")
		defer l.close()
		l.nodes["a"].tune = func(c *raft.Config) { c.TrailingLogs = 0 }
		log := l.nodes["a"].useFaultyLog()
		l.bootstrap("a")
		l.start("a")
		a := l.leader()
		a.mustApply("first")
		log.writes.set(faults["for minutes"])
		log.deletions.set(faults["for minutes"])
		start := time.Now()
		if a.raft.Snapshot().Error() == nil || a.apply("lost", time.Minute) == nil || time.Since(start) > time.Second {
			t.Fatal("the full disk is not reported at once")
		}
		time.Sleep(3 * time.Minute)
		l.leader().mustApply("last")
		a.mustReach(a)
	})
}

// Each round isolates the leader with entries, lets writes and deletions fail, and may take a snapshot or restart a machine.
func TestSeededFailuresOfTheLog(t *testing.T) {
	tier.Medium(t)
	for seed := range uint64(tier.Seeds(t, 20)) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { failAtRandom(t, rand.New(rand.NewPCG(seed, 0))) })
		})
	}
}

func failAtRandom(t *testing.T, random *rand.Rand) {
	l := newRaftCluster(t, true, threeVoters...)
	defer l.close()
	l.hasWitnesses = true
	var logs []*faultyLog
	for i, id := range threeVoters {
		l.net.Delay(id, threeVoters[(i+1)%len(threeVoters)], 5*time.Millisecond)
		l.nodes[id].tune = func(c *raft.Config) { c.TrailingLogs = 4 }
		logs = append(logs, l.nodes[id].useFaultyLog())
	}
	l.leadWithVoters(threeVoters...)
	randomFault := func() fault { return fault{times: random.IntN(3), takeEffect: random.IntN(2) == 0} }
	commit := func(command string, without ...task.NodeID) (leader *testNode) {
		isCommitted := until(2*time.Minute, func() bool {
			leader = l.leads(without...)
			return leader != nil && leader.apply(command, time.Second) == nil
		})
		if !isCommitted {
			t.Fatalf("the cluster does not commit %q", command)
		}
		return leader
	}
	for round := range 8 {
		former := commit(fmt.Sprint("round ", round))
		former.loseEntries(random.IntN(12))
		time.Sleep(time.Second)
		for _, log := range logs {
			log.writes.set(randomFault())
			log.deletions.set(randomFault())
		}
		var next *testNode
		for i := range 1 + random.IntN(10) {
			next = commit(fmt.Sprint("kept ", round, ".", i), former.id)
		}
		if random.IntN(2) == 0 {
			_ = next.raft.Snapshot().Error() // its compaction may fail
			time.Sleep(12 * time.Second)
		}
		l.net.Heal()
		if random.IntN(3) == 0 {
			time.Sleep(time.Duration(random.IntN(3000)) * time.Millisecond)
			former.crash()
			former.start()
		}
		next = commit(fmt.Sprint("healed ", round), former.id)
		for _, id := range threeVoters {
			l.nodes[id].mustReach(next)
		}
	}
	if l.reportsSplit() {
		t.Error("a false alarm")
	}
}
