package plan_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan"
	"lanjobs/node/leader/plan/plantest"
	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

// mostHeld lets machine b finish all its shards with an outcome, twenty times, and returns the most leases that it has held.
func (b *board) mostHeld(o task.Outcome, u task.Usage, results ...task.File) (most int) {
	memory := plan.NewMemory()
	for range 20 {
		for _, l := range b.s.Leases.Of("b") {
			for _, f := range results {
				f.Name = fmt.Sprint("out", l.Ref.Shard)
				b.apply(&fsm.PutResults{Ref: l.Ref, Fence: l.Fence, Files: []task.File{f}, Keepers: []task.NodeID{"b"}, Final: true})
			}
		}
		report := &fsm.Report{Node: "b", Ended: task.Map(b.s.Leases.Of("b"), func(l *fsm.Lease) task.Report {
			return task.Report{Job: l.Ref.Job, Shard: l.Ref.Shard, Fence: l.Fence, Outcome: o, Usage: u}
		})}
		v := &plan.View{State: b.s, Self: "a", Memory: memory, Before: []fsm.Command{report},
			Nodes: map[task.NodeID]plan.Presence{"a": {Want: 4, Heard: true}, "b": {Want: 4, Heard: true, Ending: len(report.Ended)}}}
		b.apply(append(v.Before, plan.Place(v)...)...)
		most = max(most, len(b.s.Leases.Of("b")))
	}
	return most
}

func TestOnlyShortShardsWithoutOtherLimitsArePrefetched(t *testing.T) {
	ran := func(millis task.Millis) task.Outcome { return task.Outcome{End: task.EndExited, RunMillis: millis} }
	for name, c := range map[string]struct {
		change  func(*board, *task.StageSpec)
		outcome task.Outcome
		want    int
	}{
		"very short":   {nil, ran(1), 4 + task.MaxAhead(4)},
		"short":        {nil, ran(30), 4 + 8},
		"not short":    {nil, ran(100), 4},
		"failing":      {nil, task.Outcome{End: task.EndExited, ExitCode: 1}, 4},
		"parallelism":  {func(_ *board, st *task.StageSpec) { st.Parallelism = 50 }, ran(1), 4},
		"memory":       {func(_ *board, st *task.StageSpec) { st.Resources.MemoryMB = 1 }, ran(1), 4},
		"keys":         {func(_ *board, st *task.StageSpec) { st.ShardKey = "${LANJOBS_SHARD}" }, ran(1), 4},
		"fail_fast":    {func(_ *board, st *task.StageSpec) { st.Success.FailFast = true }, ran(1), 4},
		"at most once": {func(_ *board, st *task.StageSpec) { st.Retry.LeaseLosses = 1 }, ran(1), 4},
		"queue limit":  {func(b *board, _ *task.StageSpec) { b.apply(&fsm.SetQueue{Name: "default", Max: new(50)}) }, ran(1), 4},
		"another job":  {func(b *board, st *task.StageSpec) { b.submit("other", *st, 10) }, ran(1), 4},
	} {
		b := newBoard(t, task.Map([]string{"a", "b"}, func(id string) task.NodeInfo { n := plantest.Node(id); n.Level = fsm.Level; return n })...)
		st := plantest.Stage("s", 10_000, 5000)
		st.Retry = task.DefaultRetry()
		if c.change != nil {
			c.change(b, &st)
		}
		b.submit("j", st, 50)
		if got := b.mostHeld(c.outcome, task.Usage{}); got != c.want {
			t.Errorf("%s: the machine has held %d leases, want %d", name, got, c.want)
		}
	}
}

// Files of 4 and 8 kB alternate, so the shards are not granted in the order of their numbers.
func TestOnlyShardsWithSmallAndQuickFilesArePrefetched(t *testing.T) {
	tier.Medium(t)
	full := 4 + task.MaxAhead(4)
	sum := task.Sum(strings.Repeat("a", 64))
	for name, c := range map[string]struct {
		input, result int64
		common        int // files of one byte
		usage         task.Usage
		want          int
	}{
		"small":          {want: full},
		"large input":    {input: fsm.SmallFiles, want: 4},
		"many inputs":    {common: 100, want: 4},
		"large result":   {result: fsm.SmallFiles, want: 4},
		"distant inputs": {usage: task.Usage{Fetch: task.Transfer{Took: 30}}, want: 4 + 12},
		"slow copies":    {usage: task.Usage{Save: task.Transfer{Took: 600}}, want: 4},
	} {
		b := newBoard(t, task.Map([]string{"a", "b"}, func(id string) task.NodeInfo {
			n := plantest.Node(id)
			n.Level = fsm.Level
			return n
		})...)
		st := plantest.Stage("s", 3000, 5000)
		st.Results = []string{"out*"}
		for k := range st.Shards {
			f := task.File{Name: fmt.Sprintf("%04d", k), Size: c.input + 4096<<(k%2), Sum: sum}
			st.Items, st.ItemFiles = append(st.Items, f.Name), append(st.ItemFiles, f)
		}
		for k := range c.common {
			st.Files = append(st.Files, task.File{Name: fmt.Sprintf("common%03d", k), Size: 1, Sum: sum})
		}
		b.submit("j", st, 50)
		if got := b.mostHeld(task.Outcome{End: task.EndExited, RunMillis: 1}, c.usage, task.File{Size: c.result + 1, Sum: sum}); got != c.want {
			t.Errorf("%s: the machine has held %d leases, want %d", name, got, c.want)
		}
	}
}

// The leader of a household answers at once, so prefetching gains only by downloading early, and may lose by an uneven end.
func TestPrefetchingDoesNotSlowTheFirstJobOfUnequalMachines(t *testing.T) {
	tier.Slow(t)
	var ratios []float64
	for seed := range uint64(12) {
		r := rand.New(rand.NewPCG(seed, 0))
		computers := misjudged(r, 1.5)
		for i := range computers[1:] {
			computers[i+1].link = []float64{1e5, 1e6, 1e8}[r.IntN(3)]
		}
		var seconds []float64
		for range 400 {
			seconds = append(seconds, 0.002+0.02*r.Float64())
		}
		unfit := func(s *task.Spec) { s.Stages[0].Success.FailFast = true }
		with, without := newHousehold(t, computers...).run(filesOf(seconds...)), newHousehold(t, computers...).run(filesOf(seconds...).with(unfit))
		t.Logf("seed %d: %.2f s with prefetching, %.2f s without", seed, with, without)
		atMost(t, fmt.Sprint("seconds of seed ", seed), with, without+0.1)
		ratios = append(ratios, with/without)
	}
	slices.Sort(ratios)
	atMost(t, "the median ratio", ratios[len(ratios)/2], 1.005)
	atMost(t, "the best ratio", ratios[0], 0.99)
}
