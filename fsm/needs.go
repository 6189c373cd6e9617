package fsm

import (
	"slices"

	"lanjobs/task"
)

// This file decides what the stages before a stage allow: whether it opens, and on which machines if it is a broadcast.

// whenMet reports whether the `when` condition of stage i is met (open), and whether a stage that the condition looks at has failed or was
// cancelled (broken).
func (j *Job) whenMet(i int) (open, broken bool) {
	broken = j.hasBrokenNeed(i)
	if j.needsAllAncestors(i) {
		_, broken = j.brokenAncestor(i)
	}
	when := j.Spec.Stages[i].When
	return when == task.WhenAlways || broken == (when == task.WhenFailure), broken
}

// needsAllAncestors reports whether a stage depends on the success of all stages before it. Any other stage looks only at its direct needs, and
// a cleanup among those hides the failure of the work.
func (j *Job) needsAllAncestors(stage int) bool {
	spec := &j.Spec.Stages[stage]
	return spec.Strict && spec.When == task.WhenSuccess
}

func (j *Job) hasBrokenNeed(stage int) bool {
	return slices.ContainsFunc(j.Spec.needs[stage], func(need int) bool { return j.Stages[need].Broken })
}

// ancestors returns the stages that a stage needs, directly or indirectly, in the order of the job.
func (j *Job) ancestors(stage int) (all []int) {
	needed := make([]bool, stage+1)
	needed[stage] = true
	for i := stage; i >= 0; i-- {
		if !needed[i] {
			continue
		}
		if i < stage {
			all = append(all, i)
		}
		for _, need := range j.Spec.needs[i] {
			needed[need] = true
		}
	}
	slices.Reverse(all)
	return all
}

// brokenAncestor returns the first of a stage's ancestors that has failed or was cancelled.
func (j *Job) brokenAncestor(stage int) (ancestor int, found bool) {
	for _, i := range j.ancestors(stage) {
		if j.Stages[i].Broken {
			return i, true
		}
	}
	return 0, false
}

// SkippedBehindCleanup reports whether a stage was skipped although none of its direct needs has failed, and returns the earlier stage that
// is the cause.
func (j *Job) SkippedBehindCleanup(stage int) (cause int, found bool) {
	isSkipped := j.Stages[stage].State == task.StageSkipped
	if !isSkipped || !j.needsAllAncestors(stage) || j.hasBrokenNeed(stage) {
		return 0, false
	}
	return j.brokenAncestor(stage)
}

// withoutUnprepared removes from the machines of a broadcast those on which an earlier broadcast has not succeeded. That includes a machine
// that has joined after the earlier one began: a stage that deletes files must not run where no stage has archived them.
func (e stageEdit) withoutUnprepared(machines []task.NodeID) []task.NodeID {
	if !e.j.needsAllAncestors(e.i) {
		return machines
	}
	for _, i := range e.j.ancestors(e.i) {
		earlier := &e.j.Stages[i]
		if len(earlier.Pins) == 0 { // it is no broadcast, or has waited for a failure that has not come
			continue
		}
		isUnprepared := map[task.NodeID]bool{}
		for _, id := range e.s.Nodes.eligible(e.j.Queue(), &e.j.Spec.Stages[i]) {
			isUnprepared[id] = true
		}
		for k, pin := range earlier.Pins {
			isUnprepared[pin] = earlier.At(k).State != task.ShardSucceeded
		}
		machines = slices.DeleteFunc(machines, func(id task.NodeID) bool { return isUnprepared[id] })
	}
	return machines
}

// FailedBefore returns the machines that a broadcast has left out because their task of an earlier broadcast has failed, or a user has
// cancelled it. cause is the first such stage, and the machines are those of that stage.
func (s *State) FailedBefore(j *Job, stage int) (machines []task.NodeID, cause int) {
	st, spec := &j.Stages[stage], &j.Spec.Stages[stage]
	hasChosenMachines := len(st.Pins) > 0 || st.Reason == stageNoMachine
	if !hasChosenMachines || !j.needsAllAncestors(stage) {
		return nil, 0
	}
	for _, i := range j.ancestors(stage) {
		earlier := &j.Stages[i]
		for k, pin := range earlier.Pins {
			hasFailed := earlier.At(k).State == task.ShardFailed || earlier.At(k).WasCancelled()
			if !hasFailed || s.Nodes.hasLeft(pin) {
				continue
			}
			if !slices.Contains(st.Pins, pin) && s.Nodes.Get(pin).isEligible(j.Queue(), spec) {
				machines = append(machines, pin)
			}
		}
		if len(machines) > 0 {
			return machines, i
		}
	}
	return nil, 0
}
