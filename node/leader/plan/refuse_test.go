package plan_test

import (
	"testing"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan"
	"lanjobs/node/leader/plan/plantest"
	"lanjobs/task"
)

// A machine that refuses a queue gets none of its shards, but still gets identical stages from other queues.
func TestRefusedQueueIsNotPlaced(t *testing.T) {
	gpu := task.KV{Name: "gpu", Value: "true"}
	picky := plantest.Node("picky", gpu)
	picky.Refuses = []string{"heavy"}
	b := newBoard(t, plantest.Node("a"), picky, plantest.Node("c", gpu))
	b.queue("heavy", task.BalanceLeastLoaded, 0)
	for _, needs := range [][]task.Requirement{nil, {{Label: "gpu", Op: task.OpEqual, Values: []string{"true"}}}} {
		name := "plain"
		if needs != nil {
			name = "needy"
		}
		light, heavy := plantest.Stage("s", 2, 5000), plantest.Stage("s", 6, 5000)
		light.Require, heavy.Require = needs, needs
		b.submitTo("heavy", name+"-heavy", heavy)
		b.submitTo("default", name+"-light", light)
	}
	v := &plan.View{State: b.s, Self: "a", Nodes: map[task.NodeID]plan.Presence{"picky": {Want: 100, Heard: true}, "c": {Want: 2, Heard: true}}, Memory: plan.NewMemory()}
	got := map[task.NodeID]map[task.JobID]int{}
	for _, c := range plan.Place(v) {
		g := c.(*fsm.Grant)
		if got[g.Node] == nil {
			got[g.Node] = map[task.JobID]int{}
		}
		got[g.Node][g.Job] += len(g.Shards)
	}
	if got["picky"]["plain-heavy"]+got["picky"]["needy-heavy"] > 0 {
		t.Errorf("picky got %v", got["picky"])
	}
	if got["picky"]["plain-light"] != 2 || got["picky"]["needy-light"] != 2 || got["c"]["plain-heavy"]+got["c"]["needy-heavy"] == 0 {
		t.Errorf("got %v", got)
	}
	for _, r := range plan.Fits(v, "heavy", &b.s.Jobs.Get("plain-heavy").Spec.Stages[0]) {
		if (r.Kind == plan.KindRefuses) != (r.Node == "picky") {
			t.Errorf("%+v", r)
		}
	}
	for _, r := range plan.Fits(v, "", &b.s.Jobs.Get("plain-light").Spec.Stages[0]) {
		if r.Kind == plan.KindRefuses {
			t.Errorf("%+v", r)
		}
	}
}
