package plan_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan"
	"lanjobs/node/leader/plan/plantest"
	"lanjobs/task"
	"lanjobs/task/spec/jobfile"
)

var (
	worked   = task.Outcome{End: task.EndExited, RunMillis: 1000}
	notFound = task.Outcome{End: task.EndExited, ExitCode: task.NotFound}
)

// listBoard runs job j, a list whose exit code 127 means a missing program. Each attempt takes a second.
type listBoard struct {
	*board
	memory  *plan.Memory
	lacks   plan.Lacks
	awake   time.Duration
	slots   int         // of each machine
	away    task.NodeID // its disk does not work for now
	outcome func(node task.NodeID, shard int) task.Outcome
	ran     map[task.NodeID][]int
	peakMB  func(shard int) int // nil if attempts are not measured
}

const listShards = 60

func newListBoard(t *testing.T, outcome func(task.NodeID, int) task.Outcome, ids ...string) *listBoard {
	b := newIdleListBoard(t, outcome, ids...)
	st := task.StageSpec{Name: "main", Shards: listShards, When: task.WhenSuccess, Run: "x", Lease: task.DefaultLease(task.DefaultTTL), Retry: task.DefaultRetry()}
	st.Retry.Attempts, st.Retry.ExitCodes = 1, task.ExitCodes{{From: task.NotFound, To: task.NotFound, Means: task.ExitMissing}}
	b.submit("j", st, 50)
	return b
}

// newIdleListBoard leaves it to the test to submit job j.
func newIdleListBoard(t *testing.T, outcome func(task.NodeID, int) task.Outcome, ids ...string) *listBoard {
	nodes := task.Map(ids, func(id string) task.NodeInfo {
		n := plantest.Node(id)
		n.Level, n.MemoryMB = fsm.Level, memoryMB[id]
		return n
	})
	return &listBoard{board: newBoard(t, nodes...), memory: plan.NewMemory(), lacks: plan.Lacks{}, slots: 4, outcome: outcome, ran: map[task.NodeID][]int{}}
}

func (b *listBoard) view() *plan.View {
	b.lacks.Expire(b.awake)
	b.lacks.DeleteObsolete(b.s)
	v := &plan.View{State: b.s, Now: b.s.Clock, Self: "a", Nodes: map[task.NodeID]plan.Presence{}, Memory: b.memory, Lacks: b.lacks}
	for _, n := range b.s.Nodes.All() {
		v.Nodes[n.Info.ID] = plan.Presence{Want: b.slots, Heard: true}
	}
	v.Nodes[b.away] = plan.Presence{Heard: true, Load: task.Load{Disk: "full"}}
	return v
}

// run lets the machines work for a time, and returns the shards that have failed and how many have succeeded.
func (b *listBoard) run(d time.Duration) (failed []int, succeeded int) {
	b.t.Helper()
	for end := b.awake + d; b.awake < end && !b.s.Jobs.Get("j").State.Final(); b.awake += time.Second {
		b.apply(plan.Place(b.view())...)
		for _, n := range b.s.Nodes.All() {
			report := &fsm.Report{Node: n.Info.ID}
			for _, l := range b.s.Leases.Of(n.Info.ID) {
				b.ran[l.Node] = append(b.ran[l.Node], l.Ref.Shard)
				report.Ended = append(report.Ended, task.Report{Job: "j", Shard: l.Ref.Shard, Fence: l.Fence, Outcome: b.outcome(l.Node, l.Ref.Shard)})
			}
			b.measure(n, report.Ended)
			b.view().NoteReport(report, b.awake)
			b.apply(report)
		}
		b.lead(task.Second)
	}
	for k := range listShards {
		switch b.s.Jobs.Get("j").Shard(0, k).State {
		case task.ShardFailed:
			failed = append(failed, k)
		case task.ShardSucceeded:
			succeeded++
		}
	}
	return failed, succeeded
}

