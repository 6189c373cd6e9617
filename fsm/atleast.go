package fsm

import (
	"cmp"

	"lanjobs/task"
	"lanjobs/task/text/paste"
)

// This file has the update that lowers success.at_least. It repeats no failure: a stage that has failed opens once more with the shards
// as they are, and ends by the new number.

// changesAtLeast reports whether an update changes success.at_least, in a cluster that may accept that.
func (s *State) changesAtLeast(j *Job, spec *Spec) bool {
	return j.Spec.ChangesAtLeast(&spec.Spec) && s.Nodes.allHave(task.LowerAtLeast)
}

// checkAtLeast returns an error unless a retry that changes success.at_least lowers it, and asks for nothing else.
func (c *RetryJob) checkAtLeast(j *Job, spec *Spec) *task.Problem {
	switch {
	case !j.Spec.DiffersOnlyInAtLeast(&spec.Spec):
		return task.AtLeastNotAlone(j.ID, "something else has changed")
	case c.All || len(c.Shards) > 0:
		return problemf(task.ErrInvalid, "Name only the job, and leave out --all.",
			"an update of success.at_least repeats no task of job %s, so it cannot select any. Nothing was changed.", j.ID)
	case j.Cancelling || j.Expired:
		return problemf(task.ErrConflict, "Resume it first: "+paste.Command("lanjobs retry %s", j.ID),
			"job %s was stopped, and a lower success.at_least does not start it again. Nothing was changed.", j.ID)
	}
	lowersAny := false
	for i := range j.Stages {
		change, isKnown := j.compareAtLeast(i, spec.Stages[i].Success)
		name := spec.Stages[i].Name
		if !isKnown {
			return problemf(task.ErrConflict, "Use the same form as before, or wait until the stage has started.",
				"stage %s of job %s has no tasks yet, so a number and a percentage in success.at_least cannot be compared. Nothing was changed.", name, j.ID)
		}
		if change > 0 {
			return task.UpdateRefused(j.ID, "success.at_least of stage "+name+" is higher, and can only be lowered")
		}
		lowersAny = lowersAny || change < 0
	}
	if !lowersAny {
		return task.UpdateRefused(j.ID, "success.at_least has changed, but is no lower than before")
	}
	return nil
}

// compareAtLeast returns a negative number if a stage needs fewer successes by another rule, and a positive one if it needs more.
func (j *Job) compareAtLeast(stage int, to task.Success) (change int, isKnown bool) {
	const everyTask = 100
	was := j.Spec.Stages[stage].Success
	wasPercent := cmp.Or(was.Percent, everyTask)
	switch {
	case was.Count > 0 && to.Count > 0:
		return cmp.Compare(to.Count, was.Count), true
	case was.Count == 0 && to.Count == 0:
		return cmp.Compare(cmp.Or(to.Percent, everyTask), wasPercent), true
	case j.Stages[stage].Len() > 0:
		_, total := j.lostWork(stage)
		return cmp.Compare(to.Needed(total), was.Needed(total)), true
	case was.Count == 0 && wasPercent == everyTask: // no number asks for more than all
		return -1, true
	}
	return 0, false
}

// Judgement says how a stage stands with a lower success.at_least. It counts items if the stage's shards have several.
type Judgement struct {
	Stage     int
	Total     int64
	Needed    int64
	Succeeded int64
	Lost      int64 // they have failed or were cancelled, and do not run again
	Resumed   []int // the shards that fail_fast has cancelled before they had failed
}

// CanSucceed reports whether enough of the stage has succeeded, or still may.
func (v Judgement) CanSucceed() bool { return v.Total-v.Lost >= v.Needed }

// judgeAgain returns a judgement for each open or failed stage whose success.at_least an update lowers.
func (j *Job) judgeAgain(spec *Spec) (judgements []Judgement) {
	for i := range j.Stages {
		st := &j.Stages[i]
		success := spec.Stages[i].Success
		change, _ := j.compareAtLeast(i, success)
		isUndecided := st.State == task.StageOpen || st.State == task.StageFailed
		if change >= 0 || !isUndecided || st.Len() == 0 {
			continue
		}
		v := Judgement{Stage: i, Succeeded: j.Tally(i, 0).In[task.ShardSucceeded]}
		v.Lost, v.Total = j.lostWork(i)
		excused := st.lostExcused
		if st.State == task.StageFailed && success.FailFast {
			v.Resumed = st.cancelledWithoutFailure()
		}
		for _, k := range v.Resumed {
			v.Lost -= j.workIn(i, k)
			excused -= j.excusedItems(i, k)
		}
		v.Needed = success.Needed(v.Total - excused)
		judgements = append(judgements, v)
	}
	return judgements
}

func (st *Stage) cancelledWithoutFailure() (shards []int) {
	for k := range st.Len() {
		if sh := st.At(k); sh.State == task.ShardCancelled && sh.Fails == 0 {
			shards = append(shards, k)
		}
	}
	return shards
}

// workIn returns how much a shard counts for success.at_least.
func (j *Job) workIn(stage, shard int) int64 {
	if r, hasRange := j.RangeOf(stage, shard); hasRange && j.Batched(stage) {
		return r.Len()
	}
	return 1
}

// chooseJudged returns, per stage, the shards to run again after an update that lowers success.at_least. It returns an error if a failed
// stage would fail again.
func (j *Job) chooseJudged(judgements []Judgement) (chosen [][]int, n int, _ *task.Problem) {
	chosen = make([][]int, len(j.Stages))
	for _, v := range judgements {
		if j.Stages[v.Stage].State != task.StageFailed {
			continue
		}
		if !v.CanSucceed() {
			return nil, 0, problemf(task.ErrConflict, "Lower it further. To run the failed tasks again instead: "+paste.Command("lanjobs retry %s", j.ID),
				"stage %s of job %s would still fail: success.at_least asks for %d of %d, and at most %d can succeed. Nothing was changed.",
				j.Spec.Stages[v.Stage].Name, j.ID, v.Needed, v.Total, v.Total-v.Lost)
		}
		chosen[v.Stage] = v.Resumed
		n += len(v.Resumed)
		if len(v.Resumed) == 0 {
			chosen[v.Stage] = []int{noShard}
		}
	}
	if j.State.Final() && len(judgements) == 0 {
		return nil, 0, problemf(task.ErrConflict, "To see which stage has failed: "+paste.Command("lanjobs show %s", j.ID),
			"job %s has ended, and no stage with a lower success.at_least has failed by that number. Nothing was changed.", j.ID)
	}
	return chosen, n, nil
}

// checkUndone returns an error if a stage that is only to be judged again would run again, because a cleanup has undone its preparation.
func (j *Job) checkUndone(chosen [][]int, plan []retryExtent) *task.Problem {
	withoutCleanups := extentsOf(chosen)
	addDependents(j, withoutCleanups)
	for i := range j.Stages {
		if withoutCleanups[i] == retryShards && plan[i] == retryStage {
			return problemf(task.ErrConflict, "Submit the job again with the lower number.",
				"stage %s of job %s cannot be judged again: a cleanup with undoes has run, so all of the stage would run again. Nothing was changed.",
				j.Spec.Stages[i].Name, j.ID)
		}
	}
	return nil
}
