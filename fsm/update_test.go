package fsm

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

// outdatedRevision is a revision that no job of a random history has. A job keeps its own, because its digest is the beginning of its spec.
const outdatedRevision = "outdated"

// correct returns a spec with some random changes, of which a job can take most.
func (w *world) correct(old *Spec) []byte {
	var spec task.Spec
	if err := json.Unmarshal([]byte(old.JSON), &spec); err != nil {
		panic(err)
	}
	if !w.one(10) {
		spec.Schedule = nil
	}
	st := &spec.Stages[w.Intn(len(spec.Stages))]
	for range w.Intn(3) {
		pick(w,
			func() { st.Run += "x" },
			func() { st.Timeout = task.Millis(w.Intn(3)) * task.Minute },
			func() { st.StallTimeout = task.Millis(w.Intn(3)) * task.Minute },
			func() { st.Success.Percent, st.Success.Count = pick(w, 1, 50, 100), 0 },
			func() { st.Success.Percent, st.Success.Count = 0, 1+w.Intn(2) },
			func() { st.Retry.Attempts = 1 + w.Intn(3) },
			func() { st.Parallelism = w.Intn(3) },
			func() { st.Resources.MemoryMB = w.Intn(2) * 100 },
			func() { st.Lease = task.DefaultLease(pick[task.Millis](w, 2, 60) * task.Second) },
			func() { spec.Deadline = task.Millis(w.Intn(60)) * task.Second },
			func() { spec.Retain = task.Millis(w.Intn(3)) * task.Minute },
			pick(w, func() { st.Shards++ }, func() { st.Name += "x" }, func() { st.Results = nil }, func() { st.ShardKey = "other" }, func() { spec.Queue = "q3" }),
		)()
	}
	data, err := json.Marshal(spec)
	if err != nil {
		panic(err)
	}
	return data
}

// takes reports whether a job of the model can go on with a spec.
func (j *mJob) takes(spec *task.Spec) bool {
	same := *spec
	same.Schedule, same.Deadline, same.Retain, same.Stages = j.spec.Schedule, j.spec.Deadline, j.spec.Retain, slices.Clone(spec.Stages)
	for i := range same.Stages {
		st, old := &same.Stages[i], &j.spec.Stages[i]
		st.Timeout, st.StallTimeout = old.Timeout, old.StallTimeout
		running := j.stages[i].count((*mShard).leased)
		if st.Run, st.Retry = old.Run, old.Retry; running == 0 {
			st.Resources, st.Lease = old.Resources, old.Lease
		}
		if st.Parallelism == 0 || st.Parallelism >= running {
			st.Parallelism = old.Parallelism
		}
	}
	return spec.Schedule == nil && reflect.DeepEqual(&same, j.spec)
}

// updateTo returns the command that retries the job j1 with other stages.
func updateTo(stages ...task.StageSpec) *RetryJob {
	c := submit("j1", stages...)
	return &RetryJob{Job: "j1", By: "anna", Spec: c.Spec, Digest: c.Digest}
}

func TestUpdateRunsWhatFailedWithTheNewSpec(t *testing.T) {
	l, st := newLedger(t), stage("main", 2)
	st.Retry.Attempts = 1
	other := submit("j1", st)
	other.Job, other.RequestID = "j2", "other"
	l.ok(0, nodeAt("a", 1, Level), submit("j1", st), other)
	l.ok(0, exit("j1", 0, 0, l.one("j1", 0, 0), 0), exit("j1", 0, 1, l.one("j1", 0, 1), 1))
	st.Run = "corrected"
	r, events := l.do(0, updateTo(st))
	if r[0].Err != nil || events[0].Kind != task.EventJobRetry || events[0].By != "anna" || !strings.Contains(events[0].Reason, "updated") {
		t.Fatalf("%v, %+v", r[0].Err, events)
	}
	for _, s := range []*State{l.s, reread(t, l.s)} {
		j := s.Jobs.Get("j1")
		if j.Spec.Stages[0].Run != "corrected" || j.Shard(0, 0).State != task.ShardSucceeded || j.Shard(0, 1).State != task.ShardPending {
			t.Errorf("script %q, shards %v", j.Spec.Stages[0].Run, j.Stages[0].Counts)
		}
		if s.Jobs.Get("j2").Spec.Stages[0].Run == "corrected" {
			t.Error("another job of the same spec was changed too")
		}
	}
}

