package clustertest

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/machine/host"
	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

// saveTime is how long the tasks of these tests need to end after SIGTERM.
const saveTime = 2 * time.Second

// waysToGo make a machine go away. They return when it is gone, with the function that brings it back.
var waysToGo = map[string]func(*machine) (back func()){
	"sleep": (*machine).fallAsleep,
	"stop":  func(m *machine) func() { return m.depart(host.StaysOff) },
}

// depart stops a node in order.
func (m *machine) depart(next host.StopReason) (start func()) {
	m.core.Depart(context.Background(), m.core.DepartureFor(next))
	m.crash()
	return func() { m.start(false) }
}

// onlyVoter waits until one machine votes and two are up to date. It returns the voter and the stand-by.
func (c *cluster) onlyVoter() (voter, other *machine) {
	c.t.Helper()
	c.until(3*time.Minute, "one voter and a stand-by", func() bool {
		return len(c.voting()) == 1 && len(c.leader().core.Raft.Servers()) == len(c.machines)
	})
	time.Sleep(5 * time.Second)
	voter = c.leader()
	return voter, c.machines[slices.IndexFunc(c.machines, func(m *machine) bool { return m != voter && m.core != nil && m.clock.Runs() })]
}

// occupy fills two machines with tasks, and waits until those of m run. None of them saves a checkpoint before it is stopped.
func (c *cluster) occupy(m *machine) {
	c.t.Helper()
	c.pace = 10_000
	c.submit("work", stage("a", 2*slots, 5*task.Minute))
	c.until(time.Minute, "a task on "+string(m.id), m.runner.busy)
}

// The only voter goes away ten times, each time a moment after the other machine has come back from the same.
func TestWhoGoesAwayHandsOver(t *testing.T) {
	tier.Slow(t)
	for name, goAway := range waysToGo {
		t.Run(name, func(t *testing.T) {
			run(t, 2, func(c *cluster) {
				voter, other := c.onlyVoter()
				c.occupy(voter)
				for round := range 10 {
					voter.runner.stopTakes(saveTime)
					back := goAway(voter)
					if _, held := c.ledger(voter.id); c.leader() != other || len(c.voting()) != 1 || held != 0 {
						t.Fatalf("round %d: %v vote, and %s holds %d leases", round, c.voting(), voter.id, held)
					}
					time.Sleep(time.Duration(1+round) * time.Second)
					back()
					time.Sleep(time.Duration(round) * 500 * time.Millisecond)
					voter, other = other, voter
				}
			})
		})
	}
}

// The network may go down before the tasks have ended. A third machine that is switched off must not slow the vote down either.
func TestTheVoteGoesBeforeAnythingSlow(t *testing.T) {
	tier.Slow(t)
	for name, goAway := range waysToGo {
		for machines, network := range map[int]time.Duration{2: 500 * time.Millisecond, 3: 2500 * time.Millisecond} {
			t.Run(fmt.Sprint(name, machines), func(t *testing.T) {
				run(t, machines, func(c *cluster) {
					if machines == 3 {
						defer c.machines[2].suspend()()
						time.Sleep(3 * time.Minute)
					}
					voter, other := c.onlyVoter()
					c.occupy(voter)
					voter.runner.stopTakes(3 * time.Second)
					time.AfterFunc(network, func() { c.net.Isolate(voter.id) })
					back := goAway(voter)
					time.Sleep(10 * time.Second)
					if c.leader() != other || len(c.voting()) != 1 {
						t.Errorf("%v vote, not %s alone", c.voting(), other.id)
					}
					c.net.Heal()
					back()
				})
			})
		}
	}
}

// A restart keeps the vote and the tasks. A bare signal keeps the tasks, and the vote unless the cluster needs it.
func TestWhatAStopKeeps(t *testing.T) {
	for _, w := range []struct {
		next      host.StopReason
		machines  int
		keepsVote bool
	}{{host.Restarts, 2, true}, {host.Unknown, 2, false}, {host.Unknown, 3, true}} {
		run(t, w.machines, func(c *cluster) {
			time.Sleep(10 * time.Second)
			m := c.leader()
			d := m.core.DepartureFor(w.next)
			m.core.Depart(context.Background(), d)
			c.until(electedWithin, "a leader", func() bool { return c.leader() != nil })
			if votes := slices.Contains(c.voting(), m.id); votes != w.keepsVote || d.AllTasks {
				t.Errorf("%+v: votes %v, stops all tasks %v", w, votes, d.AllTasks)
			}
			if want := w.next == host.Restarts; d.KeepsTasks != want {
				t.Errorf("%+v: keeps the tasks that only clean up at SIGTERM: %v, want %v", w, d.KeepsTasks, want)
			}
		})
	}
}

