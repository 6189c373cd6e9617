package worker

import (
	"context"
	"sync"
	"testing"
	"time"

	"lanjobs/task"
)

// fakeAwake records the arguments of the last call of Want.
type fakeAwake struct {
	mu           sync.Mutex
	runs, finish bool
	told         int
}

func (f *fakeAwake) Want(runs, finish bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.runs, f.finish = runs, finish
	f.told++
}

func (f *fakeAwake) see() (runs, finish bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.runs, f.finish
}

// on gives every stage of a job the same on_sleep setting.
func (g *granter) on(id task.JobID, s task.OnSleep) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for i := range g.specs[id].Stages {
		g.specs[id].Stages[i].OnSleep = s
	}
}

// toldOf returns the length of the sleep that a registration reported, or 0.
func (g *granter) toldOf() task.Millis { g.mu.Lock(); defer g.mu.Unlock(); return g.slept }

// The machine is kept awake from before the first task starts until the last one has ended, also across a restart of the node.
func TestMachineIsKeptAwakeWhileTasksRun(t *testing.T) {
	bubble(t, func(t *testing.T, l *leaseCluster) {
		n := l.node(2, 1, lasting(30*time.Second))
		n.r.onRun = func(a *task.Assignment) {
			if runs, _ := n.awake.see(); !runs {
				t.Errorf("%v starts before the machine is kept awake", a.Fence)
			}
		}
		l.sleep(time.Second)
		if runs, _ := n.awake.see(); runs {
			t.Error("kept awake while nothing runs")
		}
		l.g.job("j1", 2, task.DefaultLease(task.DefaultTTL))
		l.runs(n, 2)
		l.g.setDown(true) // the restarted node cannot fetch the job spec
		n.awake = &fakeAwake{}
		n.restart()
		l.sleep(time.Second)
		if runs, finish := n.awake.see(); !runs || finish {
			t.Errorf("after a restart: runs %v, finish %v", runs, finish)
		}
		l.g.setDown(false)
		l.until(time.Minute, "all done", l.succeeded(2))
		if runs, _ := n.awake.see(); runs {
			t.Error("kept awake after the last end")
		}
		l.g.job("j2", 1, task.DefaultLease(task.DefaultTTL))
		l.g.on("j2", task.OnSleepFinish)
		l.runs(n, 1)
		if runs, finish := n.awake.see(); !runs || !finish {
			t.Errorf("to be finished: runs %v, finish %v", runs, finish)
		}
	})
}

// Sleep stops the attempts with on_sleep release and keeps the others. The leader is told after all reports. The node does not poll until
// Woke.
func TestSleepReleasesOrKeeps(t *testing.T) {
	for _, c := range []struct {
		on      task.OnSleep
		ends    time.Duration // how long the task takes to exit after SIGTERM
		ignores bool
		stops   int
		within  time.Duration
	}{
		{"", time.Second, false, 2, 1200 * time.Millisecond},
		{task.OnSleepRelease, 10 * time.Second, true, 2, 4500 * time.Millisecond},
		{task.OnSleepKeep, 0, false, 0, 100 * time.Millisecond},
		{task.OnSleepFinish, 0, false, 0, 100 * time.Millisecond},
	} {
		bubble(t, func(t *testing.T, l *leaseCluster) {
			l.g.job("j1", 2, task.DefaultLease(task.DefaultTTL))
			l.g.on("j1", c.on)
			n := l.node(2, 1, func(*task.Assignment) work { return work{takes: -1, ends: c.ends, ignores: c.ignores} })
			l.runs(n, 2)
			l.sleep(15 * time.Second)
			began := time.Now()
			if err := n.w.Sleep(context.Background(), 4500*time.Millisecond); err != nil {
				t.Errorf("%+v: %v", c, err)
			}
			if took := time.Since(began); took > c.within {
				t.Errorf("%+v: took %s", c, took)
			}
			stops := n.r.stopped()
			if len(stops) != c.stops {
				t.Fatalf("%+v: stops %+v", c, stops)
			}
			for _, s := range stops {
				if s.reason != task.StopSleep || s.grace > 3400 {
					t.Errorf("%+v: stop %+v", c, s)
				}
			}
			if s := l.g.tally(); s[task.ShardPending] != c.stops {
				t.Errorf("%+v: %v the moment it sleeps", c, s)
			}
			for _, s := range l.g.shards {
				if c.stops > 0 && (len(s.ends) != 1 || s.ends[0] != task.EndDrained) {
					t.Errorf("%+v: ends %v", c, s.ends)
				}
			}
			l.g.mu.Lock()
			said := l.g.asleep
			l.g.mu.Unlock()
			if len(said) != 1 || len(said[0].Holding) != 2-c.stops {
				t.Fatalf("%+v: said %+v", c, said)
			}
			polls := l.g.see(&l.g.polls)
			l.sleep(20 * time.Second)
			if now := l.g.see(&l.g.polls); now != polls {
				t.Errorf("%+v: %d polls before it woke", c, now-polls)
			}
			n.w.Woke()
			l.until(2*time.Second, "it asks again", func() bool { return l.g.see(&l.g.polls) > polls })
			l.runs(n, 2)
		})
	}
}

