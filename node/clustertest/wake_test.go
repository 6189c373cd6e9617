package clustertest

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/leader/wakeplan"
	"lanjobs/node/machine/host"
	"lanjobs/node/machine/wake"
	"lanjobs/task"
	"lanjobs/task/policy/schedule"
	"lanjobs/task/system/async"
	"lanjobs/task/system/systemtest/tier"
	"lanjobs/transport"
)

// board is the hardware of a machine with --wake auto. It wakes by its alarm or a packet, and goes back to sleep when the node allows it.
type board struct {
	m    *machine
	deaf bool // packets do not wake it

	mu      sync.Mutex
	alarm   time.Time
	resume  func() // nil while the machine is awake
	woke    task.Boot
	woken   bool
	tired   bool
	packets int
	wakings int
}

func (b *board) State() wake.State {
	b.mu.Lock()
	defer b.mu.Unlock()
	return wake.State{Woken: b.woken}
}

func (b *board) SetAlarm(at time.Time) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.alarm = at
	return nil
}

func (b *board) Called(ago time.Duration) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.woken = b.woken || b.wakings > 0 && b.m.clock.Boot().Sub(b.woke) <= ago
}

func (b *board) MaySleep(may bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.tired = may && b.woken
}

func (b *board) asleep() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.resume != nil
}

func (b *board) counts() (packets, wakings int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.packets, b.wakings
}

// sleep puts the machine to sleep, with a warning.
func (b *board) sleep() { b.sleepBy(b.m.fallAsleep) }

func (b *board) sleepBy(how func() (wake func())) {
	resume := how()
	b.mu.Lock()
	defer b.mu.Unlock()
	b.resume, b.woken, b.tired = resume, false, false
}

// open wakes the machine as a person does.
func (b *board) open() {
	b.mu.Lock()
	resume := b.resume
	if resume != nil {
		b.resume, b.woke, b.wakings = nil, b.m.clock.Boot(), b.wakings+1
	}
	b.mu.Unlock()
	if resume != nil {
		resume()
	}
}

// run plays the firmware and the operating system.
func (b *board) run(ctx context.Context) {
	for heard := 0; ctx.Err() == nil; time.Sleep(time.Second) {
		b.mu.Lock()
		rings := b.resume != nil && !b.alarm.IsZero() && !b.m.clock.Wall().Before(b.alarm)
		called, tired := b.packets > heard && !b.deaf, b.tired
		heard, b.woken = b.packets, b.woken || rings
		b.mu.Unlock()
		if rings || called {
			b.open()
		} else if tired {
			b.sleep()
		}
	}
}

func (m *machine) mac() string { return "mac-" + string(m.id) }

// sendPackets answers transport.MethodWake.
func (c *cluster) sendPackets(_ context.Context, _ task.NodeID, q *transport.WakeRequest) (*transport.WakeReply, error) {
	for id, b := range c.boards {
		if slices.Contains(q.MACs, "mac-"+string(id)) {
			b.mu.Lock()
			b.packets++
			b.mu.Unlock()
		}
	}
	for id, mac := range c.macs {
		if slices.Contains(q.MACs, "mac-"+string(id)) {
			mac.getMagicPacket()
		}
	}
	return &transport.WakeReply{}, nil
}

// house runs a cluster in which the named machines have --wake auto. The clock of each machine in wrong is off by that much.
func house(t *testing.T, n int, auto []task.NodeID, wrong map[task.NodeID]time.Duration, f func(c *cluster)) {
	t.Helper()
	runWith(t, n, func(c *cluster) {
		c.boards, c.wrong = map[task.NodeID]*board{}, wrong
		for _, id := range auto {
			c.boards[id] = &board{}
		}
	}, func(c *cluster) {
		c.until(time.Minute, "the reports of all machines", func() bool {
			return !slices.ContainsFunc(auto, func(id task.NodeID) bool { n, _ := c.ledger(id); return !n.Wake.Allowed })
		})
		time.Sleep(10 * time.Second)
		ctx, stop := context.WithCancel(context.Background())
		var running sync.WaitGroup
		for _, b := range c.boards {
			running.Go(func() { b.run(ctx) })
		}
		defer func() {
			stop()
			running.Wait()
			for _, b := range c.boards {
				b.open()
			}
		}()
		f(c)
	})
}

