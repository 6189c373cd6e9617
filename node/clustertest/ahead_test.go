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

// The scripts of very short tasks. In mixed, four shards from firstSlow on are slow, so they fill machines.
const (
	quick, mixed = "quick", "mixed"
	firstSlow    = 300
	slowTask     = 20 * time.Second
)

// runQuickly is the process of such a script.
func (p *process) runQuickly() task.Outcome {
	d := time.Duration(1+p.a.Shard%3) * time.Millisecond
	if p.script == mixed && p.a.Shard/4 == firstSlow/4 {
		d = slowTask
	}
	if !p.pause(d) || p.late() { // like the other processes, it does not finish in the moment between a wake-up and its kill
		return task.Outcome{End: task.EndLeaseLost}
	}
	p.r.m.c.oracle.worksOn(p, int64(p.a.Shard))
	return task.Outcome{End: task.EndExited, RunMillis: task.MillisOf(d)}
}

func quickStage(script string, shards int) task.StageSpec {
	st := stage("a", shards, 30*task.Second)
	st.Run, st.Retry.LeaseLosses = script, max(st.Retry.LeaseLosses, task.DefaultRetry().LeaseLosses)
	return st
}

func (c *cluster) read(f func(*fsm.State)) { c.leader().core.Ledger.Read(f) }

func TestShortShardsShareLogEntries(t *testing.T) {
	tier.Slow(t)
	run(t, 3, func(c *cluster) {
		var before uint64
		c.read(func(s *fsm.State) { before = s.Index })
		c.untilDone(c.submit("j1", quickStage(quick, 3000)), time.Minute)
		c.read(func(s *fsm.State) {
			if n := s.Index - before; n > 3000/3 {
				t.Errorf("3000 shards took %d entries", n)
			}
		})
		enqueued := 0
		for _, m := range c.machines {
			m.runner.mu.Lock()
			enqueued += m.runner.enqueued
			m.runner.mu.Unlock()
		}
		if enqueued < 3000/2 {
			t.Errorf("only %d shards have waited in a slot queue", enqueued)
		}
	})
}

// The shards that were handed out behind slow ones go to another machine, and lose nothing by it.
func TestShardsDoNotWaitBehindSlowOnes(t *testing.T) {
	tier.Slow(t)
	run(t, 3, func(c *cluster) {
		id := c.submit("j1", quickStage(mixed, 1000))
		c.until(slowTask/2, "all short shards have succeeded", func() (done bool) {
			c.read(func(s *fsm.State) { done = s.Jobs.Get(id).Stages[0].Counts[task.ShardSucceeded] == 996 })
			return done
		})
		c.untilDone(id, time.Minute)
		c.read(func(s *fsm.State) {
			var last task.Fence
			for k := range 1000 {
				sh := s.Jobs.Get(id).Shard(0, k)
				if last = max(last, sh.Fence); sh.Tries != 1 || len(sh.History()) > 0 {
					t.Errorf("shard %d has had %d attempts: %v", k, sh.Tries, sh.History())
				}
			}
			if last-s.Jobs.Get(id).Shard(0, 0).Fence < 1000 {
				t.Error("no shard was given back")
			}
		})
	})
}

// The oracle checks "one holder per shard" (docs/internals/laws.md) meanwhile.
func TestStormsLoseNoShortShard(t *testing.T) {
	tier.Slow(t)
	for seed := range int64(tier.Seeds(t, 2)) {
		seed += tier.FirstSeed()
		t.Run(strconv.FormatInt(seed, 10), func(t *testing.T) {
			t.Parallel()
			r := rand.New(rand.NewSource(seed))
			runSeed(t, seed, 3, func(c *cluster) { c.rough, c.rand = true, r }, func(c *cluster) {
				id := c.submit("j1", quickStage(mixed, 3000))
				c.storm(r, 10*time.Second)
				c.untilDone(id, 10*time.Minute)
				c.oracle.mu.Lock()
				defer c.oracle.mu.Unlock()
				c.read(func(s *fsm.State) {
					for k := range 3000 {
						if did := c.oracle.worked[s.Jobs.Get(id).Shard(0, k).Fence]; len(did) != 1 || did[0] != int64(k) {
							t.Fatalf("the attempt that counts for shard %d has worked on %v", k, did)
						}
					}
				})
			})
		})
	}
}
