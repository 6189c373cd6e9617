package plan_test

import (
	"slices"
	"testing"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan"
	"lanjobs/node/leader/plan/plantest"
	"lanjobs/task"
)

func TestFrozenMachineGetsOnlyWhatNoOtherCanRun(t *testing.T) {
	for name, c := range map[string]struct {
		change func(st *task.StageSpec)
		pc     plan.Presence
		stops  bool
		want   bool
	}{
		"the other is free":       {pc: plan.Presence{Heard: true, Want: 4}},
		"the other is full":       {pc: plan.Presence{Heard: true}},
		"the other is frozen too": {pc: plan.Presence{Heard: true, Frozen: true}, want: true},
		"the other was stopped":   {pc: plan.Presence{Heard: true}, stops: true, want: true},
		"the other does not fit": {pc: plan.Presence{Heard: true, Want: 4}, want: true, change: func(st *task.StageSpec) {
			st.Require = []task.Requirement{{Label: "node", Op: task.OpEqual, Values: []string{"laptop"}}}
		}},
	} {
		t.Run(name, func(t *testing.T) {
			pc, st := plantest.Node("pc"), plantest.Stage("s", 20, 5000)
			if c.change != nil {
				c.change(&st)
			}
			b := newBoard(t, plantest.Node("laptop"), pc)
			b.submit("j", st, 50)
			v := b.viewOf(task.Load{})
			v.Nodes["pc"] = c.pc
			if c.stops {
				v.State.Nodes.Get("pc").Reason = fsm.ReasonStopped
			}
			v.Nodes["laptop"] = plan.Presence{Heard: true, Want: 4, Frozen: true}
			onLaptop := func(c fsm.Command) bool { return c.(*fsm.Grant).Node == "laptop" }
			if got := slices.ContainsFunc(plan.Place(v), onLaptop); got != c.want {
				t.Errorf("the frozen machine gets shards: %v", got)
			}
			if reason := plan.Explain(v, "j", 0, 0)[0]; (reason.Kind == plan.KindFrozen) == c.want {
				t.Errorf("the reason is %q", reason.Kind)
			}
		})
	}
}
