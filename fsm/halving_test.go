package fsm

import (
	"slices"
	"testing"

	"lanjobs/task"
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
	var running []*Report
	for {
		j := l.s.Jobs.Get("j1")
		switch k := j.NextReady(0, 0); {
		case j.State.Final():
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
			i := max(slices.IndexFunc(running, func(r *Report) bool { return r.Reports[0].Outcome.ExitCode != 0 }), 0)
			l.ok(0, running[i])
			running = slices.Delete(running, i, i+1)
		default:
			l.ok(MaxElapsed)
		}
	}
}

func allBad(int64) bool { return true }

func TestAWrongCommandStopsEarly(t *testing.T) {
	for tries, limit := range map[int]int{1: 130, 3: 400} {
		l := submitArguments(t, Level, 5000, 5000, func(s *task.StageSpec) { s.Retry.Attempts = tries })
		_, attempts := l.runBatches(allBad)
		if j := l.s.Jobs.Get("j1"); attempts > limit || j.State != task.JobFailed || l.s.NeededLevel() != sampling.Level {
			t.Errorf("with %d tries: %s after %d attempts", tries, j.State, attempts)
		}
	}
}

func TestWhenEveryItemIsTried(t *testing.T) {
	retried := submitArguments(t, Level, 201, 201, nil)
	retried.runBatches(allBad)
	retried.ok(0, &RetryJob{Job: "j1"})
	for name, l := range map[string]*ledger{"retry": retried, "level 6": submitArguments(t, 6, 201, 201, nil), "short list": submitArguments(t, Level, 200, 200, nil)} {
		if work, _ := l.runBatches(allBad); work.In[task.ShardFailed] != work.Total {
			t.Errorf("%s: %+v", name, work)
		}
	}
}

func TestBadItemsDoNotStopTheGoodOnes(t *testing.T) {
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
