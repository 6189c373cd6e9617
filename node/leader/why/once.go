package why

import (
	"lanjobs/fsm"
	"lanjobs/task"
)

// failsIfStopped reports whether a shard fails permanently if its attempt is stopped or lost now.
func (s *Stage) failsIfStopped(sh *fsm.Shard) bool {
	return s.spec.StartsOnce() && sh.State == task.ShardRunning
}

// noSecondStart says why a failed shard has not run again, if on_stop is the reason. Otherwise it returns "".
func (s *Stage) noSecondStart(k int) string {
	if !s.job.FailedByStop(s.index, k) {
		return ""
	}
	return "; " + task.NoSecondStart
}