// measure adds the usage to the reports of tasks that ran together, and kills the largest until the rest fit the machine's memory.
func (b *listBoard) measure(n *fsm.Node, reports []task.Report) {
	if b.peakMB == nil {
		return
	}
	slices.SortStableFunc(reports, func(x, y task.Report) int { return b.peakMB(x.Shard) - b.peakMB(y.Shard) })
	free := n.Info.MemoryMB
	for i := range reports {
		r := &reports[i]
		r.Usage = task.Usage{Run: task.Second, PeakMB: min(b.peakMB(r.Shard), free), Concurrency: 100 * len(reports)}
		if r.Usage.PeakMB < b.peakMB(r.Shard) {
			r.Outcome = task.Outcome{End: task.EndOutOfMemory, Signal: 9, Lacks: task.Need{Kind: task.NeedMemory}}
		} else {
			free -= r.Usage.PeakMB
		}
	}
}

// memoryMB has the machines that tests of memory use.
var memoryMB = map[string]int{"nas": 1000, "mini": 4000, "pc": 16000}

func missingIf(lacks func(node task.NodeID, shard int) bool) func(task.NodeID, int) task.Outcome {
	return func(node task.NodeID, shard int) task.Outcome {
		if lacks(node, shard) {
			return notFound
		}
		return worked
	}
}

func TestMachineWithoutTheProgramGetsNoMoreOfTheList(t *testing.T) {
	b := newListBoard(t, missingIf(func(node task.NodeID, _ int) bool { return node == "b" }), "a", "b", "c")
	if failed, succeeded := b.run(time.Minute); succeeded != listShards || len(b.ran["b"]) != 4 {
		t.Errorf("%d succeeded, %v failed, and b ran %v", succeeded, failed, b.ran["b"])
	}
}

// Whatever machines lack which programs, exactly those shards fail that no machine can run.
func TestOnlyShardsThatAreMissingEverywhereFail(t *testing.T) {
	ids := []string{"a", "b", "c"}
	for machines := 1; machines <= len(ids); machines++ {
		for lacking := range 1 << (2 * machines) { // a bit for each machine and each of two programs
			lacks := func(node task.NodeID, shard int) bool {
				return lacking>>(2*slices.Index(ids, string(node))+shard%7%2)&1 != 0
			}
			var want []int
			for k := range listShards {
				if !slices.ContainsFunc(ids[:machines], func(id string) bool { return !lacks(task.NodeID(id), k) }) {
					want = append(want, k)
				}
			}
			b := newListBoard(t, missingIf(lacks), ids[:machines]...)
			if failed, succeeded := b.run(2 * time.Minute); !slices.Equal(failed, want) || succeeded != listShards-len(want) {
				t.Fatalf("%d machines lack %b: %d succeeded, %v failed, want %v", machines, lacking, succeeded, failed, want)
			}
			if machines == 1 && len(b.ran["a"]) != listShards {
				t.Fatalf("a single machine ran %v", b.ran["a"])
			}
		}
	}
}

func TestMistypedLineKeepsNoMachineFromTheList(t *testing.T) {
	b := newListBoard(t, missingIf(func(_ task.NodeID, shard int) bool { return shard == 0 }), "a", "b", "c")
	if failed, _ := b.run(time.Minute); fmt.Sprint(failed) != "[0]" {
		t.Errorf("%v failed", failed)
	}
	for _, node := range []task.NodeID{"a", "b", "c"} {
		if ran := b.ran[node]; !slices.Contains(ran, 0) || slices.Max(ran) < listShards/2 {
			t.Errorf("%s ran %v", node, ran)
		}
	}
}

func TestListWaitsForTheOnlyMachineThatHasTheProgram(t *testing.T) {
	b := newListBoard(t, missingIf(func(node task.NodeID, _ int) bool { return node == "b" }), "a", "b")
	b.run(3 * time.Second)
	b.away = "a"
	if failed, _ := b.run(plan.MissingFor + time.Minute); len(failed) > 0 {
		t.Fatalf("%v failed", failed)
	}
	rs := plan.Explain(b.view(), "j", 0, listShards-1)
	if rs[1].Kind != plan.KindLacks || rs[1].Lack.What.Kind != task.NeedProgram {
		t.Errorf("%+v", rs)
	}
	b.away = ""
	if _, succeeded := b.run(time.Minute); succeeded != listShards {
		t.Errorf("%d succeeded", succeeded)
	}
}

