package why

import (
	"strings"
	"testing"

	"lanjobs/node/leader/plan"
	"lanjobs/task"
)

func TestNewJobIsNotWarnedOfWhatWasMissingForAnother(t *testing.T) {
	c := newCluster(t, stage(nil))
	spec := &task.Spec{Queue: "default", Stages: []task.StageSpec{stage(func(s *task.StageSpec) { s.Programs = []string{"flac"} })}}
	lacks := plan.Lacks{}
	for _, n := range c.state.Nodes.Members() {
		lacks.Note(n.Info.ID, &spec.Stages[0], task.Outcome{Message: "no program flac"}, c.state.Clock, 0)
	}
	e := New(&plan.View{State: c.state, Now: c.state.Clock, Self: "leader", Nodes: c.nodes, Lacks: lacks}, members{})
	if got := e.CannotRun(spec); !strings.Contains(got, "no program flac") {
		t.Errorf("a waiting job: %q", got)
	}
	if got := e.CannotRunNew(spec); got != "" {
		t.Errorf("a new job: %q", got)
	}
}

func TestJobWithItsOwnPathIsNotWarnedOfWhatOthersMiss(t *testing.T) {
	c := newCluster(t, stage(nil))
	usual := stage(func(s *task.StageSpec) { s.Programs = []string{"flac"} })
	own := usual
	own.Env = []task.KV{{Name: "PATH", Value: "/opt/bin"}}
	lacks := plan.Lacks{}
	for _, n := range c.state.Nodes.Members() {
		lacks.Note(n.Info.ID, &usual, task.Outcome{Message: "no program flac"}, c.state.Clock, 0)
	}
	e := New(&plan.View{State: c.state, Now: c.state.Clock, Self: "leader", Nodes: c.nodes, Lacks: lacks}, members{})
	if e.CannotRun(&task.Spec{Queue: "default", Stages: []task.StageSpec{usual}}) == "" {
		t.Error("no warning with the usual PATH")
	}
	if got := e.CannotRun(&task.Spec{Queue: "default", Stages: []task.StageSpec{own}}); got != "" {
		t.Errorf("with its own PATH: %q", got)
	}
}
