package clustertest

import (
	"context"
	"encoding/json"
	"sync/atomic"
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/policy/schedule"
	"lanjobs/task/system/systemtest/tier"
	"lanjobs/transport"
)

// schedule stores a job that runs again and again.
func (c *cluster) schedule(name string, s task.Schedule, stages ...task.StageSpec) {
	c.t.Helper()
	data, err := json.Marshal(task.Spec{Name: name, Queue: "default", Priority: 50, Retain: task.Day, Schedule: &s, Stages: stages})
	if err != nil {
		c.t.Fatal(err)
	}
	if r := c.propose(&fsm.SubmitJob{RequestID: task.RequestID("r-" + name), Job: task.JobID(name), Spec: data, Digest: data}); r.Err != nil {
		c.t.Fatal(r.Err)
	}
}

// runs returns the jobs of a schedule, oldest first.
func (c *cluster) runs(name string) (out []*fsm.Job) {
	c.t.Helper()
	c.until(time.Minute, "a leader", func() bool { return c.leader() != nil })
	c.leader().core.Ledger.Read(func(s *fsm.State) {
		s.Jobs.Each(func(j *fsm.Job) bool {
			if j.Schedule == name {
				clone := *j
				out = append(out, &clone)
			}
			return true
		})
	})
	return out
}

// Leaders die around the full minute again and again. Each minute still gets exactly one run, at most late by the time of an election.
func TestLeadersDieAndEveryMinuteHasItsRun(t *testing.T) {
	tier.Slow(t)
	run(t, 3, func(c *cluster) {
		s := schedule.Default()
		s.Cron = "* * * * *"
		s.Overlap = task.OverlapAllow
		start := time.Now()
		c.schedule("minutely", s, stage("a", 1, task.Minute))
		for range 6 {
			next := time.Now().Truncate(time.Minute).Add(58 * time.Second)
			if next.Before(time.Now()) {
				next = next.Add(time.Minute)
			}
			time.Sleep(time.Until(next))
			c.until(time.Minute, "a leader", func() bool { return c.leader() != nil })
			l := c.leader()
			l.crash()
			time.Sleep(17 * time.Second)
			l.start(false)
		}
		time.Sleep(10 * time.Second)
		c.everyMinuteHasItsRun("minutely", start, 10*time.Second)
	})
}

// The clock of each leader is wrong by hours. Scheduled runs start in time anyway.
func TestLeaderWithWrongClockStartsRunsOnTime(t *testing.T) {
	tier.Slow(t)
	run(t, 3, func(c *cluster) {
		s := schedule.Default()
		s.Cron, s.Overlap = "* * * * *", task.OverlapAllow
		start := time.Now()
		c.schedule("minutely", s, stage("a", 1, task.Minute))
		for _, off := range []time.Duration{24 * time.Hour, -2 * time.Hour, time.Hour} {
			time.Sleep(70 * time.Second) // wait until the leader has learned the other machines' clocks
			l := c.leader()
			l.shiftClock(off)
			time.Sleep(100 * time.Second)
			l.crash()
			c.until(time.Minute, "another leader", func() bool { return c.leader() != nil })
			time.Sleep(time.Minute)
			l.shiftClock(-off)
			l.start(false)
		}
		c.everyMinuteHasItsRun("minutely", start, 10*time.Second)
	})
}

// pingFilter lets pings fail while drops is true.
type pingFilter struct {
	transport.Caller
	drops *atomic.Bool
}

func (f pingFilter) Call(ctx context.Context, to task.NodeID, method transport.Method, request, reply any) error {
	if method == transport.MethodPing && f.drops.Load() {
		return context.DeadlineExceeded
	}
	return f.Caller.Call(ctx, to, method, request, reply)
}

// A machine that is elected right after its start may not have heard another clock. Its own may be the wrong one.
func TestNewLeaderStartsNoRunBeforeItKnowsOtherClocks(t *testing.T) {
	run(t, 3, func(c *cluster) {
		s := schedule.Default()
		s.Cron = "* * * * *"
		s.Overlap = task.OverlapAllow
		c.schedule("minutely", s, stage("a", 1, task.Minute))
		before := len(c.runs("minutely"))
		c.diary.note("no machine learns the time of another")
		c.noPings.Store(true)
		for _, m := range c.machines {
			m.crash()
		}
		for _, m := range c.machines {
			m.start(false)
		}
		time.Sleep(2 * time.Minute)
		if started := len(c.runs("minutely")) - before; started > 0 {
			c.t.Errorf("%d runs have started by the leader's clock alone", started)
		}
		c.diary.note("no machine learns the time of another")
		c.noPings.Store(false)
		c.until(15*time.Second, "a run", func() bool { return len(c.runs("minutely")) > before })
	})
}

