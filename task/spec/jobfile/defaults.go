package jobfile

import (
	"slices"

	"lanjobs/task"
)

// setDefaults gives a stage the defaults that depend on its other keys. hasAny reports whether it has or inherits one of some keys.
func setDefaults(st *task.StageSpec, hasAny func(keys ...string) bool) {
	st.Strict = true
	st.GuardsFiles = true
	hasPrivateFolder := st.Workdir == ""
	namesResults := len(st.Results) > 0 || hasAny("results")
	st.KeepsWritten = hasPrivateFolder && !namesResults && !st.LeaveRunning
	isCleanup := st.When != task.WhenSuccess // a service that it fails to start would stay down
	asksForRetries := slices.ContainsFunc(st.Retry.ExitCodes, asksForAttempt) ||
		hasAny("retry.attempts", "retry.initial", "retry.factor", "retry.max", "retry.jitter", "retry.lease_losses")
	if !hasPrivateFolder && !isCleanup && !asksForRetries { // a second attempt would work on what the first has changed
		st.Retry.Attempts = 1
	}
}

func asksForAttempt(rule task.ExitRule) bool {
	return rule.Means == task.ExitRetry || rule.Means == task.ExitElsewhere
}

func namesResults(spec *task.Spec) bool {
	return slices.ContainsFunc(spec.Stages, func(st task.StageSpec) bool { return len(st.Results) > 0 })
}

// mayMoveEarly reports whether lease.ttl: auto is the default of a stage. Under that lease, a short gap in the network starts a task again.
// That must not happen to a single task such as a backup, or to one that changes a folder of the user.
func mayMoveEarly(s *scope, st *task.StageSpec) bool {
	hasSeveralTasks := st.Shards > 1 || st.ShardsFrom != ""
	mayRepeat := st.Workdir == "" && !st.StartsOnce()
	outlastsSleep := st.OnSleep != "" // it goes on after a sleep only while its lease lasts
	return hasSeveralTasks && mayRepeat && !outlastsSleep && !s.hasAny("lease.ttl", "lease.heartbeat", "lease.max_renew_failures", "stop_grace")
}

// hasAny reports whether a stage has or inherits one of the keys.
func (s *scope) hasAny(keys ...string) bool {
	return slices.ContainsFunc(keys, func(key string) bool { return s.nearest(key) != nil })
}
