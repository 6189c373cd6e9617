package task

// This file says what exit code 0 proves once a task has been told to stop. See "succeeded means finished" in docs/internals/rules.md.

// OnStop says whether a task that was told to leave its machine can still succeed.
type OnStop string

// The values of OnStop. A spec stores OnStopAuto as "".
const (
	OnStopAuto  OnStop = "auto"  // like OnStopRerun, or like OnStopAssume if the job has a stop_grace of its own
	OnStopRerun OnStop = "rerun" // the shard runs again
	OnStopTrust OnStop = "trust" // exit code 0 counts

	// OnStopAssume is no word of a job file. Exit code 0 counts, as the manual of earlier releases has promised, but the success is in doubt.
	OnStopAssume OnStop = "assume"
)

// Known reports whether a spec may have the value.
func (o OnStop) Known() bool {
	return o == "" || o == OnStopAuto || o == OnStopRerun || o == OnStopTrust
}

// StopPolicy returns OnStopRerun, OnStopTrust or OnStopAssume.
func (s *StageSpec) StopPolicy() OnStop {
	switch {
	case s.ChoosesStopPolicy():
		return s.OnStop
	case s.Lease.StopGrace != DefaultLease(s.Lease.TTL).StopGrace:
		return OnStopAssume
	}
	return OnStopRerun
}

// ChoosesStopPolicy reports whether the job says what exit code 0 means after a stop.
func (s *StageSpec) ChoosesStopPolicy() bool {
	return s.OnStop == OnStopRerun || s.OnStop == OnStopTrust
}

// MayFinish reports whether a task that was told to stop for this reason can still succeed. That is true if it only had to leave its
// machine, and false after a cancel, timeout or stall.
func (r StopReason) MayFinish() bool {
	switch r {
	case StopDrain, StopShutdown, StopSleep, StopLeaseLost, StopMove:
		return true
	}
	return false
}

// StopPipe occurs only in Outcome.AfterStop. The command had succeeded, but a program that read one of its pipes did not end within
// stop_grace, and was killed.
const StopPipe StopReason = "pipe"

// Doubt says why a success with this Outcome.AfterStop may not be whole. The subject is the task.
func (r StopReason) Doubt() string {
	if r == StopPipe {
		return "left a program that still read from its pipe after stop_grace"
	}
	return "exited with 0 after it was told to stop (" + r.Cause() + ")"
}

// Cause names a reason for people. A task gets the reason of a drain also when its machine yields.
func (r StopReason) Cause() string {
	if r == StopDrain {
		return "drain or yield"
	}
	return string(r)
}

// Remedy says how to prevent that doubt.
func (r StopReason) Remedy() string {
	if r == StopPipe {
		return "If that program is only a leftover, end it in the script. To give it more time, set a longer stop_grace, together with on_stop: rerun"
	}
	return "For later runs, set on_stop: rerun, or on_stop: trust if the task finishes its work first"
}

// IsUnproven reports whether a task has exited with 0 after it was told to stop, and that does not count.
func (o Outcome) IsUnproven() bool { return o.AfterStop.MayFinish() && o.End == o.AfterStop.End() }