func TestUpdateOfARunningJob(t *testing.T) {
	l, st := newLedger(t), stage("main", 3)
	l.ok(0, nodeAt("a", 1, Level), submit("j1", st))
	fence := l.one("j1", 0, 0)
	bigger := st
	bigger.Resources.MemoryMB = 100
	if r, _ := l.do(0, updateTo(bigger)); r[0].Err == nil || !strings.Contains(r[0].Err.Detail, "resources") {
		t.Errorf("the resources of a running shard: %v", r[0].Err)
	}
	st.Run = "corrected"
	l.ok(0, updateTo(st))
	if l.s.Leases.Get(fence) == nil || l.s.Jobs.Get("j1").Spec.Stages[0].Run != "corrected" || len(l.s.specs.byJSON) != 1 {
		t.Errorf("lease %v, %d specs", l.s.Leases.Get(fence), len(l.s.specs.byJSON))
	}
}

func TestUpdateWaitsForTheLastMachine(t *testing.T) {
	l, st := newLedger(t), stage("main", 1)
	l.ok(0, node("a", 1), submit("j1", st))
	st.Run = "corrected"
	if r, _ := l.do(0, updateTo(st)); r[0].Err == nil || !strings.Contains(r[0].Err.Detail, "retry --update needs a newer lanjobs") {
		t.Errorf("%v", r[0].Err)
	}
}

func TestAnUpdateOfAnOutdatedRevisionIsRefused(t *testing.T) {
	l := newLedger(t)
	l.ok(0, nodeAt("a", 1, Level), submit("j1", stage("main", 1)))
	update := func(script, revision string) *task.Problem {
		st := stage("main", 1)
		st.Run = script
		c := updateTo(st)
		c.Digest = []byte(script)
		c.Replaces = revision
		results, _ := l.do(0, c)
		return results[0].Err
	}
	read := l.s.Jobs.Get("j1").Revision()
	if err := update("first", read); err != nil {
		t.Fatal(err)
	}
	if err := update("second", read); err == nil || !errors.Is(err, task.ErrStaleFence) {
		t.Fatalf("a second update of the same revision is answered %v, want stale_token", err)
	}
	if err := update("second", l.s.Jobs.Get("j1").Revision()); err != nil {
		t.Errorf("an update of the new revision is refused: %v", err)
	}
}

// needing returns a stage of four shards with one attempt each.
func needing(success task.Success) task.StageSpec {
	st := stage("main", 4)
	st.Retry.Attempts = 1
	st.Success = success
	return st
}

func (l *ledger) wantStates(want string) {
	l.t.Helper()
	if got := states(l.s.Jobs.Get("j1")); got != want {
		l.t.Errorf("the states are %q, want %q", got, want)
	}
}

func TestALowerAtLeastOpensTheNextStageWithoutRepeatingAFailure(t *testing.T) {
	for name, c := range map[string]struct{ before, after task.Success }{
		"numbers":              {task.Success{Count: 4}, task.Success{Count: 3}},
		"percentages":          {task.Success{Percent: 100}, task.Success{Percent: 75}},
		"percentage to number": {task.Success{Percent: 90}, task.Success{Count: 3}},
		"number to percentage": {task.Success{Count: 4}, task.Success{Percent: 50}},
	} {
		t.Run(name, func(t *testing.T) {
			next := stage("next", 1, "main")
			l := newLedger(t)
			l.ok(0, nodeAt("a", 1, Level), submit("j1", needing(c.before), next))
			l.runShards(0, 0, 0, 1, 0)
			l.ok(0, updateTo(needing(c.after), next))
			l.wantShards(0, "succeeded succeeded failed succeeded")
			l.wantStates("partial open running")
		})
	}
}

func TestALowerAtLeastCountsForAStageThatStillRuns(t *testing.T) {
	l := newLedger(t)
	l.ok(0, nodeAt("a", 1, Level), submit("j1", needing(task.Success{})))
	l.runShards(0, 0, 1, 0)
	l.ok(0, updateTo(needing(task.Success{Count: 3})))
	l.ok(0, exit("j1", 0, 3, l.one("j1", 0, 3), 0))
	l.wantStates("partial partial")
}

func TestALowerAtLeastResumesWhatFailFastHasCancelled(t *testing.T) {
	l := newLedger(t)
	l.ok(0, nodeAt("a", 1, Level), submit("j1", needing(task.Success{FailFast: true})))
	l.runShards(0, 0, 1)
	l.ok(0, updateTo(needing(task.Success{Count: 3, FailFast: true})))
	l.wantShards(0, "succeeded failed pending pending")
	l.wantStates("open running")
}