func on(id task.NodeID, s task.StageSpec) task.StageSpec {
	s.Require = []task.Requirement{{Label: "node", Op: task.OpEqual, Values: []string{string(id)}}}
	return s
}

// night is short, so that the tests are quick.
const night = 10 * time.Minute

// nightly stores a schedule that runs after each night. It drops a run that is late.
func (c *cluster) nightly(stages ...task.StageSpec) (due time.Time) {
	s := schedule.Default()
	s.Cron, s.Missed = "*/10 * * * *", task.MissedSkip
	c.schedule("nightly", s, stages...)
	return time.Now().Truncate(night).Add(night)
}

// wantRunAt waits until a scheduled run must have ended, and checks that it began on time.
func (c *cluster) wantRunAt(due time.Time, number int) {
	c.t.Helper()
	time.Sleep(time.Until(due.Add(-3 * time.Second)))
	if runs := c.runs("nightly"); len(runs) != number-1 || time.Now().After(due) {
		c.t.Fatalf("%d runs, and a leader %s after the time of run %d", len(runs), time.Since(due), number)
	}
	time.Sleep(6 * time.Second)
	runs := c.runs("nightly")
	if len(runs) != number || runs[number-1].Started == 0 {
		c.t.Fatalf("run %d has not begun on time: %d runs", number, len(runs))
	}
	c.untilDone(runs[number-1].ID, 5*time.Minute)
}

func (c *cluster) untilAsleep(ids ...task.NodeID) {
	c.t.Helper()
	c.until(8*time.Minute, fmt.Sprint(ids, " asleep"), func() bool {
		return !slices.ContainsFunc(ids, func(id task.NodeID) bool { return !c.boards[id].asleep() })
	})
}

func (c *cluster) wantWakings(want map[task.NodeID]int) {
	c.t.Helper()
	for id, b := range c.boards {
		if _, got := b.counts(); got != want[id] {
			c.t.Errorf("%s woke %d times, want %d", id, got, want[id])
		}
	}
}

// All machines sleep, in any order. Only the last voter and the machine that does the work wake, on time, and both sleep again.
func TestRunHappensOnTimeWhileAllMachinesSleep(t *testing.T) {
	tier.Slow(t)
	all := []task.NodeID{"n1", "n2", "n3"}
	for name, wrong := range map[string]map[task.NodeID]time.Duration{
		"right clocks": nil, "the worker is behind": {"n2": -303 * time.Minute}, "the voter is ahead": {"n3": 47 * time.Minute}, "the voter is behind": {"n3": -64 * time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			house(t, 3, all, wrong, func(c *cluster) {
				due := c.nightly(on("n2", stage("a", 1, task.Minute)))
				for _, id := range all {
					c.boards[id].deaf = true
					c.boards[id].sleep()
				}
				for number := 1; number <= 2; number++ {
					c.wantRunAt(due, number)
					c.untilAsleep(all...)
					due = due.Add(night)
					if number == 1 {
						c.wantWakings(map[task.NodeID]int{"n2": 1, "n3": 1})
					}
				}
			})
		})
	}
}

// Machines that sleep without warning keep their votes, so the run needs two of them.
func TestVotersThatSleptWithoutWarningWakeTogether(t *testing.T) {
	tier.Slow(t)
	all := []task.NodeID{"n1", "n2", "n3"}
	house(t, 3, all, map[task.NodeID]time.Duration{"n1": 183 * time.Minute}, func(c *cluster) {
		due := c.nightly(stage("a", 1, task.Minute))
		time.Sleep(10 * time.Second)
		for _, b := range c.boards {
			b.deaf = true
			b.sleepBy(b.m.suspend)
		}
		c.wantRunAt(due, 1)
		c.untilAsleep(all...)
		c.wantRunAt(due.Add(night), 2)
		c.untilAsleep(all...)
		for id, b := range c.boards {
			if _, wakings := b.counts(); wakings > 2 {
				t.Errorf("%s woke %d times for two runs", id, wakings)
			}
		}
	})
}

