package worker

import (
	"context"
	"strings"
	"testing"
	"time"

	"lanjobs/task"
)

// A stopping node gives newly assigned shards back at once instead of letting their leases expire.
func TestShutdownDeclinesAssignmentsInFlight(t *testing.T) {
	bubble(t, func(t *testing.T, l *leaseCluster) {
		n := l.node(2, 1, endless)
		n.set(func(w *faultyLink) { w.minDelay = 200 * time.Millisecond })
		l.sleep(10 * time.Second)
		l.g.job("j1", 2, task.DefaultLease(task.DefaultTTL))
		l.sleep(100 * time.Millisecond) // the shards are granted, and the response is in flight
		if s := l.g.tally(); s[task.ShardAssigned] != 2 {
			t.Fatalf("shards %v", s)
		}
		if err := n.w.Shutdown(context.Background(), 0); err != nil {
			t.Fatal(err)
		}
		l.until(3*time.Second, "given back", func() bool { return l.g.tally()[task.ShardPending] == 2 })
		if n.r.began() != 0 || len(l.g.expired) != 0 {
			t.Errorf("%d starts, expired %v", n.r.began(), l.g.expired)
		}
	})
}

// A shutdown releases every lease as soon as its process is gone.
func TestShutdownReleasesAtOnce(t *testing.T) {
	bubble(t, func(t *testing.T, l *leaseCluster) {
		l.g.job("j1", 3, task.DefaultLease(task.DefaultTTL))
		plan := func(a *task.Assignment) work { return work{takes: -1, ends: 2 * time.Second, ignores: a.Shard == 0} }
		n := l.node(3, 1, plan)
		l.runs(n, 3)
		began := time.Now()
		if err := n.w.Shutdown(context.Background(), 10*task.Second); err != nil {
			t.Fatal(err)
		}
		if took := time.Since(began); took < 10*time.Second || took > 11*time.Second {
			t.Errorf("took %v: the grace of the one that ignores SIGTERM", took)
		}
		for _, s := range l.g.shards {
			if s.state != task.ShardPending || len(s.ends) != 1 || s.ends[0] != task.EndShutdown {
				t.Errorf("shard %d: %v, ends %v", s.ref.Shard, s.state, s.ends)
			}
		}
		l.sleep(time.Minute)
		if n.r.began() != 3 {
			t.Error("takes work after a shutdown")
		}
	})
}

// A node accepts work again after it has failed to leave its cluster.
func TestReopenAcceptsWorkAgain(t *testing.T) {
	bubble(t, func(t *testing.T, l *leaseCluster) {
		l.g.job("j1", 2, task.DefaultLease(task.DefaultTTL))
		n := l.node(2, 1, endless)
		l.runs(n, 2)
		if err := n.w.Shutdown(context.Background(), 0); err != nil {
			t.Fatal(err)
		}
		l.sleep(time.Minute)
		if n.r.began() != 2 {
			t.Fatal("takes work after a shutdown")
		}
		n.w.Reopen()
		l.until(time.Second, "both run again", func() bool { return n.r.began() == 4 })
	})
}

// Without a leader, a shutdown times out. The unsent reports are kept for the next start.
func TestShutdownWithoutLeader(t *testing.T) {
	bubble(t, func(t *testing.T, l *leaseCluster) {
		l.g.job("j1", 1, task.DefaultLease(task.DefaultTTL))
		n := l.node(1, 1, endless)
		l.runs(n, 1)
		l.g.setDown(true)
		began := time.Now()
		err := n.w.Shutdown(context.Background(), task.Second)
		if err == nil || !strings.Contains(err.Error(), "1 reports not acknowledged") {
			t.Errorf("Shutdown: %v", err)
		}
		if took := time.Since(began); took > 7*time.Second {
			t.Errorf("took %v", took)
		}
		_ = n.kill()
		l.g.setDown(false)
		n.r.newAgent()
		n.start()
		l.until(10*time.Second, "released, and runs again", func() bool { return n.r.began() == 2 })
		if e := l.g.shards[0].ends; len(e) != 1 || e[0] != task.EndShutdown {
			t.Errorf("ends %v", e)
		}
	})
}

// leave stops the node cleanly, as a service manager does, and leaves its tasks running.
func (n *node) leave(t *testing.T, follows bool) {
	t.Helper()
	keep := KeepNone
	if follows {
		keep = KeepUnlessHandling
	}
	n.leaveKeeping(t, keep)
}

func (n *node) leaveKeeping(t *testing.T, keep Keep) {
	t.Helper()
	if err := n.w.Leave(context.Background(), 10*task.Second, keep); err != nil {
		t.Error(err)
	}
	if err := n.kill(); err != nil {
		t.Error(err)
	}
}

