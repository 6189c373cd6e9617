package clustertest

import (
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
)

// distantFollower returns a machine that does not lead, and slows its links, so that it asks for work later than the others.
func (c *cluster) distantFollower() *machine {
	far := c.machines[0]
	if far == c.leader() {
		far = c.machines[1]
	}
	c.until(time.Minute, "the machine has registered", func() (online bool) {
		c.leader().core.Ledger.Read(func(s *fsm.State) { online = s.Nodes.Get(far.id).Online })
		return online
	})
	for _, m := range c.machines {
		if m != far {
			c.net.Delay(far.id, m.id, 200*time.Millisecond)
		}
	}
	return far
}

// submitPreferring submits a job of one shard that prefers a machine.
func (c *cluster) submitPreferring(name string, m *machine) task.JobID {
	st := stage("a", 1, 30*task.Second)
	st.Prefer = []task.Requirement{{Label: "node", Op: task.OpEqual, Values: []string{string(m.id)}}}
	return c.submit(name, st)
}

// firstHolder waits until the shard of a job has a lease, and returns its machine.
func (c *cluster) firstHolder(id task.JobID, limit time.Duration) (holder task.NodeID) {
	c.t.Helper()
	c.until(limit, "a machine gets the job", func() bool {
		c.leader().core.Ledger.Read(func(s *fsm.State) {
			if lease := s.Leases.Get(s.Jobs.Get(id).Shard(0, 0).Fence); lease != nil {
				holder = lease.Node
			}
		})
		return holder != ""
	})
	return holder
}

// The first job uses up the machine's request for work, and the second arrives before its next request.
func TestJobsInQuickSuccessionGetTheirPreferredMachine(t *testing.T) {
	run(t, 3, func(c *cluster) {
		far := c.distantFollower()
		for _, name := range []string{"first", "second"} {
			if holder := c.firstHolder(c.submitPreferring(name, far), 2*time.Second); holder != far.id {
				t.Errorf("%s runs on %s, although %s has a free slot", name, holder, far.id)
			}
		}
	})
}

// The machine is lost between two requests, so the second job waits for it. No event ends that wait.
func TestLostPreferredMachineDelaysAJobBySecondsOnly(t *testing.T) {
	run(t, 3, func(c *cluster) {
		far := c.distantFollower()
		c.firstHolder(c.submitPreferring("first", far), 2*time.Second)
		far.crash()
		if holder := c.firstHolder(c.submitPreferring("second", far), 6*time.Second); holder == far.id {
			t.Errorf("the lost machine %s has got the job", holder)
		}
	})
}
