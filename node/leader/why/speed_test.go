package why

import (
	"strings"
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan"
	"lanjobs/task"
	"lanjobs/task/policy/speed"
)

// unequal returns a cluster in which machine a needs 10 s for a shard of job j, and the others 200 s.
func unequal(t *testing.T, shards int) (*cluster, *fsm.Job) {
	c := newCluster(t, stage(func(s *task.StageSpec) { s.Shards = shards }))
	j, book := c.state.Jobs.Get("j"), &c.state.Speeds
	for id, core := range map[task.NodeID]int{"a": 2000, "b": 100, "leader": 100} {
		*book = book.With(book.LearnProbes(speed.Machine{Node: id, Probe: task.Probe{Core: core, MilliCPU: 4000}}))
	}
	used := task.Usage{Run: 10 * task.Second, CPU: 10 * task.Second}
	*book = book.With(book.LearnAttempt(j.Spec.SpeedKey(0), speed.Attempt{Node: "a", Size: float64(j.SizeOf(0, 0)), Usage: used}, 0))
	return c, j
}

func (c *cluster) asStranger() *Explainer {
	return New(&plan.View{State: c.state, Now: c.state.Clock, Self: "leader", NotLeader: true}, members{})
}

func TestWaitingForAFasterMachineIsNoWarning(t *testing.T) {
	c, j := unequal(t, 5)
	c.grant("j", "a", 0, 1, 2, 3)
	e := c.asStranger()
	if why, _ := e.Stage(j, 0).Shard(4); !e.WaitsForFaster(j) || strings.Contains(why, "no machine") || !strings.Contains(why, "a is free in 10s") {
		t.Error(why)
	}
	if why := e.slower(plan.Slower{Needs: 9, Transfer: 8, Faster: "a"}); strings.ContainsAny(why, "0123456789") || !strings.Contains(why, "link") {
		t.Errorf("not timed: %s", why)
	}
}

func TestMoveHintIsOnlyForASlowMachine(t *testing.T) {
	for node, want := range map[string]bool{"a": false, "b": true} {
		c, j := unequal(t, 1)
		c.grant("j", node, 0)
		if hint := c.asStranger().MoveHint(j); strings.Contains(hint, "on_slow=move") != want {
			t.Errorf("on %s: %q", node, hint)
		}
	}
}

func TestAnAbsentMachineIsNeitherSlowNorFast(t *testing.T) {
	for _, absent := range []task.NodeID{"a", "b"} {
		c, j := unequal(t, 1)
		c.grant("j", "b", 0)
		e := c.asStranger()
		e.Unheard = map[task.NodeID]time.Duration{absent: time.Minute}
		if hint := e.MoveHint(j); hint != "" {
			t.Errorf("without %s: %q", absent, hint)
		}
	}
}
