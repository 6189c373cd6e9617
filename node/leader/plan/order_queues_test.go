package plan_test

import (
	"slices"
	"testing"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan"
	"lanjobs/task"
)

func TestRunningListsOfTwoPeopleFillTheSlotsInFewEntries(t *testing.T) {
	o := newOffice(t, 10, 10, 10, 10)
	o.store("a", 1, onAPartOfTheGPU(100, longList(50, "a")))
	o.store("b", 1, onAPartOfTheGPU(100, longList(50, "b")))
	if entries := o.fill(); entries > 3 || len(o.started) != 40 {
		t.Errorf("%d entries have started %d tasks, want 3 for 40", entries, len(o.started))
	}
}

func TestAWaitingGPUTaskDoesNotSlowDownAWideQueue(t *testing.T) {
	o := newOffice(t, 40)
	wide := fsm.SetQueue{Max: new(100)}
	o.hand("a", 2, o.queued(wide, onTheGPU(pipeline(50, "a"))))
	o.store("b", 1, o.queued(wide, longList(50, "b")))
	if entries := o.fill(); entries > 3 || len(o.started) != 40 {
		t.Errorf("%d entries have started %d tasks, want 3 for 40", entries, len(o.started))
	}
}

func TestTurnsAtTheGPUDoNotRestartTheScan(t *testing.T) {
	o := newOffice(t, 2)
	o.store("a", 20, onTheGPU(pipeline(50, "a")))
	o.store("b", 20, onTheGPU(pipeline(50, "b")))
	o.store("c", 3000, onlyOn("away", pipeline(40, "stuck")))
	o.hand("c", 1, pipeline(40, "last"))
	for range 10 {
		o.endOldest()
	}
	if !slices.Contains(o.started, "last") {
		t.Errorf("a slot stays free while only %q start", o.started)
	}
}

func TestTheLeaderRestsIfNobodyAsksAfterATurnAtTheGPU(t *testing.T) {
	o := newOffice(t, 2)
	o.store("a", 1, onTheGPU(pipeline(50, "a")))
	o.hand("b", 1, onTheGPU(pipeline(50, "b")))
	v := o.view()
	clear(v.Nodes)
	plan.Place(v)
	if o.memory.More() {
		t.Error("Place asks for another call, although no machine asks for work")
	}
}

func TestTheTurnAtAGPUChangesWithEachGrant(t *testing.T) {
	o := newOffice(t, 2)
	o.store("a", 1, onAPartOfTheGPU(500, pipeline(50, "a1")))
	o.store("b", 1, onTheGPU(pipeline(50, "b")))
	o.store("a", 1, onAPartOfTheGPU(500, pipeline(50, "a2")))
	o.fill()
	o.wantStarts("a1 b a2")
}

func TestReservationInAFullQueueLetsNoLowerPriorityPass(t *testing.T) {
	o := newOffice(t, 3)
	o.store("a", 2, o.queued(fsm.SetQueue{Max: new(1)}, onAPartOfTheGPU(500, pipeline(60, "high"))))
	o.store("a", 1, onAPartOfTheGPU(500, pipeline(50, "middle")))
	o.store("a", 1, pipeline(40, "low"))
	o.fill()
	o.wantStarts("high middle low")
}

// The whole GPU is next in the lock, so the part that would fit cannot start either.
func TestNoSlotIsKeptBehindALargeTaskInALock(t *testing.T) {
	for _, lock := range []fsm.SetQueue{{Max: new(1)}, {PerMachine: new(1)}} {
		o := newOfficeWithGPUs(t, 2, 3)
		o.hand("a", 2, onAPartOfTheGPU(600, pipeline(50, "running")))
		o.store("a", 1, o.queued(lock, onTheGPU(pipeline(50, "whole"))))
		o.store("a", 1, o.queued(lock, onAPartOfTheGPU(400, pipeline(50, "part"))))
		o.hand("a", 1, pipeline(0, "low"))
		o.wantStarts("running running low whole part")
	}
}

func TestATurnAtOneGPUGivesNoClaimToAnother(t *testing.T) {
	o := newOffice(t, 2, 1)
	o.hand("a", 1, onlyOn("n1", onTheGPU(pipeline(50, "a1"))))
	o.endOldest()
	o.hand("b", 1, onlyOn("n1", pipeline(50, "b1")))
	o.endOldest()
	o.hand("c", 1, onlyOn("n0", pipeline(50, "c")))
	o.store("a", 1, onTheGPU(pipeline(50, "a2")))
	o.store("b", 1, onlyOn("away", pipeline(50, "stuck")))
	o.store("b", 1, onlyOn("n1", onTheGPU(pipeline(50, "b2"))))
	o.fill()
	o.wantStarts("a1 b1 c b2 a2")
}

