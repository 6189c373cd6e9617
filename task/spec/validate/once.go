package validate

import (
	"slices"

	"lanjobs/task"
)

// startsOnce refuses on_stop: fail beside a setting whose purpose is to start a task again.
func (c *checker) startsOnce(s *task.StageSpec) {
	if !s.StartsOnce() {
		return
	}
	if s.OnSlow == task.OnSlowMove {
		c.report("on_slow: move cannot be used with on_stop: fail, because a task that moves starts again",
			"set on_slow: keep for this stage, or on_stop: auto", "on_slow", "on_stop")
	}
	meansLater := func(r task.ExitRule) bool { return r.Means == task.ExitLater }
	if slices.ContainsFunc(s.Retry.ExitCodes, meansLater) {
		c.report("later in exit_codes cannot be used with on_stop: fail, because a task that is put off starts again",
			"write retry instead of later and set retry.attempts, or set on_stop: auto", "exit_codes", "on_stop")
	}
}
