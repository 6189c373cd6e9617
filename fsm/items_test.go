package fsm

import (
	"fmt"
	"strings"
	"testing"

	"lanjobs/task"
)

// newest registers a node that has this version's level.
func newest(id string) *RegisterNode {
	c := node(id, 1)
	c.Info.Level = Level
	return c
}

func batchStage(items, size int) task.StageSpec {
	st := stage("main", 0)
	for i := range items {
		st.Items = append(st.Items, fmt.Sprint("item", i))
	}
	st.Size, st.Results = size, []string{"*"}
	st.Shards = st.ShardsFor(items)
	return st
}

func next(stage, shard int, fence task.Fence, position int64, files ...task.File) *Next {
	return &Next{Ref: task.ShardRef{Job: "j1", Stage: stage, Shard: shard}, Fence: fence, Step: task.Step{Position: position, Results: files}}
}

// startBatch submits a stage, and lets the task of its first shard take items up to a position.
func startBatch(t *testing.T, st task.StageSpec, position int64) (*ledger, task.Fence) {
	l := newLedger(t)
	l.ok(0, newest("a"), submit("j1", st))
	fence := l.one("j1", 0, 0)
	for at := range position + 1 {
		l.ok(1, next(0, 0, fence, at))
	}
	return l, fence
}

// parts describes the shards of a stage in the order of their items.
func (l *ledger) parts(stage int) string {
	j := l.s.Jobs.Get("j1")
	return strings.Join(task.Map(j.InOrder(stage), func(k int) string {
		r, _ := j.RangeOf(stage, k)
		return fmt.Sprintf("%d-%d %s %d", r.Start, r.End-1, j.Shard(stage, k).State, j.Shard(stage, k).Fails)
	}), ", ")
}

