package fsm

import (
	"slices"

	"lanjobs/task"
)

// This file ties child jobs to their launcher (task/launcher.go). The ledger does so and not the launcher's process, because that
// machine may be switched off at any moment.

// queueCost returns how much a lease of the job counts for the limits of its queue. A launcher that took the last place would wait
// for its child for ever, and an exec is outside all limits.
func (j *Job) queueCost() int {
	if j.Spec.IsLauncher() || j.Spec.IsExec() {
		return 0
	}
	return 1
}

// IsIdleLauncher reports whether the job is a launcher that has found nothing to do.
func (j *Job) IsIdleLauncher() bool {
	_, hasChild := j.stateIndex(task.ChildKey)
	return j.State == task.JobSucceeded && j.Spec.IsLauncher() && !hasChild
}

// SubmitterOf returns for whom a job works, as in Job.By. The By of a launcher's child only names the account that runs the launcher.
func (js *Jobs) SubmitterOf(j *Job) string {
	if launcher := js.Get(j.Spec.Parent.Job); launcher != nil {
		return launcher.By
	}
	return j.By
}

// Children returns the jobs that a launcher has submitted, the newest first.
func (js *Jobs) Children(launcher *Job) (out []*Job) {
	if _, hasChild := launcher.stateIndex(task.ChildKey); !hasChild {
		return nil
	}
	js.NewestFirst(func(j *Job) bool {
		if j.Spec.Parent.Job == launcher.ID {
			out = append(out, j)
		}
		return j.Seq > launcher.Seq
	})
	return out
}

// addChild notes a new job in its launcher, if it has one, where a later attempt finds it. It cancels the children of earlier attempts,
// so that no item runs in two jobs.
func (s *State) addChild(parent task.Parent, child task.JobID) *task.Problem {
	if parent == (task.Parent{}) {
		return nil
	}
	j := s.Jobs.Get(parent.Job)
	if j == nil || j.Cancelling || !j.Spec.IsLauncher() {
		return problemf(task.ErrConflict, "", "the job belongs to the scheduled run %s, which is not running", clipID(parent.Job))
	}
	note := PutState{Ref: task.ShardRef{Job: j.ID}, Fence: parent.Fence, Key: task.ChildKey, Value: []byte(child)}
	if problem := note.apply(s).Err; problem != nil {
		return problem
	}
	s.cancelChildren(j, parent.Fence)
	return nil
}

// cancelChildren cancels the unfinished children of a launcher, except those of one attempt.
func (s *State) cancelChildren(launcher *Job, except task.Fence) {
	var children []*Job = s.Jobs.Children(launcher)
	c := cancellation{kind: task.EventJobCancel, reason: cancelWithRun(launcher.ID), by: launcher.CancelledBy, grace: launcher.CancelGrace}
	c.keepsFiles = launcher.Cancelling && launcher.KeepsFiles
	if mark := launcher.Shard(0, 0).Cancel(); mark != nil && !launcher.Cancelling {
		c.by = mark.By
		c.grace = mark.Grace
		c.keepsFiles = true
	}
	for _, j := range children {
		if !j.State.Final() && !j.Cancelling && j.Spec.Parent.Fence != except {
			s.edit(j.Seq).cancel(c)
			s.Schedules.changes++ // the leader then tells the workers
		}
	}
}

// recordStoppedLauncher remembers a launcher that is cancelled or ends, for cleanUpLaunchers.
func (e jobEdit) recordStoppedLauncher() {
	if e.j.Spec.IsLauncher() {
		e.s.Schedules.stopped = append(e.s.Schedules.stopped, e.j.ID)
	}
}

// cleanUpLaunchers cleans up after the launchers that the command just applied has cancelled or ended.
func (s *State) cleanUpLaunchers() {
	for i := 0; i < len(s.Schedules.stopped); i++ { // the list grows if a child is a launcher too
		switch j := s.Jobs.Get(s.Schedules.stopped[i]); {
		case j == nil:
		case j.IsIdleLauncher():
			s.dropIdleRuns(j)
		default:
			s.cancelChildren(j, 0)
		}
	}
	s.Schedules.stopped = nil
}

// dropIdleRuns deletes the other idle runs of a schedule, so that they do not push real runs out of its history.
func (s *State) dropIdleRuns(latest *Job) {
	i, found := s.Schedules.find(latest.Schedule)
	if !found {
		return
	}
	sc := s.Schedules.write(i)
	sc.Recent = slices.DeleteFunc(slices.Clone(sc.Recent), func(id task.JobID) bool {
		j := s.Jobs.Get(id)
		if j == nil || id == latest.ID || !j.IsIdleLauncher() {
			return false
		}
		s.deleteEarly(j)
		jobEdit{s, j}.emit(task.EventJobCollect, task.Event{Reason: "nothing to do"})
		return true
	})
}
