package plan_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan"
	"lanjobs/task"
)

// This file has scenes in which a simpler order would starve somebody, or change the order of one person's jobs.

func needing(r task.Resources, spec task.Spec) task.Spec {
	spec.Stages[0].Resources = r
	return spec
}

// endOn lets the oldest task of a machine succeed, if it has one.
func (o *office) endOn(machine task.NodeID) {
	o.t.Helper()
	if at := slices.IndexFunc(o.running, func(f task.Fence) bool { return o.s.Leases.Get(f).Node == machine }); at >= 0 {
		fence := o.running[at]
		o.running = slices.Insert(slices.Delete(o.running, at, at+1), 0, fence)
		o.endOldest()
	}
}

// wantStartWithin ends tasks on some machines in rotation, and fails if a stage has not started after some ends.
func (o *office) wantStartWithin(name string, ends int, machines ...task.NodeID) {
	o.t.Helper()
	for i := 0; i < ends && !slices.Contains(o.started, name); i++ {
		o.endOn(machines[i%len(machines)])
	}
	if !slices.Contains(o.started, name) {
		o.t.Errorf("%s has not started after %d ends: %q", name, ends, o.started)
	}
}

func TestALargeJobKeepsItsTurnWhileItsPersonStartsSmallerOnes(t *testing.T) {
	for name, c := range map[string]struct{ large, small task.Resources }{
		"GPU":       {task.Resources{MilliGPU: 1000}, task.Resources{MilliGPU: 500}},
		"memory":    {task.Resources{MemoryMB: 60 * gib}, task.Resources{MemoryMB: 30 * gib}},
		"all cores": {task.Resources{MilliCPU: 8000}, task.Resources{MilliCPU: 3000}},
	} {
		for _, machines := range [][]task.NodeID{{"n0", "n1"}, {"n1", "n0"}} {
			t.Run(fmt.Sprint(name, machines), func(t *testing.T) {
				o := newOffice(t, 4, 4)
				o.hand("a", 50, needing(c.small, pipeline(50, "a")))
				o.store("b", 1, needing(c.large, pipeline(50, "large")))
				o.hand("b", 50, needing(c.small, pipeline(50, "b")))
				o.wantStartWithin("large", 4, machines...)
			})
		}
	}
}

func TestAColleaguesWaitingJobChangesNobodysOwnOrder(t *testing.T) {
	o := newOffice(t, 1, 1)
	o.hand("a", 1, onlyOn("n0", pipeline(50, "on0")))
	o.hand("a", 1, onlyOn("n1", pipeline(50, "on1")))
	o.store("b", 1, onlyOn("away", pipeline(50, "stuck")))
	o.store("b", 1, onlyOn("n1", pipeline(50, "b")))
	o.store("a", 1, pipeline(50, "anywhere"))
	o.store("a", 20, onlyOn("n0", pipeline(50, "on0")))
	o.hand("a", 20, onlyOn("n1", pipeline(50, "on1")))
	o.wantStarts("on0 on1 anywhere b on0")
}

func TestWorkOnAnotherMachineCostsNoTurn(t *testing.T) {
	lock := fsm.SetQueue{PerMachine: new(1)}
	for name, edit := range map[string]func(*office, task.Spec) task.Spec{
		"plain":          func(_ *office, spec task.Spec) task.Spec { return spec },
		"GPU":            func(_ *office, spec task.Spec) task.Spec { return onTheGPU(spec) },
		"memory":         func(_ *office, spec task.Spec) task.Spec { return needing(task.Resources{MemoryMB: gib}, spec) },
		"in a lock":      func(o *office, spec task.Spec) task.Spec { return o.queued(lock, spec) },
		"GPUs in a lock": func(o *office, spec task.Spec) task.Spec { return o.queued(lock, onTheGPU(spec)) },
	} {
		t.Run(name, func(t *testing.T) {
			o := newOffice(t, 1, 1)
			o.hand("b", 40, onlyOn("n1", pipeline(50, "b")))
			o.hand("a", 200, edit(o, onlyOn("n0", pipeline(50, "elsewhere"))))
			late := onlyOn("n1", pipeline(50, "late"))
			if strings.Contains(name, "lock") {
				late = o.queued(lock, late)
			}
			o.hand("a", 1, late)
			o.wantStartWithin("late", 2, "n0", "n1")
		})
	}
}