func TestOtherUpdatesOfAtLeastAreRefused(t *testing.T) {
	l := newLedger(t)
	l.ok(0, nodeAt("a", 1, Level), submit("j1", needing(task.Success{Count: 3})))
	l.runShards(0, 0, 1, 1, 1)
	enough := needing(task.Success{Count: 1})
	corrected, selecting := enough, updateTo(enough)
	corrected.Run = "corrected"
	selecting.All = true
	l.refuses(updateTo(needing(task.Success{Count: 4})), "can only be lowered")
	l.refuses(updateTo(needing(task.Success{Percent: 75})), "no lower than before")
	l.refuses(updateTo(needing(task.Success{Count: 2})), "asks for 2 of 4, and at most 1 can succeed")
	l.refuses(updateTo(needing(task.Success{Count: 1, FailFast: true})), "success has changed")
	l.refuses(updateTo(corrected), "can only change alone")
	l.refuses(selecting, "cannot select any")
	l.ok(0, &RetryJob{Job: "j1"}, &CancelJob{Job: "j1"})
	l.refuses(updateTo(enough), "was stopped")
}

func TestALowerAtLeastIsRefusedAfterACleanupThatUndoesThePreparation(t *testing.T) {
	stages := func(success task.Success) []task.StageSpec {
		work, cleanup := needing(success), stage("unmount", 1, "main")
		work.Needs = []string{"mount"}
		cleanup.When, cleanup.Undoes = task.WhenAlways, []string{"mount"}
		return []task.StageSpec{stage("mount", 1), work, cleanup}
	}
	l := newLedger(t)
	l.ok(0, nodeAt("a", 1, Level), submit("j1", stages(task.Success{})...))
	l.runShards(0, 0)
	l.runShards(1, 0, 0, 1, 0)
	l.runShards(2, 0)
	l.refuses(updateTo(stages(task.Success{Count: 3})...), "a cleanup with undoes has run")
}

func TestAnOlderMemberPreventsALowerAtLeast(t *testing.T) {
	l := newLedger(t)
	l.ok(0, nodeAt("a", 1, Level), nodeAt("old", 1, task.LowerAtLeast.Level-1), submit("j1", needing(task.Success{})))
	l.refuses(updateTo(needing(task.Success{Count: 3})), "needs a newer lanjobs")
}

// judgedAgain adds a job whose shard has run again by its number, and whose stage has passed with a lower success.at_least.
func (w laterWork) judgedAgain() {
	w.must(submit("jjudged", needing(task.Success{})))
	w.exit(w.lease("jjudged", 0), 0)
	w.must(&RetryJob{Job: "jjudged", Stage: "main", Shards: []task.Range{{}}, All: true})
	for k, code := range []int{0, 0, 1, 0} {
		w.exit(w.lease("jjudged", k), code)
	}
	lower := submit("jjudged", needing(task.Success{Count: 3}))
	w.must(&RetryJob{Job: "jjudged", Spec: lower.Spec, Digest: lower.Digest})
}

// judgedAgain returns the shards that an update resumes in each stage, and reports whether it is an acceptable update that lowers
// success.at_least. The random histories change one stage at a time.
func (j *mJob) judgedAgain(c *RetryJob, spec *task.Spec) (resumed map[int][]int, isLowered bool) {
	if !j.orderly || j.cancelling || j.expired || c.All || len(c.Shards) > 0 || spec.Schedule != nil {
		return nil, false
	}
	for i, old := range j.spec.Stages {
		same := *spec
		same.Schedule = j.spec.Schedule
		same.Stages = slices.Clone(spec.Stages)
		same.Stages[i].Success = old.Success
		st, success := &j.stages[i], spec.Stages[i].Success
		if !reflect.DeepEqual(&same, j.spec) || !isLower(old.Success, success, int64(len(st.shards))) {
			continue
		}
		class, _ := j.class(i)
		wasCancelled := st.cancelled && st.count(func(sh *mShard) bool { return sh.state == "cancelled" }) > 0
		if class != "bad" || wasCancelled || len(st.shards) == 0 {
			return nil, true
		}
		after := mStage{exemptions: st.exemptions}
		var shards []int
		for k, sh := range st.shards {
			if success.FailFast && sh.state == "cancelled" && sh.fails == 0 {
				shards = append(shards, k)
				sh = &mShard{state: "done"}
			}
			after.shards = append(after.shards, sh)
		}
		best := after.count(func(sh *mShard) bool { return sh.state == "done" })
		if len(shards) == 0 {
			shards = []int{noShard}
		}
		return map[int][]int{i: shards}, int64(best) >= success.Needed(int64(len(st.shards)-after.lostExempt()))
	}
	return nil, false
}

