package fsm

import (
	"slices"
	"testing"

	"lanjobs/task"
)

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
