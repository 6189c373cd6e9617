package jobfile

import (
	"slices"

	"lanjobs/task"
)

// makeStrict gives a stage the defaults that differ from those of Options.Lenient.
func (b *builder) makeStrict(spec *task.Spec, s *scope, st *task.StageSpec) {
	lenient := termsOf(st)
	st.Strict = true
	st.GuardsFiles = true
	hasPrivateFolder := st.Workdir == ""
	namesResults := len(st.Results) > 0 || s.nearest("results") != nil
	st.KeepsWritten = hasPrivateFolder && !namesResults && !st.LeaveRunning
	isCleanup := st.When != task.WhenSuccess                       // a service that it fails to start would stay down
	if !hasPrivateFolder && !isCleanup && !asksForRetries(s, st) { // a second attempt would work on what the first has changed
		st.Retry.Attempts = 1
	}
	if !b.o.FromCommand && mayMoveEarly(s, st) { // a typed list chooses its lease itself
		st.Lease = task.AutoLease()
	}
	if termsOf(st) != lenient {
		if spec.Displaced == nil {
			spec.Displaced = map[string]task.LenientTerms{}
		}
		spec.Displaced[st.Name] = lenient
	}
	b.refuseSilentChanges(s, st)
}

func termsOf(st *task.StageSpec) task.LenientTerms {
	return task.LenientTerms{Attempts: st.Retry.Attempts, Lease: st.Lease}
}

// asksForRetries reports whether a stage has a key of retry, or an exit code that asks for another attempt.
func asksForRetries(s *scope, st *task.StageSpec) bool {
	asks := func(rule task.ExitRule) bool { return rule.Means == task.ExitRetry || rule.Means == task.ExitElsewhere }
	return s.hasAny("retry.attempts", "retry.initial", "retry.factor", "retry.max", "retry.jitter", "retry.lease_losses") ||
		slices.ContainsFunc(st.Retry.ExitCodes, asks)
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