func TestManyQueuesGiveAPersonNoFurtherTurns(t *testing.T) {
	for _, limit := range []int{1, 2} {
		o := newOffice(t, 1)
		for i := range 30 {
			spec := pipeline(50, "a")
			spec.Queue = fmt.Sprint("db", i%10)
			o.apply(&fsm.SetQueue{Name: spec.Queue, Max: &limit})
			o.hand("a", 1, spec)
		}
		o.hand("b", 20, pipeline(50, "b"))
		o.wantStarts("a b a b a b a b")
	}
}

func TestAJobInALockKeepsItsPlaceAmongThoseOfItsPerson(t *testing.T) {
	for _, colleagues := range []int{0, 1} {
		o := newOffice(t, 1)
		o.store("b", colleagues, onlyOn("away", pipeline(50, "stuck")))
		o.hand("a", 2, pipeline(50, "before"))
		o.hand("a", 1, o.queued(fsm.SetQueue{Max: new(1)}, pipeline(50, "locked")))
		o.hand("a", 1, pipeline(50, "after"))
		o.wantStarts("before before locked after")
	}
}

func TestALargeJobPassesNobodyInItsLock(t *testing.T) {
	for _, lock := range []fsm.SetQueue{{Max: new(1)}, {PerMachine: new(1)}} {
		o := newOffice(t, 4)
		o.hand("a", 1, o.queued(lock, pipeline(50, "hold")))
		o.hand("a", 1, o.queued(lock, pipeline(50, "dump")))
		o.hand("a", 1, o.queued(lock, needing(task.Resources{MemoryMB: gib}, pipeline(50, "pack"))))
		o.wantStarts("hold dump pack")
	}
}

func TestNoLargeStageRunsInsideABackupOfItsLock(t *testing.T) {
	for large := range 3 {
		o := newOffice(t, 2)
		lock := fsm.SetQueue{Max: new(1)}
		first := pipeline(50, "stop1", "copy1", "start1")
		first.Stages[large].Resources.MemoryMB = 2 * gib
		o.hand("a", 1, o.queued(lock, first))
		o.hand("a", 1, o.queued(lock, needing(task.Resources{MemoryMB: gib}, pipeline(50, "stop2", "copy2", "start2"))))
		o.lead(task.Second)
		o.wantStarts("stop1 copy1 start1 stop2 copy2 start2")
	}
}

func TestATaskWithoutASlotLeavesAReservedVacancy(t *testing.T) {
	for _, slots := range []int{1, 4} {
		o := newOffice(t, slots)
		two := fsm.SetQueue{Max: new(2)}
		o.hand("a", 1, o.queued(two, needing(task.Resources{MemoryMB: 40 * gib}, pipeline(50, "running"))))
		o.store("a", 1, o.queued(two, needing(task.Resources{MemoryMB: 40 * gib}, pipeline(80, "large"))))
		o.hand("a", 1, o.queued(two, needing(task.Resources{NoSlot: true}, pipeline(20, "light"))))
		o.wantStarts("running")
		o.wantStartWithin("large", 1, "n0")
	}
}

func TestATaskWithoutASlotStartsBehindManyBlockedJobs(t *testing.T) {
	o := newOffice(t, 1)
	o.store("a", 3000, onlyOn("away", pipeline(80, "stuck")))
	o.hand("a", 1, needing(task.Resources{NoSlot: true}, pipeline(20, "light")))
	o.wantStarts("light")
}

func TestANewLeaderReadsTheTurnsFromTheOrderOfStarts(t *testing.T) {
	for _, machines := range [][]string{{"n0", "n1"}, {"n1", "n0"}} {
		o := newOffice(t, 1, 1, 1)
		o.hand("a", 1, onlyOn(machines[0], pipeline(50, "a")))
		o.hand("b", 1, onlyOn(machines[1], pipeline(50, "b")))
		o.store("b", 5, pipeline(50, "b"))
		o.store("a", 5, pipeline(50, "a"))
		o.memory = plan.NewMemory()
		o.fill()
		o.wantStarts("a b a")
	}
}

