package fsm

import (
	"cmp"
	"reflect"
	"slices"
	"testing"

	"lanjobs/task"
	"lanjobs/task/system/systemtest/tier"
)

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
		after := mStage{excuses: st.excuses}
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
		return map[int][]int{i: shards}, int64(best) >= success.Needed(int64(len(st.shards)-after.lostExcused()))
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
