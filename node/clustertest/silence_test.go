package clustertest

import (
	"testing"
	"time"

	"lanjobs/task/system/systemtest/tier"
)

// The time without a leader counts from the loss of the leader, not from the previous call of Leaderless.
func TestLeaderlessTimeCountsFromLossOfLeader(t *testing.T) {
	tier.Slow(t)
	run(t, 3, func(c *cluster) {
		l := c.leader()
		time.Sleep(10 * time.Minute)
		for _, m := range c.machines {
			if s := m.core.Raft.Leaderless(); s != 0 {
				t.Errorf("%s knows a leader and counts %s without one", m.id, s)
			}
		}
		for _, m := range c.machines {
			if m != l {
				c.net.Isolate(m.id)
			}
		}
		time.Sleep(time.Minute)
		for _, m := range c.machines {
			if s := m.core.Raft.Leaderless(); s > time.Minute || s < 50*time.Second {
				t.Errorf("%s counts %s without a leader, a minute after the cut", m.id, s)
			}
		}
		c.net.Heal()
		c.until(time.Minute, "a leader known to all", func() bool {
			for _, m := range c.machines {
				if m.core.Raft.LeaderID() == "" {
					return false
				}
			}
			return true
		})
		for _, m := range c.machines {
			if s := m.core.Raft.Leaderless(); s != 0 {
				t.Errorf("%s knows a leader again and counts %s without one", m.id, s)
			}
		}
	})
}
