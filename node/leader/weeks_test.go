package leader

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

// Three people fill a cluster for a week, while machines come and go and the leader changes. The oracle judges every grant.
func TestBusyWeeksRunTheRightJobNext(t *testing.T) {
	for i := range tier.Seeds(t, 12) {
		seed := uint64(tier.FirstSeed()) + uint64(i)
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			playWeek(t, seed, singleTask, singleTask, taskList, pipeline, backup).report(t)
		})
		t.Run(fmt.Sprint("seed=", seed, " with GPUs"), func(t *testing.T) {
			playWeek(t, seed, singleTask, singleTask, taskList, pipeline, training, backup).report(t)
		})
		t.Run(fmt.Sprint("seed=", seed, " with memory and named machines"), func(t *testing.T) {
			named := onOneMachine(machinesOfWeek(seed))
			playWeek(t, seed, singleTask, singleTask, taskList, pipeline, training, backup, hungry, hungry, named, named, onAllCores).report(t)
		})
	}
}

// report fails the test for each broken law.
func (o *oracle) report(t *testing.T) {
	t.Logf("%d grants", len(o.starts))
	for _, law := range slices.Sorted(maps.Keys(o.broken)) {
		t.Errorf("%q is broken %d times, first in %s", law, len(o.broken[law]), o.broken[law][0])
	}
}

func machinesOfWeek(seed uint64) []machineSize {
	return [][]machineSize{fourMachines, oneMachine, fourMachines, oneSlot}[seed%4]
}

func playWeek(t *testing.T, seed uint64, shapes ...jobShape) *oracle {
	const day = 24 * time.Hour
	r := rand.New(rand.NewPCG(seed, 0))
	sizes := machinesOfWeek(seed)
	c := newSimCluster(t, sizes)
	mix := jobMix{threePeople, []int{0, 50, 50, 50, 50, 60, 100}, mixedQueues, shapes}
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

func TestManyJobsLeaveTheNextSlotToAnotherPerson(t *testing.T) {
	withGPU := simStage("main", 1)
	withGPU.Resources.MilliGPU = task.WholeGPU
	kinds := map[string]task.Spec{
		"plain": {Queue: task.DefaultQueue, Stages: singleTask(nil)},
		"queue": {Queue: queueOfTwo, Stages: singleTask(nil)},
		"gpu":   {Queue: task.DefaultQueue, Stages: []task.StageSpec{withGPU}},
	}
	for many := range kinds {
		for one := range kinds {
			t.Run(one+" behind "+many, func(t *testing.T) {
				c := newSimCluster(t, oneSlot)
				for range 200 {
					c.submit("anna", kinds[many])
				}
				c.settle()
				c.submit("ben", kinds[one])
				for !c.reportOne(c.machines[0]) {
					c.tick()
				}
				c.settle()
				if len(c.oracle.starts) != 2 || !strings.HasPrefix(c.oracle.starts[1], "b") {
					t.Errorf("Ben's job is not the second: %v", c.oracle.starts)
				}
			})
		}
	}
}
