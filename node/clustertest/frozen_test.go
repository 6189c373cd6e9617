package clustertest

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/node"
	"lanjobs/task"
	"lanjobs/task/policy/schedule"
	"lanjobs/task/system/systemtest/tier"
)

// This file tests "a frozen machine steps back" (docs/internals/laws.md).

// stepsBackWithin is two stalls of a standby, and a third in case that the second after them was too short.
const stepsBackWithin = 95 * time.Second

// stopOften stops machines together again and again, by freeze or suspend, until end is called.
func stopOften(stop func(*machine) func(), stopped, running time.Duration, machines ...*machine) (end func()) {
	ending, ended := make(chan struct{}), make(chan struct{})
	wait := func(d time.Duration) bool {
		select {
		case <-ending:
			return false
		case <-time.After(d):
			return true
		}
	}
	go func() {
		defer close(ended)
		for goesOn := true; goesOn; goesOn = wait(running) {
			resumes := task.Map(machines, stop)
			wait(stopped)
			for _, resume := range resumes {
				resume()
			}
		}
	}()
	return func() {
		close(ending)
		<-ended
	}
}

// standBy lets machines run for one second in thirty, as Modern Standby does.
func standBy(machines ...*machine) (end func()) {
	return stopOften((*machine).freeze, 29*time.Second, time.Second, machines...)
}

// untilSteppedBack waits until only machines other than the frozen one vote.
func (c *cluster) untilSteppedBack(limit time.Duration, frozen *machine, voters int) {
	c.t.Helper()
	c.until(limit, "voters without the frozen machine", func() bool {
		voting := c.voting()
		return len(voting) == voters && !slices.Contains(voting, frozen.id)
	})
}

// attemptsOn runs a job that has more shards than the cluster has slots, and returns how many attempts a machine got.
func (c *cluster) attemptsOn(m *machine) (attempts int) {
	c.t.Helper()
	id := c.submit(fmt.Sprint("j", time.Now().UnixMilli()), stage("a", 24, task.Minute))
	c.untilDone(id, 10*time.Minute)
	c.leader().core.Ledger.Read(func(s *fsm.State) {
		st := &s.Jobs.Get(id).Stages[0]
		for k := range st.Len() {
			if sh := st.At(k); s.Nodes.At(sh.Node).Info.ID == m.id || sh.Tries > 1 {
				attempts++
			}
		}
	})
	return attempts
}

func (c *cluster) mustLeaveOut(frozen *machine) {
	c.t.Helper()
	for began := time.Now(); time.Since(began) < time.Minute; {
		if n := c.attemptsOn(frozen); n > 0 {
			c.t.Fatalf("the frozen machine got %d attempts", n)
		}
	}
}

func TestFrozenMachineStepsBackAndReturns(t *testing.T) {
	tier.Medium(t)
	for name, at := range map[string]int{"leader": 0, "follower": 2} {
		t.Run(name, func(t *testing.T) {
			run(t, 3, func(c *cluster) {
				laptop := c.machines[at]
				c.propose(&fsm.SetNode{Node: laptop.id, Action: fsm.NodePromote})
				func() {
					defer standBy(laptop)()
					c.untilSteppedBack(stepsBackWithin, laptop, 1)
					c.mustLeaveOut(laptop)
					c.untilSteppedBack(0, laptop, 1)
				}()
				c.until(75*time.Second, "three voters", func() bool { return len(c.voting()) == 3 })
				if c.attemptsOn(laptop) == 0 {
					t.Error("the machine gets no work after it has run freely")
				}
			})
		})
	}
}

// Nothing says whether the clock of the awake time runs during a standby.
func TestFrozenMachineStepsBackIfItsAwakeClockStands(t *testing.T) {
	tier.Medium(t)
	run(t, 3, func(c *cluster) {
		laptop := c.machines[2]
		defer stopOften((*machine).suspend, 29*time.Second, time.Second, laptop)()
		c.untilSteppedBack(stepsBackWithin, laptop, 1)
		c.mustLeaveOut(laptop)
	})
}

// The whole hand-over must fit into one second, although a ping to a machine that is off takes as long.
func TestFrozenOnlyVoterHandsOver(t *testing.T) {
	tier.Medium(t)
	for _, machines := range []int{2, 3} {
		t.Run(fmt.Sprint(machines, " machines"), func(t *testing.T) {
			run(t, machines, func(c *cluster) {
				laptop := c.machines[0]
				c.propose(&fsm.SetNode{Node: laptop.id, Action: fsm.NodePromote})
				for _, off := range c.machines[2:] {
					c.net.BlackHole(off.id)
					off.crash()
				}
				time.Sleep(2 * time.Minute)
				c.untilVoting(0, laptop.id)
				defer standBy(laptop)()
				c.untilSteppedBack(65*time.Second, laptop, 1)
				c.mustLeaveOut(laptop)
			})
		})
	}
}

func TestNewLeaderLeavesOutAFrozenMachine(t *testing.T) {
	tier.Medium(t)
	run(t, 5, func(c *cluster) {
		laptop := c.machine(c.voting()[2])
		defer standBy(laptop)()
		c.untilSteppedBack(stepsBackWithin, laptop, 3)
		c.leader().crash()
		c.mustLeaveOut(laptop)
		time.Sleep(2 * time.Minute)
		c.untilSteppedBack(0, laptop, 3)
	})
}

