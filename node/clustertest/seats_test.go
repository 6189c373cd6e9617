package clustertest

import (
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

// voting returns the voters that the leader knows, none without a leader.
func (c *cluster) voting() (out []task.NodeID) {
	if l := c.leader(); l != nil {
		for _, s := range l.core.Raft.Servers() {
			if s.Suffrage == raft.Voter {
				out = append(out, task.NodeID(s.ID))
			}
		}
	}
	slices.Sort(out)
	return out
}

func (c *cluster) untilVoting(limit time.Duration, ids ...task.NodeID) {
	c.t.Helper()
	c.until(limit, "other voters", func() bool { return slices.Equal(c.voting(), ids) })
}

// Each of three machines sleeps for a while, the leader too. The others go on with one voter, and when all are back, all vote again.
func TestSleepingMachinesDoNotBreakQuorum(t *testing.T) {
	tier.Long(t)
	run(t, 3, func(c *cluster) {
		for _, m := range c.machines {
			wake := m.suspend()
			c.untilDone(c.submit("night-"+string(m.id), stage("a", 2, 10*task.Second)), 5*time.Minute)
			c.until(2*time.Minute, "one vote", func() bool { v := c.voting(); return len(v) == 1 && v[0] != m.id })
			time.Sleep(11 * time.Minute)
			wake()
			c.until(3*time.Minute, "three votes", func() bool { return len(c.voting()) == 3 })
		}
	})
}

// A fourth machine replaces a lost Raft voter. When the lost machine returns, it is a non-voter until a user promotes it.
func TestStandbyReplacesLostVoter(t *testing.T) {
	tier.Slow(t)
	run(t, 4, func(c *cluster) {
		all := c.ids()
		first := c.voting()
		gone := first[slices.IndexFunc(first, func(id task.NodeID) bool { return id != c.leader().id })]
		spare := all[slices.IndexFunc(all, func(id task.NodeID) bool { return !slices.Contains(first, id) })]
		c.machine(gone).crash()
		want := append(slices.DeleteFunc(slices.Clone(first), func(id task.NodeID) bool { return id == gone }), spare)
		slices.Sort(want)
		c.untilVoting(3*time.Minute, want...)
		c.machine(gone).start(false)
		time.Sleep(15 * time.Minute)
		c.untilVoting(time.Second, want...)
		c.propose(&fsm.SetNode{Node: gone, Action: fsm.NodePromote})
		c.until(time.Minute, "its seat", func() bool { return slices.Contains(c.voting(), gone) && len(c.voting()) == 3 })
	})
}

// A leader that a user demotes first transfers its leadership. Jobs keep running.
func TestDemotedLeaderTransfersLeadership(t *testing.T) {
	run(t, 4, func(c *cluster) {
		id := c.submit("through", stage("a", 6, 10*task.Second))
		leader := c.leader().id
		c.propose(&fsm.SetNode{Node: leader, Action: fsm.NodeDemote})
		c.until(time.Minute, "another leads and it votes no more", func() bool {
			v := c.voting()
			return c.leader() != nil && c.leader().id != leader && len(v) == 3 && !slices.Contains(v, leader)
		})
		c.untilDone(id, 5*time.Minute)
	})
}

func (c *cluster) machine(id task.NodeID) *machine {
	for _, m := range c.machines {
		if m.id == id {
			return m
		}
	}
	return nil
}