func TestListDoesNotWaitForAMachineThatHasNotRunIt(t *testing.T) {
	b := newListBoard(t, missingIf(func(task.NodeID, int) bool { return true }), "a", "b")
	b.away = "a"
	if failed, _ := b.run(time.Minute); len(failed) != listShards {
		t.Errorf("%v failed", failed)
	}
}

func TestShardAvoidsAllMachinesThatLackItsFile(t *testing.T) {
	b := newListBoard(t, func(node task.NodeID, shard int) task.Outcome {
		if node != "a" && shard == 0 {
			return task.Outcome{End: task.EndUnmet, Lacks: task.Need{Kind: task.NeedFile, Name: "x"}}
		}
		return worked
	}, "a", "b", "c")
	b.away = "a"
	b.run(2 * time.Second)
	var refused []task.NodeID
	for _, r := range b.s.Jobs.Get("j").Shard(0, 0).History() {
		refused = append(refused, r.Node)
	}
	if fmt.Sprint(refused) != "[b c]" || len(plan.Place(b.view())) > 0 {
		t.Fatalf("refused by %v, which get %v", refused, plan.Place(b.view()))
	}
	b.away, b.awake, b.ran = "", b.awake+plan.LackFor, map[task.NodeID][]int{}
	if _, succeeded := b.run(plan.LackFor); succeeded != listShards || slices.Contains(slices.Concat(b.ran["b"], b.ran["c"]), 0) {
		t.Errorf("%d succeeded; ran %v", succeeded, b.ran)
	}
	if b.s.NeededLevel() != task.TypedLacks.Level {
		t.Error("an older version could not hold the history")
	}
}

// The stage names nothing that a machine could lack. An older program that cannot read the job answers like this.
func TestMachineThatCannotStartAStageIsAvoided(t *testing.T) {
	b := newListBoard(t, func(node task.NodeID, _ int) task.Outcome {
		if node == "b" {
			return task.Outcome{End: task.EndUnmet, Message: "cannot read the job"}
		}
		return worked
	}, "a", "b")
	if failed, succeeded := b.run(plan.LackFor); len(failed) > 0 || succeeded != listShards || len(b.ran["b"]) > 4 {
		t.Errorf("%d succeeded, %v failed, and b was tried %d times", succeeded, failed, len(b.ran["b"]))
	}
}

// Whatever the cause, the list succeeds if one machine works, and fails soon if none does. A machine may try fewer tasks at once first.
func TestMachinesFailureUsesNoAttempt(t *testing.T) {
	ids := []string{"a", "b", "c"}
	for _, failure := range []task.Outcome{
		{End: task.EndStartFailed, Lacks: task.Need{Kind: task.NeedStart}},
		{End: task.EndStartFailed, Lacks: task.Need{Kind: task.NeedFolder, Name: "/share"}},
		{End: task.EndSignal, Signal: 15, Lacks: task.Need{Kind: task.NeedRuntime}},
		{End: task.EndOutOfMemory, Lacks: task.Need{Kind: task.NeedMemory}},
		{End: task.EndExited, ExitCode: 1, Lacks: task.Need{Kind: task.NeedDisk}},
	} {
		const all = 0b111
		for broken := 1; broken <= all; broken++ {
			b := newListBoard(t, func(node task.NodeID, _ int) task.Outcome {
				if broken>>slices.Index(ids, string(node))&1 != 0 {
					return failure
				}
				return worked
			}, ids...)
			failed, succeeded := b.run(5 * time.Minute)
			if broken == all && len(failed) != listShards || broken != all && (succeeded != listShards || b.attempts() > listShards+2*(4+3+2+1)) {
				t.Errorf("%+v on %03b: %d failed and %d succeeded in %d attempts", failure, broken, len(failed), succeeded, b.attempts())
			}
		}
	}
}