// The leader does not ping a --worker.
func TestFrozenWorkerGetsNoWork(t *testing.T) {
	run(t, 1, func(c *cluster) {
		laptop := c.add("laptop")
		connect := laptop.connect
		laptop.connect = func(parts *node.Parts) func(context.Context) {
			info := parts.Info()
			info.Voter = false
			parts.Info = func() task.NodeInfo { return info }
			return connect(parts)
		}
		c.admit(laptop)
		laptop.start(false)
		time.Sleep(10 * time.Second)
		defer standBy(laptop)()
		time.Sleep(stepsBackWithin)
		c.mustLeaveOut(laptop)
	})
}

func TestFrozenMachineBehindAFirewallGetsNoWork(t *testing.T) {
	tier.Medium(t)
	inClassrooms(t, func(r *classroom) {
		r.grow(2)
		laptop := r.nonVoters()[0]
		laptop.closePort()
		defer standBy(laptop.machine)()
		time.Sleep(stepsBackWithin)
		r.mustLeaveOut(laptop.machine)
	})
}

func TestFrozenMachineGetsWhatNoOtherCanRun(t *testing.T) {
	tier.Medium(t)
	run(t, 3, func(c *cluster) {
		laptop := c.machines[2]
		defer standBy(laptop)()
		c.untilSteppedBack(stepsBackWithin, laptop, 1)
		only := c.submit("only", on(laptop.id, stage("a", 1, 5*task.Minute)))
		minutely := schedule.Default()
		minutely.Cron = "* * * * *"
		began := time.Now()
		c.schedule("minutely", minutely, stage("a", 1, task.Minute))
		c.untilDone(only, 10*time.Minute)
		time.Sleep(time.Until(time.Now().Truncate(time.Minute).Add(150 * time.Second)))
		c.everyMinuteHasItsRun("minutely", began, time.Second)
	})
}

func TestSleepingMachineIsWokenBesideAFrozenOne(t *testing.T) {
	house(t, 3, []task.NodeID{"n2"}, nil, func(c *cluster) {
		laptop := c.machines[2]
		c.boards["n2"].sleep()
		defer standBy(laptop)()
		time.Sleep(stepsBackWithin + 15*time.Second) // the frozen machine does not ask for work just now
		notOnLeader := stage("a", 1, task.Minute)
		notOnLeader.Require = []task.Requirement{{Label: "node", Op: task.OpEqual, Values: []string{"n2", "n3"}}}
		c.untilDone(c.submit("j1", notOnLeader), 10*time.Minute)
		c.wantWakings(map[task.NodeID]int{"n2": 1})
	})
}

func TestMachinesThatStallTogetherKeepTheirVotes(t *testing.T) {
	tier.Medium(t)
	for name, lasts := range map[string]time.Duration{"once": 20 * time.Second, "again and again": 3 * time.Minute} {
		t.Run(name, func(t *testing.T) {
			drift := func(c *cluster) { c.rough = true } // so that they do not run freely again in the same moment
			runWith(t, 3, drift, func(c *cluster) {
				keepsVoters := func(d time.Duration) {
					for began := time.Now(); time.Since(began) < d; time.Sleep(100 * time.Millisecond) {
						if voting := c.voting(); len(voting) > 0 && len(voting) != 3 {
							t.Fatalf("voters: %v", voting)
						}
					}
				}
				func() {
					defer stopOften((*machine).freeze, 20*time.Second, 5*time.Second, c.machines...)()
					keepsVoters(lasts)
				}()
				c.untilDone(c.submit("j1", stage("a", 6, task.Minute)), 20*time.Second)
				keepsVoters(2 * time.Minute)
			})
		})
	}
}

func TestOnlyVoterThatSwapsForAWhileKeepsItsVote(t *testing.T) {
	run(t, 2, func(c *cluster) {
		nas := c.leader()
		end := stopOften((*machine).freeze, 12*time.Second, 5*time.Second, nas)
		time.Sleep(50 * time.Second)
		end()
		c.machines[1].crash()
		c.untilDone(c.submit("j1", on(nas.id, stage("a", 1, task.Minute))), 20*time.Second)
	})
}

func TestAnnouncedSleepsDoNotFreezeAMachine(t *testing.T) {
	run(t, 2, func(c *cluster) {
		laptop := c.machines[1]
		for range 4 {
			wake := laptop.fallAsleep()
			time.Sleep(time.Minute)
			wake()
			time.Sleep(time.Second)
		}
		if c.attemptsOn(laptop) == 0 {
			t.Error("the machine gets no work after its sleeps")
		}
	})
}

// Two pauses make a machine count as frozen for a minute, although it runs.
func TestFrozenMachineThatRunsAgainIsTheLastSuccessor(t *testing.T) {
	run(t, 2, func(c *cluster) {
		nas, laptop := c.onlyVoter()
		for range 2 {
			resume := laptop.freeze()
			time.Sleep(27 * time.Second)
			resume()
			time.Sleep(2 * time.Second)
		}
		if !laptop.core.Frozen(laptop.id) {
			t.Fatal("the machine does not count as frozen")
		}
		waysToGo["stop"](nas)
		c.untilVoting(time.Second, laptop.id)
	})
}

func TestMachineInStandbyIsNoSuccessor(t *testing.T) {
	run(t, 2, func(c *cluster) {
		nas, laptop := c.onlyVoter()
		defer standBy(laptop)()
		time.Sleep(stepsBackWithin + 15*time.Second)
		start := waysToGo["stop"](nas)
		start()
		c.untilVoting(10*time.Second, nas.id)
	})
}