// The only voter cannot wake itself, and goes away after the machine that can. It wakes that machine and leaves it the vote.
func TestLastVoterWakesAnHeir(t *testing.T) {
	tier.Slow(t)
	for name, goAway := range map[string]func(*machine) func(){
		"stop":  func(m *machine) func() { return m.depart(host.StaysOff) },
		"sleep": (*machine).fallAsleep,
	} {
		t.Run(name, func(t *testing.T) {
			house(t, 2, []task.NodeID{"n2"}, nil, func(c *cluster) {
				c.boards["n2"].sleep()
				due := c.nightly(stage("a", 1, task.Minute))
				time.Sleep(time.Minute)
				defer goAway(c.machines[0])()
				c.untilAsleep("n2")
				c.wantRunAt(due, 1)
				c.untilAsleep("n2")
				c.wantWakings(map[task.NodeID]int{"n2": 2})
			})
		})
	}
}

func TestScheduleMadeDuringASleepWakesByPacket(t *testing.T) {
	house(t, 2, []task.NodeID{"n2"}, nil, func(c *cluster) {
		c.boards["n2"].sleep()
		due := c.nightly(on("n2", stage("a", 1, task.Minute)))
		time.Sleep(time.Until(due.Add(-wakeplan.AlarmLead)))
		c.wantWakings(nil)
		c.wantRunAt(due, 1)
	})
}

// A new leader knows from the ledger that it may wake a machine. The machine stays awake between the stages, and sleeps after them.
func TestWaitingShardWakesOneMachine(t *testing.T) {
	tier.Slow(t)
	house(t, 4, []task.NodeID{"n3", "n4"}, nil, func(c *cluster) {
		c.boards["n3"].sleep()
		c.boards["n4"].sleep()
		start := c.leader().depart(host.StaysOff)
		defer start()
		sleepers := []task.Requirement{{Label: "node", Op: task.OpIn, Values: []string{"n3", "n4"}}}
		a, b, d := stage("a", slots, task.Minute), stage("b", 1, task.Minute, "a"), stage("d", 1, task.Minute, "b")
		a.Require, d.Require = sleepers, sleepers
		c.untilDone(c.submit("j1", a, on(c.leader().id, b), d), 3*time.Minute)
		c.untilAsleep("n3", "n4")
		time.Sleep(3 * time.Minute)
		c.wantWakings(map[task.NodeID]int{"n3": 1})
	})
}

func TestShortTasksKeepAWokenMachineAwake(t *testing.T) {
	house(t, 2, []task.NodeID{"n2"}, nil, func(c *cluster) {
		c.boards["n2"].sleep()
		for i := range 6 {
			c.untilDone(c.submit(fmt.Sprint("j", i), on("n2", quickStage(quick, 1))), time.Minute)
			time.Sleep(time.Minute)
		}
		c.wantWakings(map[task.NodeID]int{"n2": 1})
	})
}

func TestMachineThatDoesNotWakeIsReplacedAndReported(t *testing.T) {
	tier.Slow(t)
	house(t, 3, []task.NodeID{"n2", "n3"}, nil, func(c *cluster) {
		c.boards["n2"].deaf = true
		c.boards["n2"].sleep()
		c.boards["n3"].sleep()
		s := stage("a", 1, task.Minute)
		s.Require = []task.Requirement{{Label: "node", Op: task.OpNotEqual, Values: []string{"n1"}}}
		c.untilDone(c.submit("j1", s), 4*time.Minute)
		if !c.alertAbout("machine_not_waking", c.machines[1]) {
			t.Error("no alert")
		}
		c.submit("j2", on("n2", s))
		time.Sleep(5 * time.Minute)
		if n, _ := c.ledger("n2"); n.Wake.Tries != task.WakeTries {
			t.Errorf("%d tries", n.Wake.Tries)
		}
		c.boards["n2"].open()
		c.untilDone("j2", time.Minute)
		c.until(time.Minute, "a closed alert", func() bool { return !c.alertAbout("machine_not_waking", c.machines[1]) })
		time.Sleep(5 * time.Minute)
		if c.boards["n2"].asleep() {
			t.Error("lanjobs has put a machine to sleep that a person had woken")
		}
	})
}

