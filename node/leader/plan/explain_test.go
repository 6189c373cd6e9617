package plan_test

import (
	"fmt"
	"math/rand"
	"testing"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan"
	"lanjobs/node/leader/plan/plantest"
	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

// kinds returns what Explain says, by machine ("" = about all).
func kinds(rs []plan.Reason) map[task.NodeID]plan.Kind {
	out := map[task.NodeID]plan.Kind{}
	for _, r := range rs {
		out[r.Node] = r.Kind
	}
	return out
}

func TestWhyAShardDoesNotRun(t *testing.T) {
	gpu := task.KV{Name: "gpu", Value: "true"}
	needsGPU := plantest.Stage("s", 3, 5000)
	needsGPU.Require = []task.Requirement{{Label: "gpu", Op: task.OpEqual, Values: []string{"true"}}}
	nodeAsLabel := plantest.Stage("s", 3, 5000)
	nodeAsLabel.Require = []task.Requirement{{Label: "b", Op: task.OpExists}}
	asUser := plantest.Stage("s", 3, 5000)
	asUser.User, asUser.Require = "anna", []task.Requirement{{Label: task.UserLabel + "anna", Op: task.OpEqual, Values: []string{"true"}}}
	paused, one := true, 1
	narrow := plantest.Stage("s", 3, 5000)
	narrow.Parallelism = 1
	turns := narrow
	turns.Shards, turns.Broadcast = 0, true
	for _, c := range []struct {
		name  string
		stage task.StageSpec
		with  func(b *board, v *plan.View)
		node  task.NodeID
		kind  plan.Kind
	}{
		{"label", needsGPU, nil, "a", plan.KindRequire},
		{"a machine's name as a label", nodeAsLabel, nil, "a", plan.KindRequire},
		{"free", needsGPU, nil, "b", ""},
		{"leads", plantest.Stage("s", 3, 5000), nil, "leader", plan.KindLeads},
		{"drain", needsGPU, func(b *board, _ *plan.View) { b.apply(&fsm.SetNode{Node: "b", Action: fsm.NodeDrain}) }, "b", plan.KindDraining},
		{"unstable", needsGPU, func(b *board, _ *plan.View) {
			b.apply(&fsm.RegisterNode{Info: plantest.Node("b", gpu), Incarnation: 2, Crashes: 4})
		}, "b", plan.KindUnstable},
		{"silent", needsGPU, func(b *board, _ *plan.View) { b.apply(&fsm.SetOnline{Node: "b"}) }, "b", plan.KindSilent},
		{"disk", needsGPU, func(_ *board, v *plan.View) {
			v.Nodes["b"] = plan.Presence{Heard: true, Want: 4, Load: task.Load{Disk: task.DiskHangs}}
		}, "b", plan.KindDisk},
		{"unheard", needsGPU, func(_ *board, v *plan.View) { v.Nodes["b"] = plan.Presence{} }, "b", plan.KindUnheard},
		{"not asked", needsGPU, func(_ *board, v *plan.View) { v.Nodes["b"] = plan.Presence{Heard: true} }, "b", plan.KindAsked},
		{"full", needsGPU, func(b *board, v *plan.View) {
			b.submit("x", plantest.Stage("s", 9, 5000), 90)
			b.apply(&fsm.Grant{Node: "b", Incarnation: 1, Job: "x", Shards: []int{0, 1, 2, 3}})
		}, "b", plan.KindFull},
		{"too small", asking(task.Resources{MilliCPU: 4500}, 1), nil, "a", plan.KindTooSmall},
		{"refuses", needsGPU, func(b *board, _ *plan.View) {
			n := plantest.Node("b", gpu)
			n.Refuses = []string{"default", "x"}
			b.apply(&fsm.RegisterNode{Info: n, Incarnation: 2})
		}, "b", plan.KindRefuses},
		{"user", asUser, nil, "a", plan.KindRequire},
		{"job paused", needsGPU, func(b *board, _ *plan.View) { b.apply(&fsm.SetJob{Job: "j", Action: fsm.JobPause}) }, "", plan.KindJobPaused},
		{"queue paused", needsGPU, func(b *board, _ *plan.View) { b.apply(&fsm.SetQueue{Name: "default", Paused: &paused}) }, "", plan.KindQueuePaused},
		{"queue full", needsGPU, func(b *board, _ *plan.View) {
			b.apply(&fsm.SetQueue{Name: "default", Max: &one}, &fsm.Grant{Node: "b", Incarnation: 1, Job: "j", Shards: []int{0}})
		}, "", plan.KindQueueFull},
		{"parallelism", narrow, func(b *board, _ *plan.View) {
			b.apply(&fsm.Grant{Node: "b", Incarnation: 1, Job: "j", Shards: []int{0}})
		}, "", plan.KindParallelism},
		{"turn of a machine that is away", turns, func(b *board, _ *plan.View) {
			b.apply(&fsm.Grant{Node: "b", Incarnation: 1, Job: "j", Shards: []int{2}}, &fsm.SetOnline{Node: "b"})
		}, "", plan.KindParallelism},
		{"cancelling", plantest.Stage("s", 3, 5000), func(b *board, _ *plan.View) {
			b.apply(&fsm.Grant{Node: "b", Incarnation: 1, Job: "j", Shards: []int{2}}, &fsm.CancelJob{Job: "j", RequestID: "c"})
		}, "", plan.KindRuns},
	} {
		b := newBoard(t, plantest.Node("leader"), plantest.Node("a"), plantest.Node("b", gpu))
		b.submit("j", c.stage, 50)
		v := b.viewOf(task.Load{})
		if c.with != nil {
			c.with(b, v)
		}
		shard := len(b.s.Jobs.Get("j").Spec.Stages[0].Name) // the shard number is 1
		if b.s.Jobs.Get("j").Stages[0].Len() == 1 {
			shard = 0
		}
		if c.kind == plan.KindRuns {
			shard = 2
		}
		found := false
		for _, r := range plan.Explain(v, "j", 0, shard) {
			if r.Node == c.node {
				found = true
				if r.Kind != c.kind {
					t.Errorf("%s: %+v", c.name, r)
				}
			}
		}
		if !found {
			t.Errorf("%s: nothing about %q in %+v", c.name, c.node, plan.Explain(v, "j", 0, shard))
		}
	}
}

func TestWhyAShardWaitsForItsTimeOrItsStage(t *testing.T) {
	b := newBoard(t, plantest.Node("a"), plantest.Node("b"))
	two := plantest.Stage("t", 1, 5000, "s")
	st := plantest.Stage("s", 1, 5000)
	st.Retry.Initial, st.Retry.JitterPct = 8000, 0
	b.submitSpec("j", task.Spec{Queue: "default", Stages: []task.StageSpec{st, two}})
	if rs := plan.Explain(b.viewOf(task.Load{}), "j", 1, 0); len(rs) != 1 || rs[0].Kind != plan.KindNeeds {
		t.Errorf("%+v", rs)
	}
	tok := b.apply(&fsm.Grant{Node: "a", Incarnation: 1, Job: "j", Shards: []int{0}})[0].Fences[0]
	b.apply(&fsm.Report{Node: "a", Ended: []task.Report{{Job: "j", Fence: tok, Outcome: task.Outcome{End: task.EndExited, ExitCode: 1}}}})
	if rs := plan.Explain(b.viewOf(task.Load{}), "j", 0, 0); len(rs) != 1 || rs[0].Kind != plan.KindBackoff {
		t.Errorf("%+v", rs)
	}
}

func TestFollowerExplainsFromLedger(t *testing.T) {
	b := newBoard(t, plantest.Node("leader"), plantest.Node("a"))
	b.submit("j", plantest.Stage("s", 1, 5000), 50)
	v := &plan.View{State: b.s, Self: "leader", NotLeader: true}
	if got := kinds(plan.Explain(v, "j", 0, 0)); got["a"] != "" || got["leader"] != plan.KindLeads || len(got) != 2 {
		t.Errorf("%v", got)
	}
}

// Shard 0 waits for the request of "a", and Place looks no further. The retry of shard 1 avoids "a", but does not start before that request.
func TestRetryBehindAShardThatWaitsForARequestIsNotSaidToStart(t *testing.T) {
	ssd := task.KV{Name: "ssd", Value: "true"}
	for _, c := range []struct {
		name   string
		nodes  []task.NodeInfo
		prefer []task.Requirement
		other  task.NodeID // gets the retry
	}{
		{"the leader comes last", []task.NodeInfo{plantest.Node("leader"), plantest.Node("a")}, nil, "leader"},
		{
			"a is preferred", []task.NodeInfo{plantest.Node("leader"), plantest.Node("a", ssd), plantest.Node("b")},
			[]task.Requirement{{Label: "ssd", Op: task.OpExists}}, "b",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			b := newBoard(t, c.nodes...)
			st := plantest.Stage("s", 2, 5000)
			st.Retry.Initial = 0
			st.Prefer = c.prefer
			b.submit("j", st, 50)
			fence := b.apply(&fsm.Grant{Node: "a", Incarnation: 1, Job: "j", Shards: []int{1}})[0].Fences[0]
			failure := task.Report{Job: "j", Shard: 1, Fence: fence, Outcome: task.Outcome{End: task.EndExited, ExitCode: 1}}
			b.apply(&fsm.Report{Node: "a", Ended: []task.Report{failure}})

			between := b.viewOf(task.Load{})
			between.Nodes["a"] = plan.Presence{Heard: true, Returning: true}
			kind := kinds(plan.Explain(between, "j", 0, 1))[c.other]
			started := granted(plan.Place(between))
			if kind != plan.KindOther || started != 0 {
				t.Errorf("before the request: explained as %q and %d shards start, want %q and none", kind, started, plan.KindOther)
			}

			asking := b.viewOf(task.Load{})
			kind = kinds(plan.Explain(asking, "j", 0, 1))[c.other]
			started = granted(plan.Place(asking))
			if kind != "" || started != 2 {
				t.Errorf("with the request: explained as %q and %d shards start, want no reason and both", kind, started)
			}
		})
	}
}