// back restarts the node.
func (n *node) back() {
	n.r.newAgent()
	n.start()
}

// broadcast makes a job's stage run on all machines in turn.
func (g *granter) broadcast(id task.JobID) {
	g.mu.Lock()
	defer g.mu.Unlock()
	st := &g.specs[id].Stages[0]
	st.Broadcast, st.Parallelism = true, 1
}

func (l *leaseCluster) state(shard int) task.ShardState {
	l.g.mu.Lock()
	defer l.g.mu.Unlock()
	return l.g.shards[shard].state
}

// A clean restart of the node does not interrupt its tasks, even if a task caused the restart.
func TestCleanRestartInterruptsNoTask(t *testing.T) {
	for name, rolling := range map[string]bool{"anywhere": false, "broadcast": true} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, l *leaseCluster) {
				l.g.job("j1", 1, task.DefaultLease(task.DefaultTTL))
				if rolling {
					l.g.broadcast("j1")
				}
				n := l.node(1, 1, lasting(3*time.Minute))
				n.r.guard = true
				l.runs(n, 1)
				l.confirmed(1)
				for range 3 {
					began := time.Now()
					n.leave(t, true)
					if took := time.Since(began); took > 2*time.Second {
						t.Errorf("the agent took %s to end", took)
					}
					other := l.node(1, 1, endless) // this idle node would take the shard if it were released
					l.sleep(15 * time.Second)
					n.back()
					l.sleep(20 * time.Second)
					if other.r.began() > 0 {
						t.Fatal("it runs on another machine too")
					}
				}
				l.until(5*time.Minute, "done", l.succeeded(1))
				if n.r.began() != 1 || len(n.r.stopped()) != 0 {
					t.Errorf("%d starts, stops %v", n.r.began(), n.r.stopped())
				}
			})
		})
	}
}

// If a stopped node does not restart, its task is killed and the shard moves after about a minute, however long the lease was.
func TestShardMovesIfTheNodeDoesNotRestart(t *testing.T) {
	bubble(t, func(t *testing.T, l *leaseCluster) {
		l.g.job("j1", 1, task.DefaultLease(10*task.Hour))
		n := l.node(1, 1, endless)
		n.r.guard = true
		l.runs(n, 1)
		l.confirmed(1)
		n.leave(t, true)
		other := l.node(1, 1, endless)
		l.until(70*time.Second, "it runs elsewhere", func() bool { return other.r.began() == 1 })
		if len(n.r.alive()) > 0 {
			t.Error("and still here")
		}
	})
}

// When the node stops, a task that handles SIGTERM gets the full grace period of its job.
func TestLeaveGrantsTheStopGrace(t *testing.T) {
	bubble(t, func(t *testing.T, l *leaseCluster) {
		terms := task.DefaultLease(task.DefaultTTL)
		terms.StopGrace = 50 * task.Second
		l.g.job("j1", 1, terms)
		n := l.node(1, 1, func(*task.Assignment) work { return work{takes: -1, ends: 45 * time.Second} })
		n.r.heeds = true
		l.runs(n, 1)
		l.confirmed(1)
		if err := n.w.Leave(context.Background(), task.Minute, KeepUnlessHandling); err != nil {
			t.Error(err)
		}
		if s := n.r.stopped(); len(s) != 1 || s[0].grace != terms.StopGrace || len(n.r.alive()) > 0 || l.state(0) != task.ShardPending {
			t.Errorf("stops %+v, then %s", s, l.state(0))
		}
	})
}

// Once its tasks have ended, a stopping node waits for a leader that is away, but not for one that refuses it.
func TestStopWaitsForAnAbsentLeaderButNotAfterARefusal(t *testing.T) {
	stops := map[string]func(*Worker) error{
		"restart":  func(w *Worker) error { return w.Leave(context.Background(), task.Minute, KeepUnlessHandling) },
		"stop":     func(w *Worker) error { return w.Leave(context.Background(), task.Minute, KeepNone) },
		"shutdown": func(w *Worker) error { return w.Shutdown(context.Background(), task.Minute) },
	}
	troubles := map[string]struct {
		begin   func(*leaseCluster, *node)
		reports bool
	}{
		"a reboot":      {begin: leaderReturnsAfter(20 * time.Second), reports: true},
		"a refusal":     {begin: refuseRegistration},
		"an election":   {begin: leaderReturnsAfter(3 * time.Second), reports: true},
		"a slow leader": {begin: registerSlowly, reports: true},
	}
	for how, stop := range stops {
		for name, trouble := range troubles {
			t.Run(how+"/"+name, func(t *testing.T) {
				bubble(t, func(t *testing.T, l *leaseCluster) {
					l.g.job("j1", 1, task.DefaultLease(task.DefaultTTL))
					n := l.node(1, 1, endless)
					n.r.heeds = true
					l.runs(n, 1)
					l.confirmed(1)
					trouble.begin(l, n)
					began := time.Now()
					err := stop(n.w)
					took := time.Since(began)
					if !trouble.reports && took > 12*time.Second {
						t.Errorf("the stop took %s", took)
					}
					isReported := l.state(0) == task.ShardPending
					if isReported != trouble.reports || (err == nil) != trouble.reports {
						t.Errorf("the shard is %s after the result %v", l.state(0), err)
					}
				})
			})
		}
	}
}

