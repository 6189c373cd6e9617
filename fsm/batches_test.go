package fsm

import (
	"fmt"
	"math/rand"
	"slices"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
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

func submitArguments(t *testing.T, level, items, size int, change func(*task.StageSpec)) *ledger {
	l, spec := newLedger(t), batchStage(items, size)
	spec.Run, spec.Command, spec.Results, spec.Retry.Attempts = "", []string{"work", "${LANJOBS_ITEMS}"}, nil, 1
	if change != nil {
		change(&spec)
	}
	l.ok(0, nodeAt("a", 1, level), submit("j1", spec))
	return l
}

// runBatches runs a job to its end in four slots. A batch succeeds only when no other can fail first.
func (l *ledger) runBatches(bad func(item int64) bool) (work Tally, attempts int) {
	return l.runBatchesUntil(bad, func(j *Job) bool { return j.State.Final() })
}

func (l *ledger) runBatchesUntil(bad func(item int64) bool, done func(*Job) bool) (work Tally, attempts int) {
	var running []*Report
	for {
		j := l.s.Jobs.Get("j1")
		switch k := j.NextReady(0, 0); {
		case done(j):
			return j.Tally(0, l.s.Clock), attempts
		case k >= 0 && len(running) < 4:
			code := 0
			for r, _ := j.RangeOf(0, k); r.Start < r.End; r.Start++ {
				if bad(r.Start) {
					code = 1
				}
			}
			running = append(running, exit("j1", 0, k, l.ok(0, grant("j1", 0, k))[0].Fences[0], code))
			attempts++
		case len(running) > 0:
			i := max(slices.IndexFunc(running, func(r *Report) bool { return r.Ended[0].Outcome.ExitCode != 0 }), 0)
			l.ok(0, running[i])
			running = slices.Delete(running, i, i+1)
		default:
			l.ok(MaxElapsed)
		}
	}
}

func allBad(int64) bool { return true }

func TestAWrongCommandStopsEarlyAtLevel7(t *testing.T) {
	for tries, limit := range map[int]int{1: 130, 3: 400} {
		l := submitArguments(t, sampling.Level, 5000, 5000, func(s *task.StageSpec) { s.Retry.Attempts = tries })
		_, attempts := l.runBatches(allBad)
		if j := l.s.Jobs.Get("j1"); attempts > limit || j.State != task.JobFailed || l.s.NeededLevel() != sampling.Level {
			t.Errorf("with %d tries: %s after %d attempts", tries, j.State, attempts)
		}
	}
}

func TestWhenEveryItemIsTried(t *testing.T) {
	retried := submitArguments(t, sampling.Level, 201, 201, nil)
	retried.runBatches(allBad)
	retried.ok(0, &RetryJob{Job: "j1"})
	for name, l := range map[string]*ledger{"retry": retried, "level 6": submitArguments(t, 6, 201, 201, nil), "short list": submitArguments(t, sampling.Level, 200, 200, nil)} {
		if work, _ := l.runBatches(allBad); work.In[task.ShardFailed] != work.Total {
			t.Errorf("%s: %+v", name, work)
		}
	}
}

func TestBadItemsDoNotStopTheGoodOnes(t *testing.T) {
	tier.Slow(t)
	for name, bad := range map[string]func(int64) bool{
		"every 2nd":               func(i int64) bool { return i%2 == 0 },
		"every 4th and the first": func(i int64) bool { return i%4 == 3 || i < 70 },
		"all but the last":        func(i int64) bool { return i < 255 },
		"all but the first":       func(i int64) bool { return i > 0 },
	} {
		for _, size := range []int{4, 256} {
			if work, _ := submitArguments(t, Level, 256, size, nil).runBatches(bad); work.In[task.ShardCancelled] > 0 || work.Total != 256 {
				t.Errorf("%s, size %d: %+v", name, size, work)
			}
		}
	}
}

func TestAFewGoodItemsAreAllDone(t *testing.T) {
	tier.Slow(t)
	bad := func(i int64) bool { return i != 136 && i != 261 }
	for _, size := range []int{2, 7, 100, 300} {
		for _, tries := range []int{1, 3} {
			l := submitArguments(t, Level, 300, size, func(s *task.StageSpec) { s.Retry.Attempts = tries })
			work, _ := l.runBatches(bad)
			if work.In[task.ShardSucceeded] != 2 || work.In[task.ShardFailed] != 298 {
				t.Errorf("size %d, %d tries: %+v", size, tries, work)
			}
		}
	}
}

func TestNearlyAllFailIsKnownEarlyAndOnlyIfTrue(t *testing.T) {
	tier.Slow(t)
	for name, c := range map[string]struct {
		size int
		bad  func(int64) bool
		want bool
	}{
		"all":                   {1000, allBad, true},
		"all, in small batches": {2, allBad, true},
		"all but the first":     {1000, func(i int64) bool { return i > 0 }, true},
		"every 2nd":             {1000, func(i int64) bool { return i%2 == 0 }, false},
		"the first 70":          {1000, func(i int64) bool { return i < 70 }, false},
		"none":                  {2, func(int64) bool { return false }, false},
	} {
		l := submitArguments(t, Level, 1000, c.size, nil)
		_, attempts := l.runBatchesUntil(c.bad, func(j *Job) bool { return j.State.Final() || j.NearlyAllFail(0) })
		got := l.s.Jobs.Get("j1").NearlyAllFail(0)
		if got != c.want || got && attempts > 250 {
			t.Errorf("%s: %t after %d attempts", name, got, attempts)
		}
	}
}

func TestChangedItemsFailAndTheOthersRunAgain(t *testing.T) {
	outOfMemory := task.Outcome{End: task.EndOutOfMemory, RunMillis: 1, Lacks: task.Need{Kind: task.NeedMemory}}
	for name, c := range map[string]struct {
		attempts int
		outcome  task.Outcome
		changed  []int64
		want     string
	}{
		"all but the last":  {1, exitedWith1, []int64{0, 1, 2, 3}, "0-0 failed 1, 1-1 failed 1, 2-2 failed 1, 3-3 failed 1, 4-4 pending 0"},
		"with gaps":         {1, exitedWith1, []int64{1, 4}, "0-0 pending 0, 1-1 failed 1, 2-3 pending 0, 4-4 failed 1"},
		"machine's failure": {1, outOfMemory, []int64{0}, "0-0 failed 1, 1-4 pending 0"},
		"a wrong list":      {1, exitedWith1, []int64{9, 2, -1, 2}, "0-1 pending 0, 2-2 failed 1, 3-4 pending 0"},
		"none":              {1, exitedWith1, nil, "0-2 pending 0, 3-4 pending 0"},
		"two attempts":      {2, exitedWith1, []int64{0}, "0-2 pending 0, 3-4 pending 0"},
	} {
		t.Run(name, func(t *testing.T) {
			l := submitArguments(t, Level, 5, 5, func(st *task.StageSpec) { st.Retry.Attempts = c.attempts })
			report := l.ending(l.one("j1", 0, 0), c.outcome, c.changed...)
			l.ok(0, report)
			l.ok(0, report)
			if got := l.parts(0); got != c.want {
				t.Errorf("got %s, want %s", got, c.want)
			}
		})
	}
}

func TestARetryRunsChangedItemsAgain(t *testing.T) {
	l := submitArguments(t, Level, 3, 3, func(st *task.StageSpec) { *st = inWorkdir(*st) })
	l.ok(0, l.ending(l.one("j1", 0, 0), exitedWith1, 0, 1))
	work, attempts := l.runBatches(func(int64) bool { return false })
	j := l.s.Jobs.Get("j1")
	if j.State != task.JobFailed || work.In[task.ShardFailed] != 2 || attempts != 1 || !j.Shard(0, 0).ChangedByBatch() {
		t.Errorf("%s after %d more attempts: %s", j.State, attempts, l.parts(0))
	}
	l.wantRepeats("ran-again [{2 3}]")

	l.ok(0, &RetryJob{Job: "j1"})
	l.runBatches(func(int64) bool { return false })
	j = l.s.Jobs.Get("j1")
	if j.State != task.JobSucceeded || j.Shard(0, 0).ChangedByBatch() {
		t.Errorf("after a retry, the job is %s: %s", j.State, l.parts(0))
	}
}

func TestExactlyTheChangedItemsFail(t *testing.T) {
	const items = 4
	for set := range 1 << items {
		var changed []int64
		for at := range int64(items) {
			if set>>at&1 == 1 {
				changed = append(changed, at)
			}
		}
		l := submitArguments(t, Level, items, items, nil)
		l.ok(0, l.ending(l.one("j1", 0, 0), exitedWith1, changed...))
		givenAgain := false
		work, _ := l.runBatches(func(at int64) bool {
			givenAgain = givenAgain || slices.Contains(changed, at)
			return false
		})
		if givenAgain || work.In[task.ShardSucceeded] != int64(items-len(changed)) {
			t.Errorf("changed %v: %s", changed, l.parts(0))
		}
	}
}

func TestARetryNamesTheChangedItemsThatHadNoAttemptOfTheirOwn(t *testing.T) {
	l := submitArguments(t, Level, 3, 3, func(st *task.StageSpec) { st.Workdir = "/photos" })
	l.ok(0, l.ending(l.one("j1", 0, 0), exitedWith1, 0, 1, 2), &RetryJob{Job: "j1"})
	l.wantRepeats("ran-again [{0 3}]")
}

func TestAChangedItemKnowsItsFailedBatchUntilARetry(t *testing.T) {
	l := submitArguments(t, Level, 5, 5, nil)
	l.ok(0, l.ending(l.one("j1", 0, 0), exitedWith1, 1))
	if got := l.shard("j1", 0, 0).FailedBatch(); got == nil || *got != (task.ShardRange{End: 5}) {
		t.Errorf("the batch is %v", got)
	}
	l.ok(0, &RetryJob{Job: "j1"})
	if got := l.shard("j1", 0, 0).FailedBatch(); got != nil {
		t.Errorf("after a retry, the batch is %v", got)
	}

	l = submitArguments(t, namingFailedBatches.Level-1, 5, 5, nil)
	l.ok(0, l.ending(l.one("j1", 0, 0), exitedWith1, 1))
	if l.s.NeededLevel() >= namingFailedBatches.Level {
		t.Error("an older machine could not read the snapshot")
	}
}

// With -k, the logs of the attempts that count are together what one direct run prints. A killed task loses the end of its log.
func TestAcceptedLogsHaveEachItemOnce(t *testing.T) {
	for seed := range int64(150) {
		r, l := rand.New(rand.NewSource(seed)), newLedger(t)
		spec := batchStage(1+r.Intn(30), 1+r.Intn(10))
		spec.Retry.Attempts, spec.Retry.LeaseLosses = 1+r.Intn(2), maxRetries
		job := submit("j1", spec)
		job.Spec = append([]byte(`{"reader":"in_order",`), job.Spec[1:]...)
		l.ok(0, newest("a"), job)
		var direct []string // a bad item prints its line, and fails
		for i := range spec.Items {
			direct = append(direct, fmt.Sprint(i, []string{" bad", "", "", "", "", ""}[r.Intn(6)]))
		}
		logs := map[task.Fence][]string{}
		for j := l.s.Jobs.Get("j1"); !j.State.Final(); j = l.s.Jobs.Get("j1") {
			k := j.NextReady(0, 0)
			if k < 0 {
				l.ok(MaxElapsed)
				continue
			}
			given, _ := j.RangeOf(0, k)
			ref, fence, end := task.ShardRef{Job: "j1", Shard: k}, l.ok(1, grant("j1", 0, k))[0].Fences[0], task.Outcome{End: task.EndExited}
			for at := given.Start; at < given.End && end.End == task.EndExited && end.ExitCode == 0; at++ {
				l.ok(1, &Next{Ref: ref, Fence: fence, Step: task.Step{Position: at}})
				logs[fence] = append(logs[fence], direct[at])
				if r.Intn(8) == 0 {
					logs[fence] = logs[fence][:r.Intn(len(logs[fence])+1)]
					end.End = []task.End{task.EndLeaseLost, task.EndDrained}[r.Intn(2)]
				} else if direct[at] != fmt.Sprint(at) {
					end.ExitCode = 1
				}
			}
			l.ok(1, &Report{Node: "a", Ended: []task.Report{{Job: "j1", Shard: k, Fence: fence, Outcome: end}}})
		}
		j := l.s.Jobs.Get("j1")
		var printed []string
		for _, fence := range slices.Compact(task.Map(j.InOrder(0), func(k int) task.Fence { return j.Shard(0, k).Fence })) {
			printed = append(printed, logs[fence]...)
		}
		if !slices.Equal(printed, direct) {
			t.Fatalf("seed %d: the logs have\n%q, not\n%q", seed, printed, direct)
		}
	}
}

// failSecondItem returns a ledger in which a batch of run -k has finished one item, and the report of its failure at the next.
func failSecondItem(t *testing.T, level int) (*ledger, *Report) {
	l, spec := newLedger(t), batchStage(4, 4)
	spec.Retry.Attempts = 2 * task.MaxHistory
	job := submit("j1", spec)
	job.Spec = append([]byte(`{"reader":"in_order",`), job.Spec[1:]...)
	l.ok(0, newest("a"), nodeAt("b", 1, level), job)
	fence := l.one("j1", 0, 0)
	l.ok(1, next(0, 0, fence, 0), next(0, 0, fence, 1))
	report := exit("j1", 0, 0, fence, 1)
	report.Ended[0].Printed = &task.Printed{Current: 1, Bytes: 2}
	return l, report
}

func TestFinishedItemsStayIfTheLogHasOnlyThem(t *testing.T) {
	for end, want := range map[task.End]task.ShardState{task.EndExited: task.ShardSucceeded, task.EndDeferred: task.ShardSucceeded,
		task.EndBadResults: task.ShardSucceeded, task.EndLeaseLost: task.ShardPending} {
		l, report := failSecondItem(t, Level)
		report.Ended[0].Outcome.End = end
		if l.ok(1, report); l.shard("j1", 0, 1).State != want {
			t.Errorf("after %s, the finished item is %s", end, l.shard("j1", 0, 1).State)
		}
	}
	l, report := failSecondItem(t, Level)
	report.Ended[0].Printed.Current = 0 // the node has missed the leader's last answer
	if l.ok(1, report); l.shard("j1", 0, 1).State != task.ShardPending {
		t.Error("the output of other items counts for the finished one")
	}
	l, report = failSecondItem(t, 6)
	if results, _ := l.do(1, report); results[0].Err == nil {
		t.Error("a report is accepted that an old member would apply differently")
	}
}

func TestTheAttemptThatPrintedFinishedItemsIsNotForgotten(t *testing.T) {
	l, report := failSecondItem(t, Level)
	l.ok(1, report)
	for range task.MaxHistory + 5 {
		for l.s.Jobs.Get("j1").NextReady(0, 0) != 0 {
			l.ok(MaxElapsed)
		}
		l.ok(1, exit("j1", 0, 0, l.one("j1", 0, 0), 1))
	}
	if h := l.shard("j1", 0, 0).History(); len(h) != task.MaxHistory+1 || h[0].Fence != l.shard("j1", 0, 1).Fence {
		t.Errorf("the history has %d attempts, from number %d", len(h), h[0].Number)
	}
}
