package fsm

import (
	"encoding/json"
	"slices"

	"lanjobs/task"
)

// This file ties child jobs to their launcher, which is a scheduled run that submits a job of its own (task/launcher.go). The ledger keeps that
// link, and not the launcher's process, because the launcher's machine may be switched off at any moment.

// queueCost returns how much one lease of the job counts against the concurrency limits of its queue: 1, or 0 for launchers and execs. A launcher
// that used up the limit would deadlock waiting for its child, and execs are exempt from all limits.
func (j *Job) queueCost() int {
	if j.Spec.IsLauncher() || j.Spec.IsExec() {
		return 0
	}
	return 1
}

// IsIdleLauncher reports whether the job is a launcher that has succeeded without submitting a child job, because it found nothing to do.
func (j *Job) IsIdleLauncher() bool {
	_, hasChild := j.stateIndex(task.ChildKey)
	return j.State == task.JobSucceeded && j.Spec.IsLauncher() && !hasChild
}

// openItemsLevel is the level from which a launcher with open items starts no followers.
const openItemsLevel = 16

// startsFollowers reports whether the success of a job starts the schedules that follow it. A follower may delete the sources of a launcher, so a
// launcher starts none while an item waits, has failed or is in doubt. An idle launcher starts them only if it is the first to find none open.
func (s *State) startsFollowers(j *Job) bool {
	if j.Spec.StartsNoFollowers {
		return false
	}
	hasOpen, isCounted := j.hasOpenItems()
	if !isCounted || s.Nodes.Level() < openItemsLevel {
		return !j.IsIdleLauncher()
	}
	return !hasOpen && (!j.IsIdleLauncher() || s.hadOpenItemsBefore(j))
}

// hasOpenItems reports whether a launcher has counted an item that is not up to date, and whether it has stored any counts.
func (j *Job) hasOpenItems() (hasOpen, isCounted bool) {
	var counts task.FileCounts
	text, _ := j.StateValue(task.CountsKey)
	if !j.Spec.IsLauncher() || json.Unmarshal(text, &counts) != nil {
		return false, false
	}
	return counts.Waiting+counts.Failed+counts.Doubtful > 0, true
}

// hadOpenItemsBefore reports whether the latest other run of a launcher's schedule that has ended with counts has left open items.
func (s *State) hadOpenItemsBefore(launcher *Job) bool {
	sc := s.Schedules.Get(launcher.Schedule)
	if sc == nil {
		return false
	}
	for i := len(sc.Recent) - 1; i >= 0; i-- {
		id := sc.Recent[i]
		run := s.Jobs.Get(id)
		if run == nil || id == launcher.ID || !run.State.Final() {
			continue
		}
		if hasOpen, isCounted := run.hasOpenItems(); isCounted {
			return hasOpen
		}
	}
	return false
}

// SubmitterOf returns the user on whose behalf a job runs, in the format of Job.By. For a launcher's child that is the launcher's submitter,
// because the child's own By only names the account that runs the launcher.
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

// addChild records the id of a new job in the key-value store of its launcher, where a later attempt of the launcher finds it. It cancels the
// children of earlier attempts, so that no item runs in two jobs. It does nothing for a zero parent, and returns an error if the launcher's
// attempt no longer runs.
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

// cancelChildren cancels the unfinished children of a launcher, except those submitted by the attempt with the fence except.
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

// recordStoppedLauncher queues the job for cleanUpLaunchers if it is a launcher. Call it when the job is cancelled or ends.
func (e jobEdit) recordStoppedLauncher() {
	if e.j.Spec.IsLauncher() {
		e.s.Schedules.stopped = append(e.s.Schedules.stopped, e.j.ID)
	}
}

// cleanUpLaunchers runs after each command, for the launchers that the command has cancelled or ended. It cancels their unfinished children, or,
// for a launcher that found nothing to do, deletes the other idle runs of its schedule.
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

// dropIdleRuns deletes the recent runs of latest's schedule that found nothing to do, except latest itself. They would otherwise push real runs
// out of the schedule's history.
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
