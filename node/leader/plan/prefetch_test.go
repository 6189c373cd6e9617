package plan_test

import (
	"testing"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan"
	"lanjobs/node/leader/plan/plantest"
	"lanjobs/task"
)

// mostHeld lets machine b finish all its shards with an outcome, twenty times, and returns the most leases that it has held.
func (b *board) mostHeld(o task.Outcome) (most int) {
	memory := plan.NewMemory()
	for range 20 {
		report := &fsm.Report{Node: "b", Ended: task.Map(b.s.Leases.Of("b"), func(l *fsm.Lease) task.Report {
			return task.Report{Job: l.Ref.Job, Shard: l.Ref.Shard, Fence: l.Fence, Outcome: o}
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
		if got := b.mostHeld(c.outcome); got != c.want {
			t.Errorf("%s: the machine has held %d leases, want %d", name, got, c.want)
		}
	}
}
