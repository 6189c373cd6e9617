package clustertest

import (
	"math/rand"
	"strconv"
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

func onceStage(shards int, ttl task.Millis) task.StageSpec {
	st := stage("a", shards, ttl)
	st.OnStop = task.OnStopFail
	st.Retry.Attempts = 1
	return st
}

// startsOf returns how many processes have really started for a shard.
func (o *oracle) startsOf(ref task.ShardRef) int {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.shardStarts[ref]
}

// mustStartOnce waits for the end of a job, and checks that none of its shards has started twice. It returns how many have failed.
func (c *cluster) mustStartOnce(id task.JobID) (failed int) {
	c.t.Helper()
	c.until(10*time.Minute, "the end of the job", func() bool {
		state := c.state(id)
		return state != "" && state.Final()
	})
	c.leader().core.Ledger.Read(func(s *fsm.State) {
		j := s.Jobs.Get(id)
		for k := range j.Stages[0].Len() {
			starts := c.oracle.startsOf(task.ShardRef{Job: id, Shard: k})
			if starts > 1 {
				c.t.Errorf("shard %d has started %d times: %+v", k, starts, j.Shard(0, k).History())
			}
			if j.FailedByStop(0, k) {
				failed++
			} else if state := j.Shard(0, k).State; state != task.ShardSucceeded {
				c.t.Errorf("shard %d is %s: %+v", k, state, j.Shard(0, k).History())
			}
		}
	})
	return failed
}

func TestStormsStartNoTaskTwice(t *testing.T) {
	for seed := range int64(tier.Seeds(t, 4)) {
		seed += tier.FirstSeed()
		t.Run(strconv.FormatInt(seed, 10), func(t *testing.T) {
			t.Parallel()
			r := rand.New(rand.NewSource(seed))
			rough := func(c *cluster) { c.rough, c.rand = true, r }
			runSeed(t, seed, 3, rough, func(c *cluster) {
				ttl := []task.Millis{2, 5, 10, 60}[seed%4] * task.Second
				id := c.submit("j1", onceStage(80, ttl))
				for range 3 {
					drained := c.machines[r.Intn(3)].id
					time.Sleep(time.Duration(r.Intn(3000)) * time.Millisecond)
					c.propose(&fsm.SetNode{Node: drained, Action: fsm.NodeDrain})
					time.Sleep(time.Second)
					c.propose(&fsm.SetNode{Node: drained, Action: fsm.NodeResume})
					c.storm(r, 20*time.Second)
				}
				if c.mustStartOnce(id) == 0 {
					t.Error("no task was stopped, so the test has shown nothing")
				}
			})
		})
	}
}

// A machine gets its assignments, but no message of it arrives. The ledger then gives the shards to others, so it must not have begun them.
func TestATaskWaitsForItsFirstRenewalIfItStartsOnce(t *testing.T) {
	run(t, 3, func(c *cluster) {
		leader := c.leader()
		victim := c.machines[0]
		if victim == leader {
			victim = c.machines[1]
		}
		time.Sleep(time.Second) // all machines now wait for work
		c.net.CutOneWay(victim.id, leader.id)
		id := c.submit("j1", onceStage(3*slots, 10*task.Second))
		c.until(time.Minute, "an assignment on the victim", func() bool { return len(victim.core.Worker().Status().Attempts) > 0 })
		time.Sleep(100 * time.Millisecond)
		victim.crash()
		if failed := c.mustStartOnce(id); failed > 0 {
			t.Errorf("%d shards have failed, although none had begun on the lost machine", failed)
		}
	})
}