// The other machine is cut off for some seconds, when it has just become a voter.
func TestAHandOverOutlastsAStall(t *testing.T) {
	run(t, 2, func(c *cluster) {
		voter, other := c.onlyVoter()
		c.net.Delay(voter.id, other.id, 10*time.Millisecond)
		go func() {
			for len(voter.core.Raft.Voters()) == 1 {
				time.Sleep(time.Millisecond)
			}
			c.net.Isolate(other.id)
			time.AfterFunc(6*time.Second, func() { c.net.Rejoin(other.id) })
		}()
		if err := voter.core.GiveVote(context.Background()); err != nil || !slices.Equal(c.voting(), []task.NodeID{other.id}) {
			t.Errorf("%v; %v vote", err, c.voting())
		}
	})
}

func TestAnImpossibleHandOverIsReportedSoon(t *testing.T) {
	run(t, 2, func(c *cluster) {
		voter, other := c.onlyVoter()
		wake := other.fallAsleep()
		began := time.Now()
		if err := voter.core.GiveVote(context.Background()); err == nil || time.Since(began) > 6*time.Second || c.leader() != voter {
			t.Errorf("%v after %s; %v vote", err, time.Since(began), c.voting())
		}
		wake()
	})
}

// The successor has its vote and crashes, just when the leader demotes itself because it could not transfer the lead.
func TestBrokenHandOverEndsWhenBothMachinesRun(t *testing.T) {
	run(t, 2, func(c *cluster) {
		voter, other := c.onlyVoter()
		if err := voter.core.Raft.SetPart(context.Background(), other.id, true, true); err != nil {
			c.t.Fatal(err)
		}
		c.until(time.Second, "the successor has the whole log, as each transfer requires", func() bool { return len(other.core.Raft.Voters()) == 2 })
		other.crash()
		if voter.core.Raft.SetPart(context.Background(), voter.id, true, false) == nil {
			c.t.Fatal("the demotion was committed without the other voter")
		}
		time.Sleep(time.Minute)
		other.start(false)
		c.until(10*time.Second, "the successor leads", func() bool { return other.core.Raft.LeaderID() == other.id })
		c.untilDone(c.submit("work", stage("a", 2, task.Minute)), time.Minute)
	})
}

func TestSingleVoteComesHome(t *testing.T) {
	run(t, 2, func(c *cluster) {
		nas, laptop := c.onlyVoter()
		c.propose(&fsm.SetNode{Node: laptop.id, Action: fsm.NodeLabel, Labels: []task.KV{{Name: "laptop", Value: "true"}}})
		start := nas.depart(host.StaysOff)
		time.Sleep(40 * time.Second)
		c.untilVoting(0, laptop.id)
		start()
		c.untilVoting(10*time.Second, nas.id)

		wake := nas.fallAsleep()
		time.Sleep(40 * time.Second)
		wake()
		time.Sleep(45 * time.Second)
		c.untilVoting(0, laptop.id) // a machine that has woken may sleep again
		c.untilVoting(30*time.Second, nas.id)
	})
}

// A node saves a snapshot between its announcement and its exit, which can take seconds.
func TestNodeThatIsSlowToExitStaysStopped(t *testing.T) {
	tier.Medium(t)
	run(t, 3, func(c *cluster) {
		time.Sleep(10 * time.Second)
		m := c.leader()
		m.core.Depart(context.Background(), m.core.DepartureFor(host.StaysOff))
		time.Sleep(30 * time.Second)
		c.leader().core.Ledger.Read(func(s *fsm.State) {
			if n := s.Nodes.Get(m.id); !n.Stopped() {
				t.Errorf("it is online: %t, with the reason %q", n.Online, n.Reason)
			}
		})
	})
}
