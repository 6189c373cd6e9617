package plan_test

import (
	"slices"
	"testing"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan"
	"lanjobs/node/leader/plan/plantest"
	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

// setupBoard runs job j, whose stage has a setup script, on machines a, b and c.
type setupBoard struct {
	*board
	memory *plan.Memory
	lacks  plan.Lacks
	broken []task.NodeID       // the machines on which the script fails
	rounds map[task.NodeID]int // how often each of them has run it
}

func newSetupBoard(t *testing.T, change func(*task.StageSpec), broken ...task.NodeID) *setupBoard {
	nodes := task.Map([]string{"a", "b", "c"}, func(id string) task.NodeInfo { n := plantest.Node(id); n.Level = fsm.Level; return n })
	b := &setupBoard{board: newBoard(t, nodes...), memory: plan.NewMemory(), lacks: plan.Lacks{}, broken: broken, rounds: map[task.NodeID]int{}}
	st := task.StageSpec{Name: "main", Shards: 1000, When: task.WhenSuccess, Run: "x", Setup: "y", Lease: task.DefaultLease(task.DefaultTTL), Retry: task.DefaultRetry()}
	if change != nil {
		change(&st)
	}
	b.submit("j", st, 50)
	return b
}

func (b *setupBoard) job() *fsm.Job { return b.s.Jobs.Get("j") }

// run lets the machines work for a time, in which each attempt takes a second.
func (b *setupBoard) run(d task.Millis) {
	b.t.Helper()
	for ; d > 0 && !b.job().State.Final(); d -= task.Second {
		v := &plan.View{State: b.s, Now: b.s.Clock, Self: "a", Nodes: map[task.NodeID]plan.Presence{}, Memory: b.memory, Lacks: b.lacks}
		for _, n := range b.s.Nodes.All() {
			v.Nodes[n.Info.ID] = plan.Presence{Want: 4, Heard: true}
		}
		b.apply(plan.Place(v)...)
		var reports []fsm.Command
		for _, n := range b.s.Nodes.All() {
			o, leases := task.Outcome{End: task.EndExited, RunMillis: 1000}, b.s.Leases.Of(n.Info.ID)
			if len(leases) > 0 && slices.Contains(b.broken, n.Info.ID) {
				o = task.Outcome{End: task.EndSetupFailed, Message: "exit 1", Tail: "no pip"}
				b.rounds[n.Info.ID]++
			}
			for _, l := range leases {
				reports = append(reports, &fsm.Report{Node: l.Node, Ended: []task.Report{{Job: "j", Shard: l.Ref.Shard, Fence: l.Fence, Outcome: o}}})
			}
		}
		b.s.ApplyEntry(b.s.Index+1, &fsm.Entry{Elapsed: task.Second, Leader: "a", Commands: reports})
		if err := b.s.Check(); err != nil {
			b.t.Fatal(err)
		}
	}
}

func TestShardsAvoidAMachineWhoseSetupFails(t *testing.T) {
	b := newSetupBoard(t, func(s *task.StageSpec) { s.Retry.Attempts = 1 }, "b")
	b.run(task.Hour)
	if j := b.job(); j.State != task.JobSucceeded || b.rounds["b"] != 1 {
		t.Errorf("the job is %s after %d runs of the script", j.State, b.rounds["b"])
	}
}

func TestMachineTriesItsSetupAgainWhileOthersWork(t *testing.T) {
	tier.Slow(t)
	b := newSetupBoard(t, func(s *task.StageSpec) { s.Shards = 6000 }, "b")
	b.run(fsm.SetupCooldown)
	if b.rounds["b"] != 3 {
		t.Fatalf("%d runs of the script", b.rounds["b"])
	}
	b.broken = nil
	b.run(task.Minute)
	if s := b.job().Stages[0].SetupOn("b"); s.Fails != 0 {
		t.Errorf("the mended machine is still left out: %+v", s)
	}
}

func TestStageFailsIfNoMachineIsLeftToTryItsSetup(t *testing.T) {
	for name, prepare := range map[string]func(*setupBoard){
		"fails there too": func(b *setupBoard) { b.broken = append(b.broken, "c") },
		"sleeps":          func(b *setupBoard) { b.apply(&fsm.SetOnline{Node: "c", Reason: task.ReasonAsleep}) },
		"lacks a program": func(b *setupBoard) {
			b.lacks.Note("c", &b.job().Spec.Stages[0], task.Outcome{Message: "program cc"}, b.s.Clock, 0)
		},
	} {
		b := newSetupBoard(t, func(s *task.StageSpec) { s.Programs = []string{"cc"} }, "a", "b")
		prepare(b)
		b.run(task.Minute)
		if j := b.job(); j.State != task.JobFailed || !j.EndedBySetup(0) || b.rounds["a"] != 3 || b.rounds["b"] != 3 || j.Shard(0, 0).Fails != 0 {
			t.Errorf("the last machine %s: the job is %s after these runs: %v", name, j.State, b.rounds)
		}
		b.broken = nil
		b.apply(&fsm.RetryJob{RequestID: "again", Job: "j"})
		if b.run(5 * task.Minute); b.job().State != task.JobSucceeded {
			t.Errorf("the last machine %s: after a retry the job is %s", name, b.job().State)
		}
	}
}

func TestStageWaitsForTheMachineOnWhichItsSetupWorks(t *testing.T) {
	b := newSetupBoard(t, nil, "a", "b")
	b.run(task.Second)
	b.apply(&fsm.SetOnline{Node: "c", Reason: task.ReasonAsleep})
	if b.run(5 * task.Minute); b.job().State != task.JobRunning {
		t.Errorf("the job is %s", b.job().State)
	}
}

func TestShardOfABroadcastFailsWithItsSetup(t *testing.T) {
	b := newSetupBoard(t, func(s *task.StageSpec) { s.Shards, s.Broadcast = 0, true }, "b")
	b.run(task.Minute)
	if j := b.job(); j.State != task.JobFailed || j.Dead() != 1 || j.Stages[0].Counts[task.ShardSucceeded] != 2 || b.rounds["b"] != 3 {
		t.Errorf("the job is %s, with shards %v, after %d runs of the script", j.State, j.Stages[0].Counts, b.rounds["b"])
	}
}
