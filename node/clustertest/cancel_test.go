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

// Tasks are cancelled while machines crash, sleep and lose their network. The oracle checks that none runs twice at once.
func TestStormsStartNoCancelledTask(t *testing.T) {
	for seed := range int64(tier.Seeds(t, 2)) {
		seed += tier.FirstSeed()
		t.Run(strconv.FormatInt(seed, 10), func(t *testing.T) {
			t.Parallel()
			r := rand.New(rand.NewSource(seed))
			rough := func(c *cluster) { c.rough, c.rand = true, r }
			runSeed(t, seed, 3, rough, func(c *cluster) {
				id := c.submit("j1", stage("a", 80, 5*task.Second))
				attemptsAtCancel := map[int]int32{}
				for range 3 {
					c.cancelOneRunningAndOneWaiting(id, attemptsAtCancel)
					c.storm(r, 10*time.Second)
				}
				c.until(10*time.Minute, "the end of the job", func() bool { return c.state(id) == task.JobFailed })
				c.leader().core.Ledger.Read(func(s *fsm.State) {
					for k := range 80 {
						sh := s.Jobs.Get(id).Shard(0, k)
						attempts, wasNamed := attemptsAtCancel[k]
						staysStopped := wasNamed && sh.WasCancelled() && sh.State == task.ShardFailed && sh.Tries == attempts
						if sh.State != task.ShardSucceeded && !staysStopped {
							t.Errorf("shard %d is %s after %d attempts; named %v after %d", k, sh.State, sh.Tries, wasNamed, attempts)
						}
					}
				})
				c.propose(&fsm.RetryJob{Job: id})
				c.untilDone(id, 10*time.Minute)
			})
		})
	}
}

// cancelOneRunningAndOneWaiting notes how many attempts the two shards have had when the cancel is committed.
func (c *cluster) cancelOneRunningAndOneWaiting(id task.JobID, attempts map[int]int32) {
	var shards []task.Range
	c.until(2*time.Minute, "a running task", func() bool {
		shards = nil
		c.readLedger(func(s *fsm.State) {
			j := s.Jobs.Get(id)
			s.Leases.Each(func(l *fsm.Lease) {
				if len(shards) == 0 || l.Ref.Shard < shards[0].First {
					shards = []task.Range{{First: l.Ref.Shard, Last: l.Ref.Shard}}
				}
			})
			if len(shards) > 0 {
				last := j.Stages[0].Len() - 1 - len(attempts)
				shards = append(shards, task.Range{First: last, Last: last})
			}
		})
		return len(shards) > 0
	})
	c.propose(&fsm.CancelShards{Job: id, Stage: "a", Shards: shards, By: "anna@nas"})
	c.until(2*time.Minute, "the cancel at the leader", func() (isKnown bool) {
		c.readLedger(func(s *fsm.State) {
			isKnown = true
			for _, r := range shards {
				sh := s.Jobs.Get(id).Shard(0, r.First)
				attempts[r.First] = sh.Tries
				isKnown = isKnown && (sh.WasCancelled() || sh.State == task.ShardSucceeded)
			}
		})
		return isKnown
	})
}

// readLedger calls f with the leader's ledger, if there is a leader.
func (c *cluster) readLedger(f func(*fsm.State)) {
	if l := c.leader(); l != nil {
		l.core.Ledger.Read(f)
	}
}

func TestACancelledTaskStopsAtOnceAndAlone(t *testing.T) {
	run(t, 3, func(c *cluster) {
		id := c.submit("j1", stage("a", 3*slots, task.Minute))
		first := task.ShardRef{Job: id}
		c.until(time.Minute, "the first task", func() bool { return c.oracle.startsOf(first) == 1 })
		c.propose(&fsm.CancelShards{Job: id, Stage: "a", Shards: []task.Range{{}}})
		c.until(time.Minute, "the end of the job", func() bool { return c.state(id) == task.JobFailed })
		c.readLedger(func(s *fsm.State) {
			j := s.Jobs.Get(id)
			if history := j.Shard(0, 0).History(); len(history) != 1 || history[0].Outcome.End != task.EndCancelled || j.Dead() != 1 {
				t.Errorf("%d tasks have failed, the first after %+v", j.Dead(), history)
			}
		})
	})
}
