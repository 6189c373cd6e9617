package fsm

import (
	"fmt"
	"reflect"
	"slices"
	"testing"

	"lanjobs/task"
)

func limitedStage(timeout, stall task.Millis) task.StageSpec {
	st := stage("main", 3)
	st.Timeout = timeout
	st.StallTimeout = stall
	return st
}

func (l *ledger) wantLimits(shard int, timeout, stall task.Millis) {
	l.t.Helper()
	want := task.TimeLimits{Timeout: timeout, StallTimeout: stall}
	if got := l.s.Jobs.Get("j1").LimitsOf(0, shard); got != want {
		l.t.Errorf("shard %d has the limits %+v, want %+v", shard, got, want)
	}
}

func TestAnUpdateOnlyLengthensTheLimitsOfRunningAttempts(t *testing.T) {
	const m = task.Minute
	for name, c := range map[string]struct{ before, update, want task.StageSpec }{
		"longer":              {limitedStage(m, m), limitedStage(5*m, 2*m), limitedStage(5*m, 2*m)},
		"shorter":             {limitedStage(5*m, 5*m), limitedStage(m, m), limitedStage(5*m, 5*m)},
		"one longer":          {limitedStage(2*m, 2*m), limitedStage(m, 3*m), limitedStage(2*m, 3*m)},
		"none is the longest": {limitedStage(m, m), limitedStage(0, 0), limitedStage(0, 0)},
		"none stays":          {limitedStage(0, 0), limitedStage(m, m), limitedStage(0, 0)},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLedger(t)
			l.ok(0, nodeAt("a", 1, Level), submit("j1", c.before))
			fence := l.one("j1", 0, 0)
			l.ok(0, updateTo(c.update))
			l.s = reread(t, l.s)
			l.wantLimits(0, c.want.Timeout, c.want.StallTimeout)
			if l.shard("j1", 0, 0).OwnLimits() == nil {
				t.Error("the leader has no limits to send")
			}
			l.ok(0, exit("j1", 0, 0, fence, 1))
			l.wantLimits(0, c.update.Timeout, c.update.StallTimeout)
		})
	}
}

func TestAnotherChangeWithholdsALongerLimitUntilTheUpdateIsRepeated(t *testing.T) {
	l := newLedger(t)
	l.ok(0, nodeAt("a", 1, Level), submit("j1", limitedStage(task.Minute, 0)))
	l.one("j1", 0, 0)
	corrected := limitedStage(task.Hour, 0)
	corrected.Run = "corrected"
	l.ok(0, updateTo(corrected))
	l.wantLimits(0, task.Minute, 0)
	l.refuses(&RetryJob{Job: "j1"}, "nothing to retry")
	l.ok(0, updateTo(corrected))
	l.wantLimits(0, task.Hour, 0)
	l.refuses(updateTo(corrected), "nothing to retry")
}

func TestMoreTimeForARunningShardRetriesNoOther(t *testing.T) {
	before, after := limitedStage(task.Minute, 0), limitedStage(task.Hour, 0)
	before.Retry.Attempts, after.Retry.Attempts = 1, 1
	l := newLedger(t)
	l.ok(0, nodeAt("a", 1, Level), submit("j1", before))
	l.ok(0, exit("j1", 0, 0, l.one("j1", 0, 0), 1))
	l.one("j1", 0, 1)
	l.one("j1", 0, 2)
	c := updateTo(after)
	c.Stage, c.Shards = "main", []task.Range{{First: 1, Last: 1}}
	l.ok(0, c)
	l.wantLimits(1, task.Hour, 0)
	l.wantLimits(2, task.Hour, 0)
	l.wantShards(0, "failed assigned assigned")
}

func TestNoLimitsAreStoredBesideAnOlderMember(t *testing.T) {
	l := newLedger(t)
	l.ok(0, nodeAt("a", 1, Level), nodeAt("old", 1, task.LongerLimits.Level-1), submit("j1", limitedStage(task.Minute, 0)))
	l.one("j1", 0, 0)
	l.ok(0, updateTo(limitedStage(task.Hour, 0)))
	if level := l.s.NeededLevel(); level >= task.LongerLimits.Level {
		t.Errorf("the state needs level %d", level)
	}
}

// lengthened adds an attempt that has got a longer timeout.
func (w laterWork) lengthened() {
	w.must(submit("jlonger", limitedStage(task.Minute, task.Minute)))
	w.lease("jlonger", 0)
	longer := submit("jlonger", limitedStage(task.Hour, 0))
	w.must(&RetryJob{Job: "jlonger", Spec: longer.Spec, Digest: longer.Digest})
}

// mLimits are the time limits of the attempt with a fence, once its job has been updated.
type mLimits struct {
	fence task.Fence
	task.TimeLimits
}

func (j *mJob) limitsOf(i int, sh *mShard) task.TimeLimits {
	if sh.limits.fence == sh.fence {
		return sh.limits.TimeLimits
	}
	return j.spec.Stages[i].TimeLimits()
}

// limitsAfter returns the limits that a running attempt has after an update.
func (j *mJob) limitsAfter(spec *task.Spec, i int, sh *mShard) task.TimeLimits {
	same := *spec
	same.Schedule = j.spec.Schedule
	same.Stages = slices.Clone(spec.Stages)
	for i, old := range j.spec.Stages {
		same.Stages[i].Timeout, same.Stages[i].StallTimeout = old.Timeout, old.StallTimeout
	}
	if !reflect.DeepEqual(&same, j.spec) {
		return j.limitsOf(i, sh)
	}
	return j.limitsOf(i, sh).Longer(spec.Stages[i].TimeLimits())
}

func (j *mJob) getsLongerLimits(spec *task.Spec) bool {
	for i := range j.stages {
		if j.stages[i].count(func(sh *mShard) bool { return sh.leased() && j.limitsAfter(spec, i, sh) != j.limitsOf(i, sh) }) > 0 {
			return true
		}
	}
	return false
}

// noteLimits records the limits of the running attempts, before the job gets another spec.
func (j *mJob) noteLimits(spec *task.Spec) {
	for i := range j.stages {
		for _, sh := range j.stages[i].shards {
			if sh.leased() {
				sh.limits = mLimits{sh.fence, j.limitsAfter(spec, i, sh)}
			}
		}
	}
}

func (j *mJob) compareLimits(have *Job, i, k int) error {
	sh := j.stages[i].shards[k]
	own := have.Shard(i, k).OwnLimits()
	if !sh.leased() && own != nil || sh.leased() && have.LimitsOf(i, k) != j.limitsOf(i, sh) {
		return fmt.Errorf("limits %+v, model %+v", own, sh.limits)
	}
	return nil
}