func TestOnlyTheFirstHiddenKillUsesNoAttempt(t *testing.T) {
	hidden := task.Outcome{End: task.EndOutOfMemory, Lacks: task.Need{Kind: task.NeedMemory}}
	visible := hidden
	visible.Signal = 9
	const last = listShards - 1
	for _, c := range []struct {
		kill                task.Outcome
		kills, runs, failed int
	}{
		{kill: hidden, kills: 1, runs: 2, failed: 0},
		{kill: hidden, kills: 9, runs: 2, failed: 1},
		{kill: visible, kills: 1, runs: 1, failed: 1},
	} {
		runs := 0
		b := newListBoard(t, func(_ task.NodeID, shard int) task.Outcome {
			if shard != last {
				return worked
			}
			runs++
			if runs <= c.kills {
				return c.kill
			}
			return worked
		}, "a")
		b.slots = 1 // a task that had company is repeated anyway
		failed, succeeded := b.run(5 * time.Minute)
		if runs != c.runs || len(failed) != c.failed || succeeded != listShards-c.failed {
			t.Errorf("%+v: %d runs, %d succeeded, %v failed", c, runs, succeeded, failed)
		}
	}
}

func (b *listBoard) attempts() (n int) {
	for _, shards := range b.ran {
		n += len(shards)
	}
	return n
}

func TestOnlyMachineTriesAgainAfterItsEngineHasRestarted(t *testing.T) {
	var b *listBoard
	b = newListBoard(t, func(task.NodeID, int) task.Outcome {
		if b.awake < 10*time.Second {
			return task.Outcome{End: task.EndSignal, Signal: 15, Lacks: task.Need{Kind: task.NeedRuntime}}
		}
		return worked
	}, "a")
	if failed, succeeded := b.run(time.Minute); succeeded != listShards {
		t.Errorf("%d succeeded, %v failed", succeeded, failed)
	}
}

func TestListOutlastsARestartOfItsFileServer(t *testing.T) {
	for outage, want := range map[time.Duration]task.JobState{3 * time.Minute: task.JobSucceeded, time.Hour: task.JobFailed} {
		var b *listBoard
		b = newListBoard(t, func(task.NodeID, int) task.Outcome {
			if b.awake > 0 && b.awake < outage {
				return task.Outcome{End: task.EndStartFailed, Lacks: task.Need{Kind: task.NeedFolder, Name: "/share"}}
			}
			return worked
		}, "a", "b")
		b.peakMB = func(int) int { return 0 }
		if failed, succeeded := b.run(7 * time.Minute); b.s.Jobs.Get("j").State != want {
			t.Errorf("outage of %s: %d succeeded, %v failed", outage, succeeded, failed)
		}
	}
}

func TestAMissingWorkdirDoesNotUseTheOneAttemptOfAWorkdir(t *testing.T) {
	for _, c := range []struct {
		keys                  string
		lacking               []task.NodeID
		someFail, someSucceed bool
	}{
		{lacking: []task.NodeID{"a"}, someSucceed: true},
		{lacking: []task.NodeID{"a", "b"}, someFail: true},
		{keys: "retry: {attempts: 1}", lacking: []task.NodeID{"a"}, someFail: true, someSucceed: true},
	} {
		b := newIdleListBoard(t, func(node task.NodeID, _ int) task.Outcome {
			if slices.Contains(c.lacking, node) {
				return task.Outcome{End: task.EndStartFailed, ExitCode: 126}
			}
			return worked
		}, "a", "b")
		spec, diags := jobfile.Load("job.yaml", fmt.Appendf(nil, "name: j\nworkdir: /srv\nshards: %d\nrun: x\n%s", listShards, c.keys), jobfile.Options{})
		data, err := json.Marshal(spec)
		if spec == nil || err != nil {
			t.Fatal(diags, err)
		}
		b.apply(&fsm.SubmitJob{RequestID: "j", Job: "j", Spec: data, Digest: []byte("j")})
		failed, succeeded := b.run(2 * time.Minute)
		if len(failed) > 0 != c.someFail || succeeded > 0 != c.someSucceed || len(failed)+succeeded != listShards {
			t.Errorf("%+v: %d shards have failed, and %d have succeeded", c, len(failed), succeeded)
		}
	}
}
