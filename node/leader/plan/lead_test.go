package plan_test

import (
	"fmt"
	"testing"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan"
	"lanjobs/node/leader/plan/plantest"
	"lanjobs/task"
)

// The leader's machine works when the others have no room, with all its slots.
func TestLeadersMachineIsTheLastChoice(t *testing.T) {
	few := func(id string, slots int) task.NodeInfo {
		n := plantest.Node(id)
		n.Slots = slots
		return n
	}
	for _, c := range []struct {
		name  string
		nodes []task.NodeInfo
		ready int
		want  string // shards on a, which leads, and on b
	}{
		{"the other has room", []task.NodeInfo{plantest.Node("a"), plantest.Node("b")}, 3, "0 3"},
		{"the other is full", []task.NodeInfo{plantest.Node("a"), plantest.Node("b")}, 6, "2 4"},
		{"both are full", []task.NodeInfo{plantest.Node("a"), plantest.Node("b")}, 20, "4 4"},
		{"one slot", []task.NodeInfo{few("a", 1), few("b", 1)}, 5, "1 1"},
		{"nobody else", []task.NodeInfo{plantest.Node("a")}, 20, "4 0"},
	} {
		for _, balance := range []task.Balance{task.BalanceLeastLoaded, task.BalanceRoundRobin, task.BalanceModulo, task.BalanceConsistentHash} {
			b := newBoard(t, c.nodes...)
			b.apply(&fsm.SetQueue{Name: "default", Balance: &balance})
			b.submit("j", plantest.Stage("s", c.ready, 5000), 50)
			f := plan.NewMemory()
			got := b.place(4, f)
			if s := fmt.Sprint(len(got["a"]), " ", len(got["b"])); s != c.want {
				t.Errorf("%s, by %s: %s, not %s", c.name, balance, s, c.want)
			}
		}
	}
}

// A machine that has not asked for work at this moment, since it has just been given some, is not full.
func TestLeadersMachineWaitsForTheOthersToAsk(t *testing.T) {
	b := newBoard(t, plantest.Node("leader"), plantest.Node("b"))
	b.submit("j", plantest.Stage("s", 3, 5000), 50)
	v := b.viewOf(task.Load{})
	v.Nodes["b"] = plan.Presence{Heard: true}
	if cs := plan.Place(v); len(cs) != 0 {
		t.Errorf("%+v", cs[0])
	}
}

// A program that only the leader's machine has: the job asks for nothing, so both machines fit.
func TestLeaderRunsShardThatFailedElsewhere(t *testing.T) {
	for _, code := range []int{1, 127} {
		b := newBoard(t, plantest.Node("a"), plantest.Node("b"))
		b.submit("j", plantest.Stage("s", 1, 60_000), 50)
		b.fail("b", task.Outcome{End: task.EndExited, ExitCode: code})
		if got := b.place(4, plan.NewMemory()); len(got["a"]) != 1 {
			t.Errorf("exit %d on b: %v", code, got)
		}
		b.fail("a", task.Outcome{End: task.EndExited, ExitCode: code})
		if got := b.place(4, plan.NewMemory()); len(got["b"]) != 1 {
			t.Errorf("exit %d on both: %v", code, got)
		}
	}
}

// Explain says why the leader's machine does not take a shard, and Place agrees.
func TestExplainWhyLeaderGetsNoShard(t *testing.T) {
	b := newBoard(t, plantest.Node("leader"), plantest.Node("b"))
	b.submit("x", plantest.Stage("s", 9, 5000), 90)
	b.submit("j", plantest.Stage("s", 1, 5000), 50)
	why := func() (r plan.Reason) {
		for _, r = range plan.Explain(b.viewOf(task.Load{}), "j", 0, 0) {
			if r.Node == "leader" {
				return r
			}
		}
		return plan.Reason{}
	}
	if r := why(); r.Kind != plan.KindLeads {
		t.Errorf("the other machine has room: %+v", r)
	}
	b.apply(&fsm.Grant{Node: "b", Incarnation: 1, Job: "x", Shards: []int{0, 1, 2, 3}})
	if r := why(); r.Kind != "" {
		t.Errorf("the other machine is full: %+v", r)
	}
}

func TestPreferredLeaderGoesFirst(t *testing.T) {
	for _, balance := range []task.Balance{task.BalanceLeastLoaded, task.BalanceRoundRobin} {
		b := newBoard(t, plantest.Node("a", task.KV{Name: "gpu", Value: "true"}), plantest.Node("b")) // a leads
		b.queue("default", balance, 0)
		st := plantest.Stage("s", 5, 5000)
		st.Prefer = []task.Requirement{{Label: "gpu", Op: task.OpExists}}
		b.submit("j", st, 50)
		if got := b.place(4, plan.NewMemory()); len(got["a"]) != 4 || len(got["b"]) != 1 {
			t.Errorf("%s: %v", balance, got)
		}
	}
}

func TestFixedBalanceIgnoresAPreferredLeader(t *testing.T) {
	b := newBoard(t, plantest.Node("a", task.KV{Name: "gpu", Value: "true"}), plantest.Node("b")) // a leads
	b.queue("default", task.BalanceModulo, 0)
	st := plantest.Stage("s", 2, 5000)
	st.Prefer = []task.Requirement{{Label: "gpu", Op: task.OpExists}}
	b.submit("j", st, 50)
	if got := b.place(4, plan.NewMemory()); len(got["b"]) != 2 {
		t.Errorf("placed %v", got)
	}
}
