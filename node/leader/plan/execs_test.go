package plan_test

import (
	"encoding/json"
	"testing"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan"
	"lanjobs/node/leader/timeouts"
	"lanjobs/task"
)

func anyNode(task.NodeID) bool { return true }

// farmWithExec returns a full machine with waiting work, on which the exec "x" has not started yet.
func farmWithExec(t *testing.T) (f *farm, target *fsm.Lease) {
	f = newFarm(t, withCards("leader"))
	f.submitTo("default", "long", gpuStage(100, 0))
	f.step()
	target = f.leases()[0]
	spec, _ := json.Marshal(task.NewExec(target.Fence, []string{"ls"}))
	f.apply(&fsm.SubmitJob{Job: "x", Spec: spec, Digest: spec})
	return f, target
}

func TestAnExecIsPlacedOnceAndOnlyWhenItsMachineAsks(t *testing.T) {
	f, _ := farmWithExec(t)
	exec := func() *fsm.Job { return f.s.Jobs.Get("x") }
	f.step()
	f.apply(plan.PlaceExecs(f.s, func(task.NodeID) bool { return false })...)
	if exec().Active() != 0 {
		t.Fatal("it was placed although no request could carry it")
	}
	f.apply(plan.PlaceExecs(f.s, anyNode)...)
	if again := plan.PlaceExecs(f.s, anyNode); exec().Active() != 1 || len(again) > 0 {
		t.Errorf("%d run, and %d more are planned", exec().Active(), len(again))
	}
}

// The leader would commit a useless grant again and again.
func TestAnExecWithoutItsTargetIsNotPlaced(t *testing.T) {
	f, target := farmWithExec(t)
	f.step(target)
	if grants := plan.PlaceExecs(f.s, anyNode); len(grants) > 0 {
		t.Errorf("%+v", grants[0])
	}
}

func TestADrainStopsTheTargetAndNotItsExec(t *testing.T) {
	f, _ := farmWithExec(t)
	f.apply(&fsm.SetNode{Node: "leader", Action: fsm.NodeDrain})
	f.apply(plan.PlaceExecs(f.s, anyNode)...)
	if f.s.Jobs.Get("x").Active() != 1 {
		t.Fatal("it has not started")
	}
	for _, l := range f.leases() {
		if _, _, stops := timeouts.StopOrder(f.s, f.s.Clock, l); stops != (l.Ref.Job == "long") {
			t.Errorf("%s must stop: %v", l.Ref.Job, stops)
		}
	}
}

func TestAnExecTeachesNothingAboutItsMachine(t *testing.T) {
	f, _ := farmWithExec(t)
	f.apply(plan.PlaceExecs(f.s, anyNode)...)
	ending := func(o task.Outcome) *fsm.Report {
		usage := task.Usage{Run: task.Minute, CPU: task.Minute, PeakMB: 100, Concurrency: 100}
		return &fsm.Report{Node: "leader", Ended: []task.Report{{Job: "x", Fence: f.s.Jobs.Get("x").Shard(0, 0).Fence, Outcome: o, Usage: usage}}}
	}
	v := f.view()
	v.Before = []fsm.Command{ending(task.Outcome{End: task.EndExited, RunMillis: task.Minute})}
	if learned := plan.Learn(v); len(learned) > 0 {
		t.Errorf("speeds: %+v", learned[0])
	}
	v.Lacks = plan.Lacks{}
	v.NoteReport(ending(task.Outcome{End: task.EndUnmet, Lacks: task.Need{Kind: task.NeedProgram, Name: "./ls"}}), 0)
	if len(v.Lacks) > 0 {
		t.Errorf("lacks: %+v", v.Lacks)
	}
}

func TestAnExecCostsNoTurnUnderANewLeader(t *testing.T) {
	o := newOffice(t, 1, 1)
	o.apply(&fsm.SetQueue{Name: task.DefaultQueue, Max: new(2)})
	for range 2 {
		o.hand("a", 1, pipeline(50, "a"))
		o.hand("b", 1, pipeline(50, "b"))
	}
	spec, _ := json.Marshal(task.NewExec(o.running[0], []string{"ls"}))
	o.apply(&fsm.SubmitJob{Job: "x", Spec: spec, Digest: spec, By: "a@pc"})
	o.apply(plan.PlaceExecs(o.s, anyNode)...)
	o.memory = plan.NewMemory()
	o.wantStarts("a b a b")
}
