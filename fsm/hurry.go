package fsm

import "lanjobs/task"

// hurryingCancels is the level from which a second cancel with a shorter grace period replaces that of the first.
var hurryingCancels = task.Feature{Level: 13}

// hurry handles a further cancel of a job whose tasks are still stopping. It changes nothing unless it names a shorter grace period, so
// that repeating a cancel does not cut short a task that is saving its work.
func (c *CancelJob) hurry(e jobEdit) Result {
	grace := clampDuration(c.Grace)
	if !e.j.isHurriedBy(grace) || !e.s.Nodes.allHave(hurryingCancels) {
		return Result{Job: e.j.ID, Existed: true}
	}
	e.j.CancelGrace = grace
	e.emit(task.EventJobCancel, task.Event{Reason: clipText(c.Reason), By: clipText(c.By)})
	if e.j.Spec.IsLauncher() {
		e.s.hurryChildren(e.j, grace)
	}
	return Result{Job: e.j.ID}
}

// hurryChildren shortens the grace period of the jobs that were cancelled together with their launcher.
func (s *State) hurryChildren(launcher *Job, grace task.Millis) {
	for _, child := range s.Jobs.Children(launcher) {
		if child.Cancelling && !child.State.Final() && child.isHurriedBy(grace) {
			s.edit(child.Seq).j.CancelGrace = grace
		}
	}
}

// isHurriedBy reports whether a grace period is shorter than the one that a task of the cancelled job has. 0 names none.
func (j *Job) isHurriedBy(grace task.Millis) bool {
	longest := j.CancelGrace
	if longest == 0 {
		for i := range j.Spec.Stages {
			longest = max(longest, j.Spec.Stages[i].Lease.StopGrace)
		}
	}
	return grace > 0 && grace < longest
}