// isLower compares two rules for a stage of n shards. n is 0 if that is not known.
func isLower(was, is task.Success, n int64) bool {
	switch {
	case (was.Count > 0) == (is.Count > 0):
		return cmp.Or(is.Count, is.Percent, 100) < cmp.Or(was.Count, was.Percent, 100)
	case n == 0:
		return was.Count == 0 && cmp.Or(was.Percent, 100) == 100
	}
	return is.Needed(n) < was.Needed(n)
}

// The other random histories rarely have a failed stage and a lower success.at_least together.
func TestRandomUpdatesOfOneJobAgreeWithTheModel(t *testing.T) {
	tier.Slow(t)
	seen := map[string]int{}
	for seed := range int64(100) {
		m := newMachine(t, seeded(seed))
		m.upgraded = true
		do := func(c Command) Result { return m.step(&Entry{Commands: []Command{c}})[0] }
		first := needing(pick(m.world, task.Success{}, task.Success{Count: 3}, task.Success{FailFast: true}))
		first.Timeout = task.Minute
		do(nodeAt("a", 1, Level))
		next := stage("next", 1, "main")
		do(submit("j1", first, next))
		for n := range 60 {
			j := m.s.Jobs.Get("j1")
			i, k := pick(m.world, 0, 0, 0, 1), m.Intn(4)
			sh := j.Shard(i, k)
			switch {
			case m.one(8) || j.State.Final():
				changed := j.Spec.Stages[0]
				pick(m.world,
					func() { changed.Timeout = task.Millis(m.Intn(3)) * task.Minute },
					func() { changed.Success.Count = 1 + m.Intn(3) },
					func() { changed.Run += "x" },
				)()
				c := pick(m.world, updateTo(changed, next), updateTo(changed, next), rerunOf(k, k+1))
				c.RequestID = task.RequestID(itoa(n))
				plan, _ := c.Plan(m.s, j)
				noteKinds(seen, plan, j)
				do(c)
			case sh != nil && sh.State.Leased():
				do(exit("j1", i, k, sh.Fence, pick(m.world, 0, 0, 1)))
			default:
				do(grant("j1", i, k))
			}
		}
	}
	for _, kind := range []string{"lengthened", "rerun", "judged", "resumed"} {
		if seen[kind] == 0 {
			t.Errorf("no history has the case %q: %v", kind, seen)
		}
	}
}

// noteKinds counts what a retry is about to do. plan is nil if it is refused.
func noteKinds(seen map[string]int, plan *RetryPlan, j *Job) {
	if plan == nil {
		return
	}
	if slices.ContainsFunc(plan.Running, RunningAttempt.IsLengthened) {
		seen["lengthened"]++
	}
	if named := plan.Named(); named != nil && !j.State.Final() {
		seen["rerun"] += len(named.Succeeded)
	}
	for _, v := range plan.Judgements {
		seen["resumed"] += len(v.Resumed)
		if j.Stages[v.Stage].State == task.StageFailed {
			seen["judged"]++
		}
	}
}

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

func TestJobRecordsOnlyTheUpdatesThatChangeItsWork(t *testing.T) {
	l, st := newLedger(t), limitedStage(task.Minute, 0)
	l.ok(0, nodeAt("a", 1, Level), submit("j1", st))
	l.ok(0, exit("j1", 0, 0, l.one("j1", 0, 0), 0))
	wantEdits := func(want task.Edits) {
		t.Helper()
		l.ok(0, updateTo(st))
		l.s = reread(t, l.s)
		if got := l.s.Jobs.Get("j1").Edits; got != want {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
	st.Timeout = task.Hour
	st.Retry.Attempts++
	wantEdits(task.Edits{})
	assigned := l.one("j1", 0, 1)
	st.Run = "corrected"
	wantEdits(task.Edits{Count: 1, Since: assigned})
	l.ok(0, exit("j1", 0, 1, assigned, 0))
	st.Env = []task.KV{{Name: "V", Value: "new"}}
	wantEdits(task.Edits{Count: 2, Since: assigned})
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