func TestGPUJobsOnDifferentMachinesTakeTurnsInAQueue(t *testing.T) {
	o := newOffice(t, 3, 3)
	two := fsm.SetQueue{Max: new(2)}
	o.hand("a", 20, o.queued(two, onlyOn("n0", onAPartOfTheGPU(500, pipeline(50, "a")))))
	o.hand("b", 1, o.queued(two, onlyOn("n1", onTheGPU(pipeline(50, "b")))))
	o.wantStarts("a a b a")
}

func TestWorkOutsideAQueueCostsNoTurnInIt(t *testing.T) {
	o := newOffice(t, 2, 1)
	two := fsm.SetQueue{Max: new(2)}
	o.hand("a", 50, onlyOn("n1", pipeline(50, "outside")))
	o.hand("b", 50, o.queued(two, onlyOn("n0", pipeline(50, "b"))))
	o.hand("a", 1, o.queued(two, pipeline(50, "inside")))
	o.wantStartWithin("inside", 2, "n1", "n0")
}

func TestManyBlockedJobsLeaveAColleagueAReservation(t *testing.T) {
	o := newOfficeWithGPUs(t, 16, 20, 20, 20, 20, 20)
	o.hand("c", 1, onlyOn("n0", needing(task.Resources{MemoryMB: 30 * gib}, longList(40, "small"))))
	o.hand("a", 300, onTheGPU(pipeline(50, "gpu")))
	large := o.hand("b", 1, onlyOn("n0", needing(task.Resources{MemoryMB: 60 * gib}, pipeline(50, "large"))))
	if reasons := plan.Explain(o.view(), large, 0, 0); !reasons[0].Keeps {
		t.Errorf("n0 holds no room: %+v", reasons[0])
	}
}

func TestUrgentWorkGetsTheMemoryOfAnEndingTask(t *testing.T) {
	o := newOffice(t, 3)
	o.hand("a", 1, needing(task.Resources{MemoryMB: 40 * gib}, pipeline(0, "first")))
	o.hand("a", 1, longList(0, "bulk"))
	o.hand("a", 1, needing(task.Resources{MemoryMB: 40 * gib}, pipeline(100, "urgent")))
	o.wantStarts("first bulk bulk urgent")
}

// The two examples of docs/guides/team.md.
func TestTheExamplesOfTheGuide(t *testing.T) {
	o := newOffice(t, 1)
	o.hand("anna", 3, pipeline(50, "anna"))
	o.hand("ben", 2, pipeline(50, "ben"))
	o.hand("carla", 1, pipeline(80, "carla"))
	o.wantStarts("anna carla ben anna ben anna")

	o = newOffice(t, 4)
	o.hand("anna", 3, onAPartOfTheGPU(500, pipeline(50, "half")))
	o.hand("ben", 1, onTheGPU(pipeline(50, "whole")))
	o.hand("anna", 1, pipeline(50, "plain"))
	o.wantStarts("half half plain whole half")
}

func TestListsShareOneSlotBesideAColleague(t *testing.T) {
	for _, memoryMB := range []int{0, gib} {
		o := newOffice(t, 1)
		o.hand("a", 1, longList(50, "list"))
		o.hand("b", 1, longList(50, "b"))
		o.hand("a", 1, needing(task.Resources{MemoryMB: memoryMB}, pipeline(50, "late")))
		o.wantStartWithin("late", 2, "n0")
		o.wantStartWithin("b", 2, "n0")
	}
}

func TestUrgentWorkReservesTheMachineOfAnEndingTask(t *testing.T) {
	for _, ends := range []task.NodeID{"n0", "n1"} {
		o := newOffice(t, 1, 1)
		o.hand("a", 1, longList(0, "bulk"))
		o.hand("a", 1, needing(task.Resources{MilliCPU: 2000}, pipeline(100, "urgent")))
		o.wantStartWithin("urgent", 1, ends)
	}
}

