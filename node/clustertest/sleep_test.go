package clustertest

import (
	"context"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/system/power"
	"lanjobs/task/system/systemtest/tier"
)

// inhibitor keeps a simulated machine awake.
type inhibitor struct {
	mu   sync.Mutex
	held int
}

func (i *inhibitor) Check() error { return nil }

func (i *inhibitor) Take() (*power.Lock, error) {
	i.mu.Lock()
	defer i.mu.Unlock()
	i.held++
	return &power.Lock{What: "all", Release: func() { i.mu.Lock(); i.held--; i.mu.Unlock() }}, nil
}

func (i *inhibitor) holds() bool { i.mu.Lock(); defer i.mu.Unlock(); return i.held == 1 }

// untilAllMaySleep waits until no machine is kept awake without work.
func (c *cluster) untilAllMaySleep() {
	c.t.Helper()
	c.until(10*time.Second, "all machines without work may sleep", func() bool {
		for _, m := range c.machines {
			if m.core != nil && m.clock.Runs() && m.awake.holds() && !m.runner.busy() {
				return false
			}
		}
		return true
	})
}

// busy reports whether a process runs here.
func (r *fakeRunner) busy() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, p := range r.procs {
		if !p.over {
			return true
		}
	}
	return false
}

// fallAsleep suspends a machine that has announced its sleep.
func (m *machine) fallAsleep() (wake func()) {
	m.core.Sleep(context.Background(), 4500*time.Millisecond)
	up := m.suspend()
	return func() {
		up()
		m.core.Woke()
	}
}

// ledger returns what the leader knows about a machine, and how many leases it has.
func (c *cluster) ledger(id task.NodeID) (n fsm.Node, held int) {
	if l := c.leader(); l != nil {
		l.core.Ledger.Read(func(s *fsm.State) {
			if known := s.Nodes.Get(id); known != nil {
				n, held = *known, len(s.Leases.Of(id))
			}
		})
	}
	return n, held
}

func sleeping(name string, shards int, ttl task.Millis, on task.OnSleep) task.StageSpec {
	s := stage(name, shards, ttl)
	s.OnSleep = on
	return s
}

// A machine releases its work before it sleeps. Another machine continues from the checkpoint long before the lease would have ended, and the
// shard loses no attempt. The machine gets no new work until it is back.
func TestWorkMovesBeforeASleep(t *testing.T) {
	tier.Slow(t)
	run(t, 3, func(c *cluster) {
		c.pace = 10
		id := c.submit("j1", sleeping("a", 2, 5*task.Minute, task.OnSleepRelease))
		w := c.busyWorker()
		time.Sleep(15 * time.Second)
		began := time.Now()
		wake := w.fallAsleep()
		if took := time.Since(began); took > 2*time.Second {
			t.Errorf("it took %s to be ready, though its tasks end at once", took)
		}
		if n, held := c.ledger(w.id); n.Online || n.Reason != task.ReasonAsleep || held != 0 {
			t.Errorf("online %v (%s), %d leases", n.Online, n.Reason, held)
		}
		c.untilDone(id, 4*time.Minute) // the job must finish before the sleeping machine's lease would expire
		if n, _ := c.ledger(w.id); n.Online || n.Reason != task.ReasonAsleep {
			t.Errorf("still asleep, and the ledger has online %v (%s)", n.Online, n.Reason)
		}
		c.leader().core.Ledger.Read(func(s *fsm.State) {
			for k := range 2 {
				sh := s.Jobs.Get(id).Stages[0].At(k)
				if sh.Losses != 0 || sh.Fails != 0 {
					t.Errorf("shard %d: %d losses, %d fails", k, sh.Losses, sh.Fails)
				}
				for _, a := range sh.History() {
					if a.Node == w.id && a.Outcome.String() != "released: its machine goes to sleep" {
						t.Errorf("shard %d: %s", k, a.Outcome)
					}
				}
			}
		})
		time.Sleep(10 * time.Minute)
		wake()
		c.until(10*time.Second, "it is back, with how long it slept", func() bool {
			n, _ := c.ledger(w.id)
			return n.Online && strings.HasPrefix(n.Reason, "slept 1")
		})
		c.untilDone(c.submit("j2", stage("a", 4, task.Minute)), time.Minute*5)
	})
}

