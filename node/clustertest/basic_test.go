package clustertest

import (
	"fmt"
	"testing"
	"time"

	"lanjobs/task"
)

func TestOneMachineRunsAJob(t *testing.T) {
	run(t, 1, func(c *cluster) {
		id := c.submit("j1", stage("a", 3, task.DefaultTTL), stage("b", 1, task.DefaultTTL, "a"))
		c.untilDone(id, time.Minute)
	})
}

// The leader's machine gets work only while the others are full, and then uses all its slots.
func TestLeaderWorksOnlyWhenOthersAreFull(t *testing.T) {
	run(t, 3, func(c *cluster) {
		for shards, works := range map[int]bool{4: false, 12: true} { // the others have two slots each
			id := c.submit(fmt.Sprint("j", shards), stage("a", shards, task.DefaultTTL), stage("b", 1, task.DefaultTTL, "a"))
			most := 0
			c.until(2*time.Minute, "done", func() bool {
				l := c.leader()
				_, held := c.ledger(l.id)
				most = max(most, held)
				return c.state(id).Final()
			})
			if want := map[bool]int{true: 2}[works]; most != want {
				t.Errorf("%d shards: the leader ran %d at once, not %d", shards, most, want)
			}
		}
	})
}

// A machine that was switched off has free slots until it counts as silent. The leader's machine must not wait for them.
func TestLeaderWorksWhenTheOtherMachineIsOff(t *testing.T) {
	run(t, 2, func(c *cluster) {
		c.untilDone(c.submit("before", stage("a", 1, task.DefaultTTL)), time.Minute)
		for _, m := range c.machines {
			if m != c.leader() {
				m.crash()
			}
		}
		time.Sleep(time.Second) // wait until the crashed machine's connection has closed
		id := c.submit("after", stage("a", 1, task.DefaultTTL))
		c.until(10*time.Second, "the leader's machine works", func() bool {
			_, held := c.ledger(c.leader().id)
			return held > 0 || c.state(id).Final()
		})
	})
}