// The job in the lock has the oldest turn of all, because its person has started nothing on n0. But that person offers the older job.
func TestAJobInALockPassesNobodyWithATurnOfItsOwn(t *testing.T) {
	for colleagues, want := range []string{"c b a anywhere locked", "c b a b anywhere locked"} {
		o := newOffice(t, 1, 1, 1)
		o.hand("c", 1, onlyOn("n0", pipeline(50, "c")))
		o.hand("b", 1, onlyOn("n1", pipeline(50, "b")))
		o.hand("a", 1, onlyOn("n2", pipeline(50, "a")))
		o.store("a", 1, pipeline(50, "anywhere"))
		o.store("a", 1, o.queued(fsm.SetQueue{Max: new(1)}, onlyOn("n0", pipeline(50, "locked"))))
		o.hand("b", colleagues, pipeline(50, "b"))
		for range colleagues + 2 {
			o.endOn("n0")
		}
		o.wantStarts(want)
	}
}

// A memory job waits for no CPU, so its hold alone keeps none. A GPU job behind such holds counts theirs.
func TestReservedCPUsLeaveASlotFreeOnlyForAJobThatWaitsForThem(t *testing.T) {
	for gpuJobs, want := range []string{"running plain", "running"} {
		o := newOffice(t, 3)
		o.hand("a", 1, needing(task.Resources{MemoryMB: gib, MilliGPU: 1000}, pipeline(80, "running")))
		o.store("a", 3, needing(task.Resources{MemoryMB: gib, MilliGPU: 200}, pipeline(80, "memory")))
		o.store("a", gpuJobs, onAPartOfTheGPU(200, pipeline(80, "gpu")))
		o.hand("a", 1, pipeline(0, "plain"))
		if got := strings.Join(o.started, " "); got != want {
			t.Errorf("with %d GPU jobs the starts are %q, want %q", gpuJobs, got, want)
		}
	}
}

// Both machines become empty in one entry, and the next stage of the urgent job may take either.
func TestALowerPriorityLeavesEachMachineThatEndingTasksEmpty(t *testing.T) {
	o := newOffice(t, 2, 2)
	allCores := task.Resources{MilliCPU: 4000}
	o.hand("a", 1, onlyOn("n0", needing(allCores, pipeline(60, "first"))))
	o.hand("a", 1, pipeline(100, "urgent1", "urgent2"))
	o.hand("a", 1, needing(allCores, pipeline(60, "second")))
	o.hand("a", 1, onlyOn("n1", needing(task.Resources{MemoryMB: gib}, pipeline(50, "low"))))
	o.commit(o.reportOldest(), o.reportOldest())
	o.fill()
	if got := strings.Join(o.started, " "); got != "first urgent1 urgent2 second low" {
		t.Errorf("the starts are %q", got)
	}
}

// The GPU job holds one vacancy of the queue, and the ending task gives back the other.
func TestUrgentWorkGetsTheSlotOfATaskThatEndsBesideAReservedVacancy(t *testing.T) {
	o := newOffice(t, 1, 1)
	two := fsm.SetQueue{Max: new(2)}
	o.hand("a", 1, o.queued(two, onlyOn("n0", pipeline(50, "ending"))))
	o.hand("a", 1, onlyOn("n1", onTheGPU(pipeline(50, "busy"))))
	o.store("a", 1, o.queued(two, onlyOn("n1", onTheGPU(pipeline(100, "gpu")))))
	o.store("a", 1, o.queued(two, pipeline(100, "urgent")))
	o.hand("a", 1, pipeline(50, "low"))
	o.wantStarts("ending busy urgent")
}

// A cleanup starts before any hold is made, so it cannot tell from the holds whose turn is kept.
func TestACleanupLeavesALargeJobItsKeptTurn(t *testing.T) {
	o := newOffice(t, 4, 4)
	o.hand("a", 2, onlyOn("n0", onAPartOfTheGPU(500, pipeline(50, "a"))))
	o.hand("a", 1, onAPartOfTheGPU(500, pipeline(50, "a")))
	o.hand("b", 1, onlyOn("n1", pipeline(50, "stop", "start")))
	o.hand("a", 50, onAPartOfTheGPU(500, pipeline(50, "a")))
	o.store("b", 1, onTheGPU(pipeline(50, "large")))
	o.hand("b", 1, onAPartOfTheGPU(500, pipeline(50, "b")))
	o.wantStartWithin("large", 4, "n0", "n1", "n1", "n0")
}