// A busy machine takes long to pass on each stop order. The last task must not get its kill later for that, or its report misses the sleep.
func TestSlowStopOrdersLeaveTimeForTheReports(t *testing.T) {
	bubble(t, func(t *testing.T, l *leaseCluster) {
		const tasks = 5
		l.g.job("j1", tasks, task.DefaultLease(task.DefaultTTL))
		n := l.node(tasks, 1, func(*task.Assignment) work { return work{takes: -1, ends: time.Minute, ignores: true} })
		l.runs(n, tasks)
		l.sleep(15 * time.Second)
		n.r.slow = 300 * time.Millisecond
		const budget = 4500 * time.Millisecond
		began := time.Now()
		err := n.w.Sleep(context.Background(), budget)
		if took := time.Since(began); err != nil || took > budget {
			t.Errorf("after %s: %v", took, err)
		}
		if states := l.g.tally(); states[task.ShardPending] != tasks {
			t.Errorf("%v the moment it sleeps", states)
		}
	})
}

// On a busy machine, a killed task may be gone only after the leader was told of the sleep. Its shard must not wait for its lease.
func TestLateReportUsesTheRestOfTheBudget(t *testing.T) {
	bubble(t, func(t *testing.T, l *leaseCluster) {
		l.g.job("j1", 1, task.DefaultLease(task.DefaultTTL))
		n := l.node(1, 1, func(*task.Assignment) work { return work{takes: -1, ends: time.Minute, ignores: true} })
		l.runs(n, 1)
		l.sleep(15 * time.Second)
		n.r.late = 800 * time.Millisecond
		const budget = 4500 * time.Millisecond
		began := time.Now()
		err := n.w.Sleep(context.Background(), budget)
		if took := time.Since(began); err != nil || took > budget {
			t.Errorf("after %s: %v", took, err)
		}
		if states := l.g.tally(); states[task.ShardPending] != 1 {
			t.Errorf("%v the moment it sleeps", states)
		}
	})
}

// After a sleep the worker kills tasks with expired leases before it calls the leader. It then registers with the length of the sleep.
func TestWakingKillsTasksWithExpiredLeases(t *testing.T) {
	bubble(t, func(t *testing.T, l *leaseCluster) {
		l.g.job("j1", 1, task.DefaultLease(task.Minute))
		l.g.on("j1", task.OnSleepKeep)
		n := l.node(1, 1, stubborn)
		l.runs(n, 1)
		l.confirmed(1)
		l.sleep(time.Second)
		if err := n.w.Sleep(context.Background(), time.Second); err != nil {
			t.Fatal(err)
		}
		n.pause(asleep)
		l.sleep(10 * time.Minute)
		n.resume()
		n.w.Woke()
		if s := n.r.stopped(); len(s) != 1 || s[0].reason != task.StopFenced || s[0].grace != 0 {
			t.Errorf("stops %+v", s)
		}
		l.until(time.Second, "it has said so", func() bool { d := l.g.toldOf().Duration(); return d > 599*time.Second && d < 601*time.Second })
	})
}