// The leader hands over before it sleeps, so that the others need not wait for a time-out.
func TestALeaderHandsOverBeforeItSleeps(t *testing.T) {
	run(t, 3, func(c *cluster) {
		c.until(time.Minute, "all are registered", func() bool {
			return !slices.ContainsFunc(c.machines, func(m *machine) bool { n, _ := c.ledger(m.id); return !n.Online })
		})
		l := c.leader()
		wake := l.fallAsleep()
		if n := c.leader(); n == nil || n == l {
			t.Error("nobody else leads the moment it sleeps")
		}
		c.until(2*time.Second, "the new leader knows", func() bool { n, _ := c.ledger(l.id); return n.Reason == task.ReasonAsleep })
		id := c.submit("j1", stage("a", 4, task.Minute))
		c.untilDone(id, time.Minute)
		wake()
		c.until(10*time.Second, "it is back", func() bool { n, _ := c.ledger(l.id); return n.Online })
	})
}

// With on_sleep: keep, a task goes on if its machine wakes up before the lease ends. If not, the shard moves, and the old task has no effect
// any more.
func TestOnSleepKeepResumesWithinLease(t *testing.T) {
	tier.Slow(t)
	for _, away := range []time.Duration{30 * time.Second, 3 * time.Minute} {
		run(t, 3, func(c *cluster) {
			c.pace = 10
			for _, on := range []task.OnSleep{task.OnSleepKeep, task.OnSleepFinish} {
				id := c.submit("j-"+string(on), sleeping("a", 1, task.Minute, on))
				w := c.busyWorker()
				time.Sleep(10 * time.Second)
				wake := w.fallAsleep()
				if n, held := c.ledger(w.id); n.Reason != task.ReasonAsleep || held != 1 {
					t.Errorf("%s: %q, %d leases", on, n.Reason, held)
				}
				time.Sleep(away)
				wake()
				c.until(10*time.Second, "it is back", func() bool { n, _ := c.ledger(w.id); return n.Online })
				c.untilDone(id, 10*time.Minute)
				moved := 0
				c.leader().core.Ledger.Read(func(s *fsm.State) { moved = len(s.Jobs.Get(id).Stages[0].At(0).History()) })
				if want := 0; away > time.Minute && moved == want || away < time.Minute && moved != want {
					t.Errorf("%s, away for %s: moved %d times", on, away, moved)
				}
			}
		})
	}
}

// A machine goes to sleep before it hears of a new lease. The shard moves at once.
func TestSleepReleasesUndeliveredGrant(t *testing.T) {
	run(t, 3, func(c *cluster) {
		l := c.leader()
		var w *machine
		for _, m := range c.machines {
			if m != l {
				w = m
			}
		}
		c.net.CutOneWay(l.id, w.id) // the worker's requests reach the leader, but the responses are lost
		id := c.submit("j1", stage("a", 4, 5*task.Minute))
		c.until(10*time.Second, "a lost grant", func() bool { _, held := c.ledger(w.id); return held > 0 })
		wake := w.fallAsleep()
		c.net.Heal()
		if n, held := c.ledger(w.id); n.Reason != task.ReasonAsleep || held != 0 {
			t.Errorf("%q, %d leases", n.Reason, held)
		}
		c.untilDone(id, time.Minute)
		wake()
	})
}

// A machine announces its sleep and stays awake. It keeps its lease.
func TestAbortedSleepKeepsLease(t *testing.T) {
	run(t, 3, func(c *cluster) {
		c.pace = 10
		c.submit("j1", sleeping("a", 1, 5*task.Minute, task.OnSleepKeep))
		w := c.busyWorker()
		w.core.Sleep(context.Background(), 4500*time.Millisecond)
		time.Sleep(20 * time.Second)
		if n, held := c.ledger(w.id); n.Online || held != 1 {
			t.Errorf("online %v, %d leases", n.Online, held)
		}
		w.core.Woke()
		c.until(5*time.Second, "it is back", func() bool { n, held := c.ledger(w.id); return n.Online && n.Reason == "" && held == 1 })
		c.untilDone("j1", 5*time.Minute)
	})
}

// Where a sleep is not announced (macOS), the machine notices it after waking up, and reports how long it slept.
func TestASleepWithoutNotice(t *testing.T) {
	tier.Slow(t)
	run(t, 3, func(c *cluster) {
		w := c.machines[2]
		if w == c.leader() {
			w = c.machines[1]
		}
		wake, morning := w.suspend(), time.After(11*time.Minute)
		c.until(2*time.Minute, "it is silent", func() bool { n, _ := c.ledger(w.id); return !n.Online })
		<-morning
		wake()
		c.until(10*time.Second, "it is back, with how long it slept", func() bool {
			n, _ := c.ledger(w.id)
			return n.Online && strings.HasPrefix(n.Reason, "slept 11m")
		})
	})
}