func TestHowABatchIsDividedWhenItsAttemptEnds(t *testing.T) {
	all, keyed, failFast := batchStage(9, 9), stage("main", 1), batchStage(9, 9)
	all.Run, all.Command = "", []string{"work", "${LANJOBS_ITEMS}"}
	keyed.Range, keyed.ShardKey = &task.RangeSpec{End: 9, Size: 9}, "k"
	failFast.Retry.Attempts, failFast.Success.FailFast = 1, true
	failed, exit0 := task.Outcome{End: task.EndExited, ExitCode: 1}, task.Outcome{End: task.EndExited}
	for name, c := range map[string]struct {
		stage task.StageSpec
		hand  int64
		end   task.Outcome
		want  string
	}{
		"failure":                {batchStage(9, 9), 3, failed, "0-2 succeeded 0, 3-3 pending 1, 4-8 pending 0"},
		"failure after the last": {batchStage(9, 9), 8, failed, "0-7 succeeded 0, 8-8 pending 1"},
		"failure at start-up":    {batchStage(9, 9), -1, failed, "0-8 pending 1"},
		"lost machine":           {batchStage(9, 9), 3, task.Outcome{End: task.EndLeaseLost}, "0-2 succeeded 0, 3-8 pending 0"},
		"put off":                {batchStage(9, 9), 0, task.Outcome{End: task.EndDeferred}, "0-0 pending 0, 1-8 pending 0"},
		"exit 0 with items left": {batchStage(9, 9), 7, exit0, "0-6 succeeded 0, 7-7 pending 1, 8-8 pending 0"},
		"exit 0 without asking":  {batchStage(9, 9), -1, exit0, "0-8 pending 1"},
		"exit 0 with the last":   {batchStage(9, 9), 8, exit0, "0-8 succeeded 0"},
		"all at once":            {all, -1, failed, "0-4 pending 0, 5-8 pending 0"},
		"a key covers the range": {keyed, 3, failed, "0-8 pending 1"},
		"fail_fast":              {failFast, 3, failed, "0-2 succeeded 0, 3-3 failed 1, 4-8 cancelled 0"},
	} {
		l, fence := startBatch(t, c.stage, c.hand)
		l.ok(1, &Report{Node: "a", Ended: []task.Report{{Job: "j1", Fence: fence, Outcome: c.end}}})
		if got := l.parts(0); got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}

func TestItemsRunAgainUnlessTheirOutputIsCertain(t *testing.T) {
	for _, c := range []struct {
		end      task.End
		attempts int
		want     string
	}{
		{task.EndExited, 1, "0-2 succeeded 0, 3-3 failed 1, 4-8 pending 0"},
		{task.EndExited, 2, "0-2 pending 0, 3-3 pending 1, 4-8 pending 0"},
		{task.EndDrained, 1, "0-2 pending 0, 3-8 pending 0"},
		{task.EndLeaseLost, 1, "0-2 pending 0, 3-8 pending 0"},
		{task.EndTimeout, 1, "0-2 pending 0, 3-3 failed 1, 4-8 pending 0"},
	} {
		st := batchStage(9, 9)
		st.Retry.Attempts = c.attempts
		l, job := newLedger(t), submit("j1", st)
		job.Spec = append([]byte(`{"reader":"in_order",`), job.Spec[1:]...)
		l.ok(0, newest("a"), job)
		fence := l.one("j1", 0, 0)
		for at := range int64(4) {
			l.ok(1, next(0, 0, fence, at))
		}
		l.ok(1, &Report{Node: "a", Ended: []task.Report{{Job: "j1", Fence: fence, Outcome: task.Outcome{End: c.end, ExitCode: 1}}}})
		if got := l.parts(0); got != c.want {
			t.Errorf("%s with %d attempts: %s, want %s", c.end, c.attempts, got, c.want)
		}
	}
}

func TestFailuresAtStartUpDoNotCountForALaterItem(t *testing.T) {
	l, fence := startBatch(t, batchStage(3, 3), -1)
	l.ok(1, exit("j1", 0, 0, fence, 1))
	l.ok(MaxElapsed)
	fence = l.one("j1", 0, 0)
	l.ok(1, next(0, 0, fence, 0), next(0, 0, fence, 1), exit("j1", 0, 0, fence, 1))
	if got := l.parts(0); got != "0-0 succeeded 0, 1-1 pending 1, 2-2 pending 0" {
		t.Error(got)
	}
}

func TestSuccessCountsItems(t *testing.T) {
	for percent, want := range map[int]task.JobState{90: task.JobPartial, 91: task.JobFailed} {
		st := batchStage(10, 10)
		st.Retry.Attempts, st.Success.Percent = 1, percent
		l, fence := startBatch(t, st, 9)
		if l.ok(1, exit("j1", 0, 0, fence, 1)); l.s.Jobs.Get("j1").State != want {
			t.Errorf("9 of 10 items with at_least %d%%: %s", percent, l.s.Jobs.Get("j1").State)
		}
	}
}

func TestRefusedRequestsOfABatchChangeNothing(t *testing.T) {
	l, fence := startBatch(t, batchStage(9, 9), 0)
	l.ok(1, next(0, 0, fence, 1, file("out", "1")))
	ref, heavy := task.ShardRef{Job: "j1"}, next(0, 0, fence, 2)
	heavy.Step.Outputs = []task.KV{{Name: "a", Value: strings.Repeat("x", task.MaxShardOutputBytes)}}
	for want, c := range map[string]Command{
		"but 2 is next":       next(0, 0, fence, 3),
		"lease lost":          next(0, 0, fence+1, 2),
		"two items of a task": next(0, 0, fence, 2, file("out", "2")),
		"at most":             heavy,
		"no checkpoints":      &Checkpoint{Ref: ref, Fence: fence, Seq: 1},
		"has no range":        &Cursor{Ref: ref, Fence: fence, Cursor: 5},
	} {
		before := l.s.Digest()
		if r, _ := l.s.ApplyEntry(l.s.Index, &Entry{Wall: l.s.Wall, Commands: []Command{c}}); r[0].Err == nil || !strings.Contains(r[0].Err.Detail, want) || l.s.Digest() != before {
			t.Errorf("%s: %v", want, r[0].Err)
		}
	}
}

func TestBatchesOfAnEarlierStagesLines(t *testing.T) {
	second := stage("second", 0, "main")
	second.ShardsFrom, second.Size = "main.lines", 2
	l := newLedger(t)
	l.ok(0, newest("a"), submit("j1", batchStage(3, 3), second))
	says := func(shard int, fence task.Fence, line string) Command {
		return &PutOutput{Ref: task.ShardRef{Job: "j1", Shard: shard}, Fence: fence, Output: task.KV{Name: "lines", Value: line}}
	}
	fence := l.one("j1", 0, 0)
	l.ok(1, next(0, 0, fence, 0), says(0, fence, "a"), next(0, 0, fence, 1), &Report{Node: "a", Ended: []task.Report{{Job: "j1", Fence: fence, Outcome: task.Outcome{End: task.EndDrained}}}})
	fence = l.one("j1", 0, 0)
	l.ok(1, next(0, 0, fence, 1), says(0, fence, "b"), next(0, 0, fence, 2), says(0, fence, "c"), exit("j1", 0, 0, fence, 0))
	if items := l.s.Jobs.Get("j1").Items(1); fmt.Sprint(items) != "[a b c]" || l.parts(1) != "0-1 pending 0, 2-2 pending 0" {
		t.Fatalf("%q in %s", items, l.parts(1))
	}
	if r := l.ok(1, next(1, 1, l.one("j1", 1, 1), 2))[0]; r.Item != "c" {
		t.Errorf("%+v", r)
	}
}

func TestResultsOfFinishedItemsAreNeeded(t *testing.T) {
	l, fence := startBatch(t, batchStage(3, 3), 0)
	l.ok(1, next(0, 0, fence, 1, file("out", "1")))
	needed := false
	l.s.EachNeeded(func(sum task.Sum) { needed = needed || sum == file("out", "1").Sum })
	if !needed {
		t.Error("a machine may delete the result of a finished item")
	}
}

func TestOnlyANewClusterStoresPositions(t *testing.T) {
	st := stage("main", 1)
	st.Range = &task.RangeSpec{End: 9, Size: 9}
	for name, command := range map[string]func(task.Fence) Command{
		"next": func(f task.Fence) Command { return next(0, 0, f, 0) },
		"cursor": func(f task.Fence) Command {
			return &Cursor{Ref: task.ShardRef{Job: "j1"}, Fence: f, Cursor: 1, Timed: true}
		},
	} {
		l, fence := startBatch(t, st, -1)
		if l.ok(1, command(fence)); l.s.NeededLevel() != task.NextItem.Level || NeedOf(command(fence)).Level != task.NextItem.Level {
			t.Errorf("%s: the state has level %d", name, l.s.NeededLevel())
		}
	}
}

func TestBatchThatSucceedsWithANonzeroCodeKeepsItsResults(t *testing.T) {
	st := batchStage(2, 2)
	st.Retry.ExitCodes = task.ExitCodes{{From: 1, To: 1, Means: task.ExitOK}}
	l, fence := startBatch(t, st, 0)
	l.ok(1, next(0, 0, fence, 1, file("out", "1")), exit("j1", 0, 0, fence, 1))
	if sh := l.s.Jobs.Get("j1").Shard(0, 0); sh.State != task.ShardSucceeded || len(sh.Results()) != 1 || len(sh.History()) != 1 {
		t.Errorf("%s with the results %v and the history %v", sh.State, sh.Results(), sh.History())
	}
}
