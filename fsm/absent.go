package fsm

import (
	"slices"

	"lanjobs/task"
)

// This file lets the broadcasts of a scheduled run go on without the machines that are away.

// Busy reports whether a schedule has an unfinished run. Runs that only wait for offline or draining machines do not count.
func (s *State) Busy(schedule string) bool {
	return slices.ContainsFunc(s.Schedules.runs[schedule], func(seq int) bool { return !s.Jobs.BySeq(seq).waitsForAbsent(&s.Nodes) })
}

// waitsForAbsent reports whether a job's only remaining work is broadcast shards for offline or draining machines. A rebooting machine that
// still holds its lease does not count as offline.
func (j *Job) waitsForAbsent(nodes *Nodes) bool {
	if j.Cancelling || j.Paused {
		return false
	}
	waits := false
	for i := range j.Stages {
		st := &j.Stages[i]
		if st.State != task.StageOpen {
			continue
		}
		if st.Active() > 0 || len(st.Pins) == 0 {
			return false
		}
		for k, pin := range st.Pins {
			if st.At(k).State != task.ShardPending {
				continue
			}
			if n := nodes.Get(pin); n != nil && n.Online && !n.Draining && !n.Yields() {
				return false
			}
			waits = true
		}
	}
	return waits
}

// endAbsent ends the runs of a schedule that only wait for offline or draining machines, and reports whether there were any. Otherwise one
// sleeping laptop would block the next run on all machines.
func (s *State) endAbsent(schedule string) (ended bool) {
	var runs []int = slices.Clone(s.Schedules.runs[schedule]) // iterate over a copy, because ending a run changes the list
	for _, seq := range runs {
		if s.Jobs.BySeq(seq).waitsForAbsent(&s.Nodes) {
			s.edit(seq).endWithoutAbsent()
			ended = true
		}
	}
	if ended {
		s.startBeforeDueRun(schedule)
	}
	return ended
}

// endWithoutAbsent ends a job's broadcast stages (one shard per machine) without waiting for unavailable machines. The other
// machines' results decide whether a stage fails. If no machine of a stage was available, the job is cancelled.
func (e jobEdit) endWithoutAbsent() {
	absent := make([][]string, len(e.j.Stages))
	for i := range e.j.Stages {
		st := &e.j.Stages[i]
		if st.State != task.StageOpen {
			continue
		}
		for k, pin := range st.Pins {
			if st.At(k).State == task.ShardPending {
				absent[i] = append(absent[i], e.s.Nodes.name(pin))
			}
		}
		if len(absent[i]) == st.Len() {
			e.s.cancelRuns([]int{e.j.Seq}, cancelAllAway(absent[i]))
			return
		}
	}
	for i, names := range absent {
		if len(names) == 0 {
			continue
		}
		stage := e.stage(i)
		stage.cancelPending()
		st, n := stage.st, stage.st.Len()
		succeeded := int(st.Counts[task.ShardSucceeded])
		state := task.StagePartial
		if int64(succeeded) < stage.spec.Success.Needed(int64(n-len(names))) {
			state = task.StageFailed
		}
		st.ready, st.Stopping = nil, false
		st.Reason = clipText(stageSomeAway(succeeded, n, names))
		stage.setState(state, st.Reason)
	}
	e.openStages()
}

// sittingOut is the feature that a machine which a broadcast has dropped gets no shard of the broadcasts that need it. Otherwise a laptop
// that has missed "archive" would still run "delete".
var sittingOut = task.Feature{Level: 12}

// broadcastMachines divides the machines that fit a broadcast into those that get a shard and those that sit out.
func (e stageEdit) broadcastMachines() (chosen, sitOut []task.NodeID) {
	var fitting []task.NodeID = e.s.Nodes.fitting(e.j.Queue(), e.spec)
	isScheduledWork := e.j.Schedule != "" && !e.j.IsCleanup(e.i)
	if !isScheduledWork || !e.s.Nodes.allHave(sittingOut) {
		return fitting, nil
	}
	dropped := e.j.droppedBefore(e.i)
	for _, id := range fitting {
		if slices.Contains(dropped, id) {
			sitOut = append(sitOut, id)
		} else {
			chosen = append(chosen, id)
		}
	}
	return chosen, sitOut
}

// droppedBefore returns the machines that were dropped from the stages which a stage needs, directly or not.
func (j *Job) droppedBefore(stage int) (dropped []task.NodeID) {
	needed := make([]bool, stage+1)
	needed[stage] = true
	for i := stage; i >= 0; i-- {
		if !needed[i] {
			continue
		}
		dropped = append(dropped, j.droppedFrom(i)...)
		for _, need := range j.Spec.needs[i] {
			needed[need] = true
		}
	}
	return dropped
}

// droppedFrom returns the machines without which a broadcast has ended. Their cancelled shards are the only record, so a retry of such a
// shard brings its machine back.
func (j *Job) droppedFrom(stage int) (dropped []task.NodeID) {
	st := &j.Stages[stage]
	failedFast := st.State == task.StageFailed && j.Spec.Stages[stage].Success.FailFast
	if failedFast || st.State == task.StageCancelled { // these also cancel the shards of machines that are present
		return nil
	}
	for k, pin := range st.Pins {
		if st.At(k).State == task.ShardCancelled {
			dropped = append(dropped, pin)
		}
	}
	return dropped
}

// cancelIfAllSitOut cancels a waiting broadcast that only dropped machines fit, and reports whether it did. The job ends as cancelled, but
// first finishes the stages that do not need this one.
func (e stageEdit) cancelIfAllSitOut() bool {
	if !e.spec.Broadcast || e.st.Len() > 0 {
		return false
	}
	chosen, sitOut := e.broadcastMachines()
	if len(chosen) > 0 || len(sitOut) == 0 {
		return false
	}
	reason := clipText(cancelAllAway(task.Map(sitOut, e.s.Nodes.name)))
	e.st.Reason = reason
	e.setState(task.StageCancelled, reason)
	return true
}

// allSatOut reports whether cancelIfAllSitOut has ended a stage. No other cancelled stage without shards has a reason of its own.
func (j *Job) allSatOut(stage int) bool {
	st := &j.Stages[stage]
	return st.State == task.StageCancelled && st.Len() == 0 && st.Reason != ""
}
