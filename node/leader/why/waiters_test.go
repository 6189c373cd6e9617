package why

import (
	"strings"
	"testing"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan"
	"lanjobs/task"
)

// The job "heads" fills all slots and has more tasks waiting, and the job "step" waits too.
func TestTasksThatMayWaitForTheirOwnJobsAreNamed(t *testing.T) {
	attached := func(s *task.StageSpec) { s.OnStop = task.OnStopFail }
	running := func(text string) func(*task.StageSpec) { return func(s *task.StageSpec) { s.Run = text } }
	for _, c := range []struct {
		name        string
		heads, step func(*task.StageSpec)
		isNamed     bool
	}{
		{"make with attached steps", running("make"), attached, true},
		{"a script that submits", running("lanjobs submit --wait step.yaml"), nil, true},
		{"other work", running("lanjobs task progress 1"), nil, false},
		{"the other steps of one build", attached, attached, false},
	} {
		cl := newCluster(t, stage(nil))
		cl.do(&fsm.CancelJob{Job: "j"})
		for id := range cl.nodes {
			info := machineInfo(string(id))
			info.Level = fsm.Level
			cl.do(&fsm.RegisterNode{Info: info, Incarnation: 1})
		}
		cl.submit("step", stage(c.step))
		heads := stage(c.heads)
		heads.Shards = 13
		cl.submit("heads", heads)
		cl.do(&fsm.SetJob{Job: "heads", Action: fsm.JobPriority, Priority: 80}) // so its waiting task is ahead of the step
		for i, node := range []string{"leader", "a", "b"} {
			cl.grant("heads", node, 4*i, 4*i+1, 4*i+2, 4*i+3)
		}
		e := New(&plan.View{State: cl.state, Now: cl.state.Clock, Self: "leader", Nodes: cl.nodes}, members{})
		var said string
		for _, w := range e.Job(cl.state.Jobs.Get("step"), func(int, int) bool { return true }) {
			said += w.Why + " [" + w.Fix + "]\n"
		}
		isNamed := strings.Contains(said, "tasks of heads") && strings.Contains(said, "resources.slot=false")
		advisesPriority := strings.Contains(said, "lanjobs priority")
		if isNamed != c.isNamed || advisesPriority == c.isNamed {
			t.Errorf("%s: want resources.slot=false in place of a priority: %v; got:\n%s", c.name, c.isNamed, said)
		}
	}
}
