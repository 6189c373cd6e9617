package fsm

import (
	"slices"

	"lanjobs/task"
)

// WhyKeep returns why a job should stay although it is old, or "" if deleting it loses only history. It is advice for a clean-up that
// names no jobs; RemoveJob does not ask it.
func (s *State) WhyKeep(j *Job, uptime task.Millis) task.KeepReason {
	launcher := s.Jobs.Get(j.Spec.Parent.Job)
	schedule := s.Schedules.Get(j.Schedule)
	if launcher != nil {
		schedule = s.Schedules.Get(launcher.Schedule)
	}
	isLatestRun := schedule != nil && (schedule.LastJob == j.ID || schedule.LastJob == j.Spec.Parent.Job)
	switch {
	case !j.State.Final() || launcher != nil && !launcher.State.Final():
		return task.KeepUnfinished
	case j.hasWaitingResult():
		return task.KeepUnfetched
	case j.holdsKey(uptime) || j.holdsShardKeys(uptime):
		return task.KeepKey
	case slices.ContainsFunc(s.Alerts.Failing, func(f FailedJob) bool { return f.Job == j.ID }):
		return task.KeepAlert
	case isLatestRun:
		return task.KeepLatestRun
	}
	return ""
}

// hasWaitingResult reports whether the job has a result that was neither fetched nor delivered. In a failed job, that includes the files
// that a retry would use.
func (j *Job) hasWaitingResult() (waits bool) {
	for i := range j.Stages {
		if !j.Spec.Stages[i].KeepsFiles() {
			continue
		}
		j.eachUse(i, func(_ task.Sum, use FileUse, _ task.JobID) {
			isForRetry := use == UseWork && !j.Fetched
			waits = waits || use == UseUnfetched || isForRetry
		})
	}
	return waits
}

// holdsShardKeys reports whether a later job may skip a shard for its key, and then read this job's outputs.
func (j *Job) holdsShardKeys(uptime task.Millis) bool {
	hasKeys := slices.ContainsFunc(j.Spec.Stages, func(st task.StageSpec) bool { return st.ShardKey != "" })
	return hasKeys && uptime-j.EndedUptime < j.Spec.KeyWindow
}
