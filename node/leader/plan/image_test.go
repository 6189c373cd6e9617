package plan_test

import (
	"testing"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan"
	"lanjobs/node/leader/plan/plantest"
	"lanjobs/task"
)

func onlyImage(s *task.StageSpec) { s.Setup, s.Image = "", "built-here" }

func TestShardsGoToTheMachineThatHasTheImage(t *testing.T) {
	b := newSetupBoard(t, onlyImage, "a", "b")
	if b.run(task.Hour); b.job().State != task.JobSucceeded || b.rounds["b"] != 3 {
		t.Errorf("the job is %s after %v pulls", b.job().State, b.rounds)
	}
}

func TestStageFailsIfNoMachineCanPullItsImage(t *testing.T) {
	b := newSetupBoard(t, onlyImage, "a", "b")
	b.lacks.Note("c", &b.job().Spec.Stages[0], task.Outcome{Message: "neither docker nor podman works"}, b.s.Clock, 0)
	if b.run(task.Minute); b.job().State != task.JobFailed || !b.job().EndedBySetup(0) {
		t.Errorf("the job is %s after %v pulls", b.job().State, b.rounds)
	}
}

func TestShellOfAnImageIsNotAskedOfTheMachine(t *testing.T) {
	n := plantest.Node("a")
	n.Level, n.Shells = fsm.Level, []string{"sh"}
	b := newBoard(t, n)
	v := &plan.View{State: b.s, Nodes: map[task.NodeID]plan.Presence{"a": {Want: 1, Heard: true}}, Memory: plan.NewMemory(), Lacks: plan.Lacks{}}
	v.Lacks.Note("a", &task.StageSpec{Run: "x", Shell: "bash"}, task.Outcome{Message: "shell bash: not found"}, b.s.Clock, 0)
	for _, st := range []task.StageSpec{{Run: "#!/bin/bash\nx", Shell: "auto"}, {Run: "x", Shell: "bash"}} {
		outside := plan.Fits(v, task.DefaultQueue, &st)[0].Kind
		st.Image = "bash"
		if inside := plan.Fits(v, task.DefaultQueue, &st)[0].Kind; outside != plan.KindLacks || inside != "" {
			t.Errorf("%+v: %q without the image, %q with it", st, outside, inside)
		}
	}
}
