package fsm

import "lanjobs/task"

// This file keeps the time limits of the attempts that run while their job is updated. From then on the spec no longer says which limits
// they have. The leader sends the stored limits to the workers, which only ever lengthen those of a task.

// OwnLimits returns the time limits of the running attempt of the shard, or nil if no update has changed those of its stage since it began.
func (sh *Shard) OwnLimits() *task.TimeLimits { return sh.extra().Limits }

func (sh *Shard) storesLimits() bool { return sh.OwnLimits() != nil }

// RunningAttempt says what an update does to the time limits of an attempt.
type RunningAttempt struct {
	Stage, Shard int
	Before       task.TimeLimits
	After        task.TimeLimits
}

// runningAttempts returns the attempts that run while a job gets a spec. It returns none while a member could not store their limits.
func (s *State) runningAttempts(j *Job, spec *Spec) (attempts []RunningAttempt) {
	if j.Active() == 0 || !s.Nodes.allHave(task.LongerLimits) {
		return nil
	}
	// After any other change, an attempt does outdated work, and must not keep its slot for longer.
	lengthens := j.Spec.DiffersOnlyInLimits(&spec.Spec)
	for i := range j.Stages {
		st := &j.Stages[i]
		for k := 0; st.Active() > 0 && k < st.Len(); k++ {
			if !st.At(k).State.Leased() {
				continue
			}
			a := RunningAttempt{Stage: i, Shard: k, Before: j.LimitsOf(i, k)}
			a.After = a.Before
			if lengthens {
				a.After = a.Before.Longer(spec.Stages[i].TimeLimits())
			}
			attempts = append(attempts, a)
		}
	}
	return attempts
}

// IsLengthened reports whether the attempt gets more time.
func (a RunningAttempt) IsLengthened() bool { return a.After != a.Before }

// TimeToDeadline returns how long a running job has until its deadline. ok is false if it has none.
func (j *Job) TimeToDeadline(uptime task.Millis) (left task.Millis, ok bool) {
	at, ok := j.expiry()
	return max(at-uptime, 0), ok && j.State == task.JobRunning
}

// LimitsOf returns the time limits of a shard's running attempt.
func (j *Job) LimitsOf(stage, shard int) task.TimeLimits {
	if own := j.Shard(stage, shard).OwnLimits(); own != nil {
		return *own
	}
	return j.Spec.Stages[stage].TimeLimits()
}

// storeLimits records the limits of running attempts. The job must have its new spec.
func (e jobEdit) storeLimits(attempts []RunningAttempt) {
	for _, a := range attempts {
		followsFromSpec := !a.IsLengthened() && a.After == e.j.LimitsOf(a.Stage, a.Shard)
		if !followsFromSpec {
			e.stage(a.Stage).shard(a.Shard).change(func(x *Extra) { x.Limits = &a.After })
		}
	}
}
