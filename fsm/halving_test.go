package fsm

import (
	"slices"
	"testing"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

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