// refuseRegistration lets the leader refuse a node, as if one of the two were too old for the other.
func refuseRegistration(l *leaseCluster, n *node) {
	l.g.mu.Lock()
	l.g.nodes[n.id].incarnation++
	l.g.mu.Unlock()
	n.w.link.unregister()
}

func leaderReturnsAfter(away time.Duration) func(*leaseCluster, *node) {
	return func(l *leaseCluster, _ *node) {
		l.g.setDown(true)
		time.AfterFunc(away, func() { l.g.setDown(false) })
	}
}

// registerSlowly makes a registration and a report take 8 s together.
func registerSlowly(_ *leaseCluster, n *node) {
	n.set(func(w *faultyLink) { w.minDelay = 2 * time.Second })
	n.w.link.unregister()
}

// A renewal that is in flight when the node stops must not extend the deadlines that Leave has shortened.
func TestLateRenewalKeepsShortenedDeadlines(t *testing.T) {
	bubble(t, func(t *testing.T, l *leaseCluster) {
		l.g.job("j1", 1, task.DefaultLease(10*task.Hour))
		n := l.node(1, 1, endless)
		n.r.guard = true
		l.runs(n, 1)
		l.confirmed(1)
		n.set(func(w *faultyLink) { w.minDelay = 700 * time.Millisecond })
		n.w.renewals.renewAllNow(n.Boot())
		n.w.signals.renew.send()
		l.sleep(10 * time.Millisecond)
		n.leave(t, true)
		for _, h := range n.r.alive() {
			if left := h.Deadlines.End.Sub(n.Boot()); left > time.Minute {
				t.Errorf("the task has %s, its lease a minute", left)
			}
		}
	})
}

// Tasks with a checkpoint or a SIGTERM handler are stopped and given back at once. All tasks are, if the node cannot restart.
func TestLeaveStopsTasksThatCanResume(t *testing.T) {
	for name, c := range map[string]struct{ saves, heeds, follows bool }{"checkpoint": {true, false, true}, "handles SIGTERM": {false, true, true}, "nobody follows": {false, false, false}} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, l *leaseCluster) {
				l.g.job("j1", 1, task.DefaultLease(task.DefaultTTL))
				n := l.node(1, 1, endless)
				n.r.heeds = c.heeds
				l.runs(n, 1)
				l.confirmed(1)
				if c.saves {
					if _, err := n.w.tasks.Checkpoint(context.Background(), &n.r.alive()[0].Assignment, task.CheckpointSave{Data: []byte("half")}); err != nil {
						t.Fatal(err)
					}
				}
				n.leave(t, c.follows)
				if s := l.state(0); s != task.ShardPending || l.g.shards[0].ends[0] != task.EndShutdown {
					t.Errorf("%s, %v", s, l.g.shards[0].ends)
				}
			})
		})
	}
}

// In a broadcast with limited parallelism, the next machine starts only if this one stays up for a moment after its task. A task that
// reboots its machine is reported after the reboot.
func TestBroadcastWaitsForARebootingMachine(t *testing.T) {
	bubble(t, func(t *testing.T, l *leaseCluster) {
		l.g.job("j1", 1, task.DefaultLease(task.DefaultTTL))
		l.g.broadcast("j1")
		n := l.node(1, 1, lasting(10*time.Second))
		n.r.guard = true
		l.runs(n, 1)
		l.sleep(11 * time.Second)
		if len(n.r.alive()) > 0 || l.state(0) != task.ShardRunning {
			t.Fatalf("told at once: %s", l.state(0))
		}
		n.leave(t, false)
		l.sleep(2 * time.Minute)
		if s := l.state(0); s != task.ShardRunning {
			t.Fatalf("the turn has passed while the machine was away: %s", s)
		}
		n.back()
		l.until(10*time.Second, "reported", l.succeeded(1))
		if n.r.began() != 1 {
			t.Errorf("%d starts", n.r.began())
		}
		l.g.job("j2", 1, task.DefaultLease(task.DefaultTTL))
		l.g.broadcast("j2")
		l.until(20*time.Second, "a machine that stays reports by itself", l.succeeded(2))
	})
}
