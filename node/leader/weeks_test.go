package leader

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"lanjobs/task/system/systemtest/tier"
)

// Three people fill a cluster for a week, while machines come and go and the leader changes. The oracle judges every grant.
func TestBusyWeeksRunTheRightJobNext(t *testing.T) {
	for i := range tier.Seeds(12) {
		seed := uint64(tier.FirstSeed()) + uint64(i)
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			o := playWeek(t, seed)
			t.Logf("%d grants", len(o.starts))
			for _, law := range slices.Sorted(maps.Keys(o.broken)) {
				t.Errorf("%q is broken %d times, first in %s", law, len(o.broken[law]), o.broken[law][0])
			}
		})
	}
}

func playWeek(t *testing.T, seed uint64) *oracle {
	const day = 24 * time.Hour
	r := rand.New(rand.NewPCG(seed, 0))
	sizes := [][]machineSize{fourMachines, oneMachine, fourMachines, oneSlot}[seed%4]
	c := newSimCluster(t, sizes)
	mix := jobMix{threePeople, []int{0, 50, 50, 50, 50, 60, 100}, mixedQueues, []jobShape{singleTask, singleTask, taskList, pipeline, training, backup}}
	slots := 0
	for _, size := range sizes {
		slots += size.slots
	}
	for c.clock.now < 7*day {
		c.tick()
		// The jobs of eight hours fill the slots for most of the day.
		isWorkingTime := c.clock.now%day < 8*time.Hour
		if isWorkingTime && r.IntN(11) < slots {
			mix.submit(c, r, drawOne(r, []int{1, 1, 1, 1, 1, 1, 2, 8}))
		}
		c.reportAll(r)
		c.disturb(r)
	}
	for _, m := range c.machines {
		if m.away {
			c.tick()
			c.boot(m)
		}
	}
	c.finishJobs(r)
	return c.oracle
}

// disturb sometimes lets a machine leave, return or become the leader.
func (c *simCluster) disturb(r *rand.Rand) {
	m := drawOne(r, c.machines)
	chance := r.IntN(100)
	switch {
	case m.away:
		if chance < 20 {
			c.boot(m)
		}
	case chance == 0:
		c.elect(m.info.ID)
	case m.info.ID == c.term.cfg.Self:
	case chance == 1:
		c.suspend(m)
	case chance == 2:
		c.switchOff(m)
	}
}