// A single machine cannot compare its clock. Once the clock is right again, runs that started early do not start again, and all others start.
func TestAWrongClockOfOneMachineAlone(t *testing.T) {
	tier.Slow(t)
	run(t, 1, func(c *cluster) {
		s := schedule.Default()
		s.Cron, s.Overlap = "* * * * *", task.OverlapAllow
		c.schedule("minutely", s, stage("a", 1, task.Minute))
		time.Sleep(3 * time.Minute)
		m := c.machines[0]
		m.crash()
		m.shiftClock(time.Hour) // a dual-boot system has set the clock to local time
		time.Sleep(time.Minute)
		m.start(false)
		time.Sleep(30 * time.Second)
		m.shiftClock(-time.Hour)
		time.Sleep(11 * time.Second)
		right := time.Now()
		time.Sleep(2 * time.Hour)
		have := map[int64]int{}
		for _, j := range c.runs("minutely") {
			have[j.ScheduledFor]++
		}
		for due := right.Truncate(time.Minute).Add(time.Minute); due.Before(time.Now()); due = due.Add(time.Minute) {
			if n := have[due.UnixMilli()]; n != 1 {
				t.Fatalf("%d runs for %s, clock right at %s", n, due.UTC(), right.UTC())
			}
		}
	})
}

// everyMinuteHasItsRun checks that there is one run for each minute since start, at most so late.
func (c *cluster) everyMinuteHasItsRun(name string, start time.Time, atMost time.Duration) {
	c.t.Helper()
	due := start.Truncate(time.Minute).Add(time.Minute)
	for _, j := range c.runs(name) {
		late := time.UnixMilli(j.Submitted).Sub(due)
		if j.ScheduledFor != due.UnixMilli() || late < 0 || late > atMost {
			c.t.Errorf("run %s for %s, %s late; due was %s", j.ID, time.UnixMilli(j.ScheduledFor).UTC(), late, due.UTC())
		}
		due = due.Add(time.Minute)
	}
	if due.Before(time.Now()) {
		c.t.Errorf("no run for %s and later", due.UTC())
	}
}

// Runs last longer than their interval and must not overlap, while leaders die.
func TestLeadersDieAndRunsDoNotOverlap(t *testing.T) {
	tier.Slow(t)
	run(t, 3, func(c *cluster) {
		c.pace = 10 // about 30 s a run
		s := schedule.Default()
		s.Every = 10 * task.Second
		c.schedule("busy", s, stage("a", 1, task.Minute))
		for range 4 {
			time.Sleep(40 * time.Second)
			l := c.leader()
			if l == nil {
				continue
			}
			l.crash()
			time.Sleep(10 * time.Second)
			l.start(false)
		}
		time.Sleep(40 * time.Second)
		runs := c.runs("busy")
		for i := 1; i < len(runs); i++ {
			if before := runs[i-1]; !before.State.Final() || before.Ended > runs[i].Submitted {
				t.Errorf("run %s began before %s had ended", runs[i].ID, before.ID)
			}
		}
		if len(runs) < 3 {
			t.Errorf("%d runs", len(runs))
		}
		c.leader().core.Ledger.Read(func(s *fsm.State) {
			if sc := s.Schedules.Get("busy"); sc.Skipped == 0 {
				t.Error("nothing was skipped")
			}
		})
		c.propose(&fsm.SetSchedule{Name: "busy", Action: fsm.ScheduleRemove, RequestID: "rm"})
	})
}

// An idle cluster writes nothing between two scheduled runs.
func TestAnIdleClusterWithASchedule(t *testing.T) {
	tier.Slow(t)
	run(t, 3, func(c *cluster) {
		s := schedule.Default()
		s.Cron = "0 3 * * *"
		c.schedule("nightly", s, stage("a", 1, task.Minute))
		time.Sleep(2 * time.Minute)
		index := func() (n uint64) {
			c.leader().core.Ledger.Read(func(s *fsm.State) { n = s.Index })
			return n
		}
		before := index()
		if night := time.Now().Truncate(24 * time.Hour).Add(3 * time.Hour); time.Until(night) > 0 && time.Until(night) < 21*time.Minute {
			time.Sleep(22 * time.Minute)
			before = index()
		}
		time.Sleep(20 * time.Minute)
		if n := index() - before; n != 0 {
			t.Errorf("%d entries in 20 idle minutes", n)
		}
	})
}

// The leader of an idle cluster wakes up exactly on time for the next scheduled run.
func TestASleepingLeaderWakesForASchedule(t *testing.T) {
	tier.Medium(t)
	run(t, 1, func(c *cluster) {
		s := schedule.Default()
		s.Cron = "7-59/10 * * * *"
		c.schedule("sometimes", s, stage("a", 1, task.Minute))
		time.Sleep(40 * time.Minute)
		runs := c.runs("sometimes")
		for _, j := range runs {
			if late := j.Submitted - j.ScheduledFor; late < 0 || late > 100 {
				t.Errorf("the run for %s is %d ms late", time.UnixMilli(j.ScheduledFor).UTC(), late)
			}
		}
		if len(runs) < 3 {
			t.Errorf("%d runs", len(runs))
		}
	})
}