// b has had no GPU and then no slot on n0, and so has both turns.
func TestEachResourceClassHasItsOwnTurnsInAQueue(t *testing.T) {
	o := newOffice(t, 3, 3)
	two := fsm.SetQueue{Max: new(2)}
	o.hand("a", 20, o.queued(two, onlyOn("n0", onAPartOfTheGPU(500, pipeline(50, "a")))))
	o.store("b", 1, o.queued(two, onlyOn("n0", pipeline(50, "plain"))))
	o.hand("b", 1, o.queued(two, onlyOn("n1", onTheGPU(pipeline(50, "gpu")))))
	o.wantStarts("a a gpu plain a")
}

// b offers the GPU task first, and has had the GPU last.
func TestAPersonsHeadDecidesTheirTurnOnAMachine(t *testing.T) {
	o := newOffice(t, 4)
	two := fsm.SetQueue{PerMachine: new(2)}
	o.hand("b", 1, o.queued(two, onAPartOfTheGPU(100, pipeline(50, "b1"))))
	o.hand("a", 1, o.queued(two, pipeline(50, "a1")))
	o.store("a", 1, o.queued(two, onAPartOfTheGPU(100, pipeline(50, "a2"))))
	o.store("b", 1, o.queued(two, pipeline(50, "plain")))
	o.hand("b", 1, o.queued(two, onAPartOfTheGPU(100, pipeline(50, "b2"))))
	o.wantStarts("b1 a1 a2 b2 plain")
}

// The retry would rather run on n1. If it gave up its turn on n0 for that, the jobs of a would pass the queue's place from one to the next.
func TestARetryKeepsItsTurnAtAPlaceInAQueue(t *testing.T) {
	o := newOffice(t, 2, 2)
	two := fsm.SetQueue{Max: new(2)}
	o.store("a", 20, o.queued(two, onlyOn("n0", onAPartOfTheGPU(500, pipeline(50, "a")))))
	retry := o.store("b", 1, o.queued(two, onAPartOfTheGPU(500, pipeline(50, "retry"))))
	lost := o.apply(&fsm.Grant{Node: "n0", Incarnation: 1, Job: retry, Shards: []int{0}, GPUs: []int{0}})[0].Fences
	for o.s.Leases.Get(lost[0]) != nil {
		o.lead(fsm.MaxElapsed, &fsm.Expire{Fences: lost})
	}
	o.fill()
	o.wantStarts("a retry a")
}

func TestARetryTakesItsTurnInAQueueOnAnotherMachine(t *testing.T) {
	o := newOffice(t, 2, 2)
	two := fsm.SetQueue{Max: new(2)}
	o.store("a", 20, o.queued(two, onlyOn("n0", onAPartOfTheGPU(500, pipeline(50, "a")))))
	retry := o.store("b", 1, o.queued(two, onAPartOfTheGPU(500, pipeline(50, "retry"))))
	fence := o.apply(&fsm.Grant{Node: "n0", Incarnation: 1, Job: retry, Shards: []int{0}, GPUs: []int{0}})[0].Fences[0]
	failed := task.Report{Job: retry, Fence: fence, Outcome: task.Outcome{End: task.EndExited, ExitCode: 1}}
	o.apply(&fsm.Report{Node: "n0", Ended: []task.Report{failed}})
	o.lead(fsm.MaxElapsed)
	if o.s.Jobs.BySeq(o.s.Jobs.NextSeq()-1).Grantable(0) == 0 {
		t.Fatal("the retry is not ready")
	}
	o.fill()
	o.wantStarts("a retry a")
}

func TestARetryTakesItsTurnInAQueueWhereItFindsRoom(t *testing.T) {
	o := newOffice(t, 3, 2)
	two := fsm.SetQueue{Max: new(2)}
	o.store("a", 20, o.queued(two, onlyOn("n0", onAPartOfTheGPU(250, pipeline(50, "a")))))
	retry := o.store("b", 1, o.queued(two, onTheGPU(pipeline(50, "retry"))))
	lost := o.apply(&fsm.Grant{Node: "n0", Incarnation: 1, Job: retry, Shards: []int{0}, GPUs: []int{0}})[0].Fences
	for o.s.Leases.Get(lost[0]) != nil {
		o.lead(fsm.MaxElapsed, &fsm.Expire{Fences: lost})
	}
	busy := o.store("c", 1, onAPartOfTheGPU(500, pipeline(50, "busy")))
	o.apply(&fsm.Grant{Node: "n0", Incarnation: 1, Job: busy, Shards: []int{0}, GPUs: []int{0}})
	o.fill()
	o.wantStarts("a retry a")
}