// A member finds the only voter asleep. It wakes it for a change and for nothing else, and gets the vote when that machine sleeps again.
func TestChangeWakesTheSleepingVoter(t *testing.T) {
	house(t, 2, []task.NodeID{"n2"}, nil, func(c *cluster) {
		laptop := c.machines[0]
		open := laptop.fallAsleep()
		c.boards["n2"].sleep()
		time.Sleep(time.Minute)
		open()
		time.Sleep(time.Minute)
		c.wantWakings(nil)
		if !laptop.core.NeedLeader() {
			t.Fatal("no hope for a leader")
		}
		c.until(10*time.Second, "a leader", func() bool { return c.leader() != nil })
		c.pace = 100
		id := c.submit("j1", on("n1", stage("a", 1, task.Minute)))
		c.untilAsleep("n2")
		c.untilDone(id, time.Hour)
		c.read(func(s *fsm.State) {
			if tries := s.Jobs.Get(id).Shard(0, 0).Tries; tries != 1 {
				t.Errorf("the shard ran %d times", tries)
			}
		})
		c.wantWakings(map[task.NodeID]int{"n2": 1})
	})
}

func TestMemberWakesTheVoterAfterAPowerCut(t *testing.T) {
	house(t, 2, []task.NodeID{"n2"}, nil, func(c *cluster) {
		start := c.machines[0].depart(host.StaysOff)
		c.boards["n2"].sleep()
		start()
		time.Sleep(10 * time.Second)
		c.machines[0].core.NeedLeader()
		c.until(10*time.Second, "a leader", func() bool { return c.leader() != nil })
	})
}

// A member goes away right after changes that matter for waking, and comes back without a leader. The first change is saved at once. One
// that follows it closely is saved at the stop.
func TestFactsForWakingSurviveAQuickEnd(t *testing.T) {
	for name, end := range map[string]struct {
		schedules int
		goAway    func(*machine)
	}{
		"power cut": {1, (*machine).crash},
		"stop":      {2, func(m *machine) { m.depart(host.StaysOff) }},
	} {
		t.Run(name, func(t *testing.T) {
			house(t, 2, []task.NodeID{"n2"}, nil, func(c *cluster) {
				laptop := c.machines[0]
				knownSchedules := func() (n int) {
					laptop.core.Ledger.Read(func(s *fsm.State) { n = len(s.Schedules.All()) })
					return n
				}
				c.onlyVoter()
				async.Tick(c.t.Context(), laptop.clock, time.Minute) // so that no pause ends between the changes and the end
				time.Sleep(1500 * time.Millisecond)
				for i := range end.schedules {
					s := schedule.Default()
					s.Cron = "0 12 * * *"
					c.schedule(fmt.Sprint("noon", i), s, stage("a", 1, task.Minute))
					c.until(time.Second, "the schedule", func() bool { return knownSchedules() > i })
					time.Sleep(100 * time.Millisecond)
				}
				end.goAway(laptop)
				c.boards["n2"].sleepBy(c.machines[1].suspend)
				laptop.start(false)
				if got := knownSchedules(); got != end.schedules {
					c.t.Errorf("it knows %d of %d schedules", got, end.schedules)
				}
			})
		})
	}
}

func TestStoppedNodeIsNotWoken(t *testing.T) {
	house(t, 2, []task.NodeID{"n2"}, nil, func(c *cluster) {
		c.nightly(on("n2", stage("a", 1, task.Minute)))
		time.Sleep(10 * time.Second)
		defer c.machines[1].depart(host.StaysOff)()
		c.submit("j1", on("n2", stage("a", 1, task.Minute)))
		time.Sleep(4 * time.Minute)
		if packets, _ := c.boards["n2"].counts(); packets > 0 || !c.boards["n2"].alarm.IsZero() {
			t.Errorf("%d packets, alarm at %s", packets, c.boards["n2"].alarm)
		}
	})
}
