package fsm

import (
	"slices"

	"lanjobs/task"
)

// This file has the rules for cleanup stages: when they open, what a cancel does to them, and what a retry repeats after them.

// IsCleanup reports whether a stage is a cleanup stage, which runs even after its job is cancelled or times out. Such a stage depends on other
// stages and has `when: always` or `when: failure`.
func (j *Job) IsCleanup(stage int) bool {
	return j.Spec.Stages[stage].When != task.WhenSuccess && len(j.Spec.needs[stage]) > 0
}

// hasUnfinishedNeed reports whether a direct dependency of the stage has not ended.
func (j *Job) hasUnfinishedNeed(stage int) bool {
	return slices.ContainsFunc(j.Spec.needs[stage], func(need int) bool { return !j.Stages[need].State.Done() })
}

// Awaited returns the indexes of the unfinished stages that a stage depends on, directly or through stages that have ended. The indirect ones
// matter because a cancel ends a waiting stage at once, while the stage before it may run for a long time yet.
func (j *Job) Awaited(stage int) (awaited []int) {
	needed := make([]bool, stage)
	for i := stage; i >= 0; i-- {
		if i < stage && !needed[i] {
			continue
		}
		if i < stage && !j.Stages[i].State.Done() {
			awaited = append(awaited, i)
			continue
		}
		for _, need := range j.Spec.needs[i] {
			needed[need] = true
		}
	}
	slices.Reverse(awaited)
	return awaited
}

// mustWait reports whether a waiting stage still has an unfinished dependency, so that it can be neither opened nor skipped yet.
func (e stageEdit) mustWait() bool {
	if e.j.hasUnfinishedNeed(e.i) {
		return true
	}
	return len(e.j.Awaited(e.i)) > 0 && e.s.Nodes.allHave(orderlyCleanup)
}

// waitsForIndirectNeed reports whether a stage of a cancelled job waits although its direct dependencies have ended. A version without
// orderlyCleanup would refuse such a snapshot as damaged.
func (j *Job) waitsForIndirectNeed() bool {
	for i := range min(len(j.Stages), len(j.Spec.needs)) {
		if j.Cancelling && j.Stages[i].State == task.StageWaiting && !j.hasUnfinishedNeed(i) {
			return true
		}
	}
	return false
}

// sparesCleanup reports whether the job's cleanup stages should still run when the job is first cancelled, is replaced or expires.
func (e jobEdit) sparesCleanup() bool {
	j := e.j
	switch {
	case !j.hasUnfinishedStage(true):
		return false
	case j.Expired: // they may report the timeout, even if nothing has run
		return true
	case j.State == task.JobPending, j.AwaitsTurn(): // there is nothing to clean up
		return false
	case j.hasUnfinishedStage(false):
		return true
	}
	return j.hasUnstartedCleanup() && e.s.Nodes.allHave(orderlyCleanup)
}

// hasUnstartedCleanup reports whether a cleanup stage waits, or has a shard that no machine has confirmed yet.
func (j *Job) hasUnstartedCleanup() bool {
	for i := range j.Stages {
		st := &j.Stages[i]
		hasUnstarted := st.State == task.StageWaiting || st.Counts[task.ShardPending]+st.Counts[task.ShardAssigned] > 0
		if j.IsCleanup(i) && !st.State.Done() && hasUnstarted {
			return true
		}
	}
	return false
}

// SparesStage reports whether a stage is a cleanup that will still run, although its job was stopped.
func (j *Job) SparesStage(stage int) bool {
	return j.Closing && j.IsCleanup(stage) && !j.Stages[stage].State.Done()
}

// hasCleanedUp reports whether a stage is a cleanup stage that has had an attempt, and so may have undone something. A failed attempt counts,
// because it may have got halfway.
func (j *Job) hasCleanedUp(stage int) bool {
	st := &j.Stages[stage]
	if !j.IsCleanup(stage) || st.State == task.StageWaiting {
		return false
	}
	for k := range st.Len() {
		if st.At(k).Tries > 0 {
			return true
		}
	}
	return false
}

// addPreparations extends the plan of a retry: if a cleanup stage has run and will run again, the stages that its `undoes` names must run again
// completely. It reports whether the plan has changed. spec is the job's spec after the retry, so an update may add undoes.
func addPreparations(j *Job, spec *Spec, plan []retryExtent) (added bool) {
	for i := range j.Stages {
		undone := spec.Stages[i].Undoes
		if len(undone) == 0 || plan[i] != retryStage || !j.hasCleanedUp(i) {
			continue
		}
		for _, name := range undone {
			preparation := spec.Stage(name)
			added = added || plan[preparation] != retryStage
			plan[preparation] = retryStage
		}
	}
	return added
}
