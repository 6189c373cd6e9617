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
		cl.upgrade()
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

// The job "head" has one task, which runs on the only machine that fits and fills the queue. The job "step" is submitted meanwhile.
func TestAHolderOfTheQueueThatMayWaitForItsOwnJobIsNamed(t *testing.T) {
	const submits = "lanjobs submit --wait step.yaml"
	onA := func(script string) task.StageSpec {
		return stage(func(s *task.StageSpec) {
			s.Shards = 1
			s.Run = script
			s.Require = []task.Requirement{{Label: "node", Op: task.OpEqual, Values: []string{"a"}}}
		})
	}
	for _, c := range []struct {
		name    string
		limit   fsm.SetQueue
		script  string
		isNamed bool
	}{
		{"a lock of the cluster", fsm.SetQueue{Max: new(1)}, submits, true},
		{"a lock of each machine", fsm.SetQueue{PerMachine: new(1)}, submits, true},
		{"other work", fsm.SetQueue{Max: new(1)}, "./backup", false},
		{"a queue with room", fsm.SetQueue{Max: new(2)}, submits, false},
	} {
		cl := newCluster(t, stage(nil))
		cl.upgrade()
		c.limit.Name = task.DefaultQueue
		cl.do(&c.limit)
		cl.submit("head", onA(c.script))
		cl.grant("head", "a", 0)
		cl.submit("step", onA("x"))
		e := New(&plan.View{State: cl.state, Now: cl.state.Clock, Self: "leader", Nodes: cl.nodes}, members{})
		var said string
		for _, w := range e.Job(cl.state.Jobs.Get("step"), func(int, int) bool { return true }) {
			said += w.Why + " [" + w.Fix + "]\n"
		}
		if strings.Contains(said, "held by head") != c.isNamed {
			t.Errorf("%s: want the holder named: %v; got:\n%s", c.name, c.isNamed, said)
		}
	}
}
