package why

import (
	"testing"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan"
	"lanjobs/task"
)

func TestAFailureNamesEachMachineWithThatError(t *testing.T) {
	for firstCode, want := range map[int]string{4: "failed: exit 4 on a, b", 3: "failed: exit 4 on a"} {
		c := newCluster(t, stage(nil))
		c.submit("s", stage(func(s *task.StageSpec) { s.Shards, s.Retry.Attempts, s.Retry.Initial = 1, 2, 0 }))
		fail := func(node string, code int) {
			outcome := task.Outcome{End: task.EndExited, ExitCode: code}
			c.do(&fsm.Report{Node: task.NodeID(node), Ended: []task.Report{{Job: "s", Fence: c.grant("s", node, 0)[0], Outcome: outcome}}})
		}
		fail("b", firstCode)
		fail("a", 4)
		explainer := New(&plan.View{State: c.state, Now: c.state.Clock, Self: "leader", Nodes: c.nodes}, members{})
		if got := explainer.Failure(c.state.Jobs.Get("s")); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestARestartNamesItsMachineOnce(t *testing.T) {
	c := newCluster(t, stage(nil))
	c.submit("s", stage(nil))
	outcome := task.Outcome{End: task.EndGuardDied, Message: "a was restarted, or its lanjobs was killed"}
	c.do(&fsm.Report{Node: "a", Ended: []task.Report{{Job: "s", Fence: c.grant("s", "a", 0)[0], Outcome: outcome}}})
	explainer := New(&plan.View{State: c.state, Now: c.state.Clock, Self: "leader", Nodes: c.nodes}, members{})
	if got := explainer.Last(c.state.Jobs.Get("s").Shard(0, 0)); got != outcome.Message {
		t.Errorf("got %q, want %q", got, outcome.Message)
	}
}
