package plan_test

import (
	"maps"
	"slices"
	"testing"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan"
	"lanjobs/node/leader/plan/plantest"
	"lanjobs/task"
)

// copiesCase is a job with preferred files on the machines a, b and c.
type copiesCase struct {
	path, home string
	distance   func(node task.NodeID, shard int) task.Distance
	away       task.NodeID
	quiet      task.NodeID
	awayFrom   int         // the round
	round      task.Millis // how long a round takes
	fails      map[task.NodeID]task.Outcome

	workers string // the machines on which shards succeed
	waits   bool
}

func distances(a, b, c task.Distance) func(task.NodeID, int) task.Distance {
	return func(node task.NodeID, _ int) task.Distance {
		return map[task.NodeID]task.Distance{"a": a, "b": b, "c": c}[node]
	}
}

// play runs the job. It returns where each shard has succeeded, and whether the job has ended.
func (c copiesCase) play(t *testing.T) (on map[int]task.NodeID, ended bool) {
	nodes := task.Map([]string{"a", "b", "c"}, func(id string) task.NodeInfo { n := plantest.Node(id); n.Level, n.Name = fsm.Level, id; return n })
	b := &listBoard{board: newBoard(t, nodes...), memory: plan.NewMemory(), lacks: plan.Lacks{}, slots: 4}
	st := task.StageSpec{Name: "main", Shards: listShards, When: task.WhenSuccess, Run: "x", Lease: task.DefaultLease(task.DefaultTTL), Retry: task.DefaultRetry(),
		SameFiles: &task.SameFiles{Home: c.home, Preferred: []task.SamePath{{Path: c.path}}}}
	st.Retry.Attempts, st.Retry.ExitCodes = 1, task.ExitCodes{{From: task.NotFound, To: task.NotFound, Means: task.ExitMissing}}
	b.submit("j", st, 50)
	on = map[int]task.NodeID{}
	for round := range 2 * listShards {
		if round == c.awayFrom {
			b.away = c.away
		}
		if c.round > 0 {
			b.lead(c.round)
		}
		v := b.view()
		v.Nodes[c.quiet] = plan.Presence{Heard: true, Quiet: true}
		b.apply(plan.Place(v)...)
		for _, n := range nodes {
			report := &fsm.Report{Node: n.ID}
			for _, l := range b.s.Leases.Of(n.ID) {
				o, fails := c.fails[n.ID]
				if d := c.distance(n.ID, l.Ref.Shard); d > b.lacks.Tolerance(b.s.Jobs.Get("j"), l).Distance {
					o = task.Outcome{End: task.EndUnmet, Lacks: d.Need()}
				} else if !fails {
					o, on[l.Ref.Shard] = worked, n.ID
				}
				report.Ended = append(report.Ended, task.Report{Job: "j", Shard: l.Ref.Shard, Fence: l.Fence, Outcome: o, Usage: task.Usage{Run: o.RunMillis}})
			}
			b.view().NoteReport(report, 0)
			b.apply(report)
		}
	}
	return on, b.s.Jobs.Get("j").State.Final()
}

func TestPreferredFilesOnlyChooseBetweenMachines(t *testing.T) {
	onC := func(o task.Outcome) map[task.NodeID]task.Outcome { return map[task.NodeID]task.Outcome{"c": o} }
	for name, c := range map[string]copiesCase{
		"one has the same":            {distance: distances(1, 0, 1), workers: "b"},
		"none has":                    {distance: distances(1, 1, 1), workers: "abc"},
		"two are closer":              {distance: distances(1, 3, 1), workers: "ac"},
		"an unknown one is away":      {distance: distances(1, 2, 0), away: "c", workers: "a"},
		"one has just stopped":        {distance: distances(1, 2, 0), quiet: "c", workers: "a"},
		"the submitting one is away":  {distance: distances(1, 1, 0), away: "c", home: "c", waits: true},
		"the closest goes away":       {distance: distances(1, 1, 0), away: "c", awayFrom: 3, workers: "c", waits: true},
		"an equal one goes away":      {distance: distances(1, 2, 1), away: "c", awayFrom: 3, workers: "ac"},
		"the closest lacks a program": {distance: distances(1, 2, 0), fails: onC(notFound), workers: "a"},
		"the closest has a bug":       {distance: distances(1, 1, 0), fails: onC(task.Outcome{End: task.EndExited, ExitCode: 1})},
	} {
		on, ended := c.play(t)
		workers := ""
		for _, node := range slices.Compact(slices.Sorted(maps.Values(on))) {
			workers += string(node)
		}
		if workers != c.workers || ended == c.waits || ended && workers != "" && len(on) != listShards {
			t.Errorf("%s: %d shards have succeeded on %q; ended: %t", name, len(on), workers, ended)
		}
	}
}

func TestEachItemGoesToTheMachineWithItsPreferredFile(t *testing.T) {
	owners := []task.NodeID{"a", "b", "c", ""}
	on, _ := copiesCase{path: "${LANJOBS_ITEM}", distance: func(node task.NodeID, shard int) task.Distance {
		if owners[shard%len(owners)] == node {
			return 0
		}
		return 1
	}}.play(t)
	for shard := range listShards {
		if want := owners[shard%len(owners)]; on[shard] == "" || want != "" && on[shard] != want {
			t.Errorf("shard %d ran on %q, want %q", shard, on[shard], want)
		}
	}
}

func TestItemsDoNotWaitLongForABrokenMachineWithTheirPreferredFile(t *testing.T) {
	on, ended := copiesCase{round: task.Second, path: "${LANJOBS_ITEM}", fails: map[task.NodeID]task.Outcome{"c": plainFailure}, distance: func(node task.NodeID, shard int) task.Distance {
		if (node == "c") == (shard%2 == 0) {
			return 0
		}
		return 1
	}}.play(t)
	if !ended || len(on) != listShards/2 {
		t.Errorf("%d shards have succeeded; ended: %t", len(on), ended)
	}
}
