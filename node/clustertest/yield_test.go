package clustertest

import (
	"context"
	"slices"
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/policy/yield"
	"lanjobs/task/system/systemtest/tier"
)

// Freeze pauses all tasks of the machine.
func (r *fakeRunner) Freeze(task.ExecutionID) bool { r.pause(true); return true }
func (r *fakeRunner) Thaw(task.ExecutionID)        { r.pause(false) }

func (r *fakeRunner) Others(context.Context) (yield.Sight, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return yield.Sight{Programs: r.programs}, nil
}

// ownerRuns sets the programs that the machine's owner runs.
func (r *fakeRunner) ownerRuns(programs ...string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.programs = programs
}

func (r *fakeRunner) isPaused() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.paused
}

// firstShard returns the leader's record of a job's first shard.
func (c *cluster) firstShard(id task.JobID) (sh fsm.Shard) {
	if l := c.leader(); l != nil {
		l.core.Ledger.Read(func(s *fsm.State) { sh = *s.Jobs.Get(id).Shard(0, 0) })
	}
	return sh
}

func (c *cluster) untilFrozen(id task.JobID, want bool, limit time.Duration) {
	c.t.Helper()
	c.until(limit, "the ledger knows whether the shard is frozen", func() bool {
		sh := c.firstShard(id)
		_, frozen := sh.FrozenSince()
		return sh.Tries > 0 && frozen == want
	})
}

func yielding(on task.OnYield) task.StageSpec {
	s := stage("a", 1, 5*task.Minute)
	s.OnYield, s.OnSleep = on, task.OnSleepKeep
	return s
}

func TestFrozenAttemptOutlivesItsLeaseALeaderAndAShortSleep(t *testing.T) {
	tier.Slow(t)
	run(t, 3, func(c *cluster) {
		c.pace = 10
		id := c.submit("j1", yielding(task.OnYieldFreeze))
		w := c.busyWorker()
		c.propose(&fsm.SetYield{Node: w.id, For: 8 * task.Minute})
		c.untilFrozen(id, true, 2*time.Second)
		other := c.submit("j2", stage("a", 4, task.Minute))
		c.untilDone(other, 5*time.Minute)
		first := c.leader()
		first.crash()
		time.Sleep(time.Minute)
		first.start(false)
		time.Sleep(time.Minute)
		wake := w.fallAsleep()
		time.Sleep(time.Minute)
		wake()
		time.Sleep(2 * time.Minute)
		if n, held := c.ledger(w.id); !n.Yields() || held != 1 || !w.runner.isPaused() {
			t.Fatalf("yields %v, %d leases, paused %v", n.Yields(), held, w.runner.isPaused())
		}
		c.untilDone(id, 5*time.Minute)
		sh := c.firstShard(id)
		if worked := sh.Worked(sh.Ended); sh.Tries != 1 || worked > task.Minute {
			t.Errorf("%d attempts, the last has worked for %d ms", sh.Tries, worked)
		}
		c.leader().core.Ledger.Read(func(s *fsm.State) {
			for k := range 4 {
				if sh := s.Jobs.Get(other).Shard(0, k); sh.Tries != 1 || s.Nodes.At(sh.Node).Info.ID == w.id {
					t.Errorf("shard %d of the other job was given to the machine that yields", k)
				}
			}
		})
		c.checkAll()
	})
}

func TestWorkWithACheckpointMovesWhenItsMachineYields(t *testing.T) {
	tier.Medium(t)
	run(t, 3, func(c *cluster) {
		c.pace = 10
		id := c.submit("j1", yielding(""))
		w := c.busyWorker()
		c.propose(&fsm.SetYield{Node: w.id, Rules: task.YieldRules{Programs: []string{"blender"}}})
		time.Sleep(12 * time.Second)
		w.runner.ownerRuns("bash", "Blender.exe")
		c.untilDone(id, time.Minute)
		sh := c.firstShard(id)
		if h := sh.History(); sh.Tries != 2 || sh.Fails+sh.Losses != 0 || h[0].Node != w.id || h[0].Outcome.End != task.EndDrained {
			t.Errorf("%+v, history %+v", sh, h)
		}
		w.runner.ownerRuns()
		time.Sleep(yield.Linger - time.Second)
		if n, _ := c.ledger(w.id); !n.Yields() {
			t.Error("it works too soon after the program has ended")
		}
		c.until(3*yield.Every, "it works again", func() bool { n, _ := c.ledger(w.id); return !n.Yields() })
	})
}

func TestResumeHoldsUntilARuleBeginsAgain(t *testing.T) {
	tier.Slow(t)
	run(t, 3, func(c *cluster) {
		c.pace = 100
		id := c.submit("j1", yielding(task.OnYieldFreeze))
		w := c.busyWorker()
		w.runner.ownerRuns("blender")
		c.propose(&fsm.SetYield{Node: w.id, Rules: task.YieldRules{Programs: []string{"blender", "obs"}}})
		c.untilFrozen(id, true, 2*time.Second)
		c.propose(&fsm.SetNode{Node: w.id, Action: fsm.NodeResume})
		c.untilFrozen(id, false, 2*time.Second)
		time.Sleep(time.Minute)
		if w.runner.isPaused() {
			t.Fatal("the resume did not hold")
		}
		w.runner.ownerRuns("blender", "obs")
		c.untilFrozen(id, true, 2*yield.Every)
		if n, _ := c.ledger(w.id); !slices.Equal(task.Map(n.Yield.Causes, task.YieldCause.String), []string{"obs runs"}) {
			t.Errorf("causes %v", n.Yield.Causes)
		}
		c.propose(&fsm.SetYield{Node: w.id, Clear: true})
		c.untilFrozen(id, false, 2*time.Second)
		c.untilDone(id, 10*time.Minute)
	})
}