// Place grants a shard to exactly the machine that Explain predicts.
func TestExplainAndPlaceAgree(t *testing.T) {
	taken, kept := 0, 0
	for seed := range int64(plantest.Seeds(t, 300)) {
		seed += tier.FirstSeed()
		r := rand.New(rand.NewSource(seed))
		b := newBoard(t, plantest.Node("leader"), big("a"), plantest.Node("b", task.KV{Name: "ssd", Value: "true"}), big("c"))
		b.queue("default", task.Balances[r.Intn(len(task.Balances))], r.Intn(3)*4)
		for i := range 3 {
			st := plantest.Stage("s", 1+r.Intn(3), 300_000)
			st.Retry.Initial, st.Retry.Attempts = 0, 10
			switch r.Intn(4) {
			case 0:
				st.Require = []task.Requirement{{Label: "ssd", Op: task.OpExists}}
			case 1:
				st.Prefer = []task.Requirement{{Label: "ssd", Op: task.OpExists}}
			case 2:
				st.Resources = task.Resources{MilliCPU: 500 + r.Intn(4000), MemoryMB: r.Intn(10) << 10}
			}
			b.submit(fmt.Sprintf("x%d", i), st, 90)
		}
		for range r.Intn(6) { // start some shards, and end some of them at random
			for _, res := range b.apply(plan.Place(b.viewOf(task.Load{}))...) {
				for _, tok := range res.Fences {
					if l := b.s.Leases.Get(tok); l != nil && r.Intn(2) == 0 {
						b.apply(&fsm.Report{Node: l.Node, Ended: []task.Report{{Job: l.Ref.Job, Shard: l.Ref.Shard, Fence: tok, Outcome: task.Outcome{End: task.EndExited, ExitCode: r.Intn(2)}}}})
					}
				}
			}
		}
		b.apply(&fsm.CancelJob{Job: "x0", RequestID: "c0"}, &fsm.CancelJob{Job: "x2", RequestID: "c2"})
		v := b.viewOf(task.Load{CPU: r.Float64() * 3, MemFreeMB: r.Intn(16) << 10})
		want := map[task.ShardRef]task.NodeID{}
		for id := range v.Nodes {
			p := v.Nodes[id]
			p.Want = r.Intn(3)
			p.Returning = p.Want == 0
			v.Nodes[id] = p
		}
		j := b.s.Jobs.Get("x1")
		for shard := range j.Stages[0].Len() {
			for _, reason := range plan.Explain(v, "x1", 0, shard) {
				if reason.Kind == "" {
					want[task.ShardRef{Job: "x1", Shard: shard}] = reason.Node
				}
			}
		}
		got := map[task.ShardRef]task.NodeID{}
		for _, c := range plan.Place(v) {
			g := c.(*fsm.Grant)
			for _, shard := range g.Shards {
				got[task.ShardRef{Job: g.Job, Shard: shard}] = g.Node
			}
		}
		// Compare only the first grant, because it may use up the capacity for the next.
		for shard := range j.Stages[0].Len() {
			ref := task.ShardRef{Job: "x1", Shard: shard}
			if want[ref] != got[ref] && len(got) == 0 || len(want) == 0 && got[ref] != "" {
				t.Fatalf("seed %d shard %d: explained as %q, placed on %q", seed, shard, want[ref], got[ref])
			}
			if want[ref] != "" || got[ref] != "" {
				if want[ref] != got[ref] {
					t.Fatalf("seed %d shard %d: explained as %q, placed on %q", seed, shard, want[ref], got[ref])
				}
				taken++
				break
			}
			kept++
		}
	}
	if few := plantest.Seeds(t, 300) / 15; taken < few || kept < few {
		t.Errorf("%d placed, %d kept: the cases do not show enough", taken, kept)
	}
}
