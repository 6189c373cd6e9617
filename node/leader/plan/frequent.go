package plan

import (
	"slices"
	"time"

	"lanjobs/fsm"
	"lanjobs/task/policy/schedule"
)

// This file keeps the runs of a frequent schedule on a machine that stays. A machine that leaves without notice holds its task until the
// lease ends. The runs that are due meanwhile are skipped, and the task starts again although it may have finished.

// permanence says how sure it is that a machine stays in the cluster for the next minutes.
type permanence int

const (
	mayLeave   permanence = iota // a laptop, or a machine on battery
	stationary                   // any other machine
	soleVoter                    // the machine holds the only vote, so no run starts without it anyway
)

// permanenceOf returns how likely a machine is to stay in the cluster.
func (p *placer) permanenceOf(m candidate) permanence {
	switch {
	case m.id == p.State.Cluster.OnlyVoter:
		return soleVoter
	case m.onBattery || m.node.Laptop():
		return mayLeave
	}
	return stationary
}

// mostPermanent narrows may, for the run of a frequent schedule, to the machines that are most likely to stay. A machine is dropped if a more
// permanent one has capacity and is preferred as much, unless the run needs the dropped machine's speed to end in time. For other work it returns
// may unchanged.
func (p *placer) mostPermanent(rs *readyStage, may *machineSet) *machineSet {
	if !rs.isSingleTaskRun() {
		return may
	}
	all := slices.Concat(may.candidates, may.expected)
	differs := func(m candidate) bool { return p.permanenceOf(m) != p.permanenceOf(all[0]) }
	if !slices.ContainsFunc(all, differs) {
		return may
	}
	interval, isFrequent := p.frequentInterval(rs)
	if !isFrequent {
		return may
	}
	able := slices.DeleteFunc(all, func(m candidate) bool { return !m.hasCapacity(&may.need) && !m.asksSoon(&may.need) })
	isPassedOver := func(m candidate) bool {
		return slices.ContainsFunc(able, func(other candidate) bool {
			isSurer := p.permanenceOf(other) > p.permanenceOf(m) && other.prefers >= m.prefers
			return isSurer && !p.needsFasterMachine(rs, interval, other, m)
		})
	}
	rest := *may
	rest.candidates = slices.DeleteFunc(slices.Clone(may.candidates), isPassedOver)
	rest.expected = slices.DeleteFunc(slices.Clone(may.expected), isPassedOver)
	return &rest
}

// wasLostWithOnlyVoter reports whether a frequent run has had one attempt, which ended with a crash or reboot of the only voter. The retry
// need not avoid that machine, since any other is less sure to stay.
func (p *placer) wasLostWithOnlyVoter(rs *readyStage) bool {
	if !rs.isSingleTaskRun() || len(rs.history()) != 1 {
		return false
	}
	first := rs.history()[0]
	wasLost := first.Node == p.State.Cluster.OnlyVoter && first.Outcome.End.MachineLost() && !first.Counted
	if !wasLost {
		return false
	}
	_, isFrequent := p.frequentInterval(rs)
	return isFrequent
}

// frequentInterval returns the time from a scheduled run to the next. isFrequent means that this is no longer than the lease of the stage.
func (p *placer) frequentInterval(rs *readyStage) (interval time.Duration, isFrequent bool) {
	interval, isDueAgain := untilNextRun(p.State, rs.job)
	return interval, isDueAgain && interval <= rs.spec().Lease.TTL.Duration()
}

// isSingleTaskRun reports whether the stage is a single task of a scheduled run, and its queue leaves the choice of the machine open. Work with
// items may be of any size, and needs the fast machines.
func (rs *readyStage) isSingleTaskRun() bool {
	spec := rs.spec()
	isSingle := spec.Shards == 1 && len(spec.Items) == 0 && spec.Range == nil
	return rs.job.Schedule != "" && isSingle && rs.queue.leavesChoice()
}

// needsFasterMachine reports whether the current shard may miss its deadline on the machine on, while other would finish it clearly sooner.
func (p *placer) needsFasterMachine(rs *readyStage, interval time.Duration, on, other candidate) bool {
	if rs.forecast == nil {
		return false
	}
	end := p.finishOn(on, rs.forecast, &rs.eligible.need, rs.shard).end
	otherEnd := p.finishOn(other, rs.forecast, &rs.eligible.need, rs.shard).end
	return rs.mayMissDeadline(end, interval) && clearlyLess(otherEnd, end)
}

// mayMissDeadline reports whether a task that is expected to end in end seconds may reach its timeout, or make its run last until the next run,
// which is due after interval. The task may use only half of that time, because estimates err and other tasks may join it.
func (rs *readyStage) mayMissDeadline(end float64, interval time.Duration) bool {
	timeout := rs.spec().Timeout
	if !rs.forecast.Timed() {
		return timeout > 0 // an attempt that times out is not measured, so each run would fail on the same machine
	}
	allowed := interval.Seconds() / float64(len(rs.job.Stages))
	if timeout > 0 {
		allowed = min(allowed, timeout.Seconds())
	}
	return end > allowed/2
}

// untilNextRun returns the time between a scheduled run and the next one. ok is false if none is planned.
func untilNextRun(s *fsm.State, run *fsm.Job) (interval time.Duration, ok bool) {
	sc := s.Schedules.Get(run.Schedule)
	if sc == nil || sc.Paused {
		return 0, false
	}
	spec := *sc.Spec.Schedule
	spec.Paused = false // the ledger's flag overrides that of the job file
	spec.Jitter = 0
	calendar, err := schedule.Compile(spec, sc.Name, time.UnixMilli(sc.Created))
	if err != nil {
		return 0, false // such a schedule never runs again
	}
	planned := time.UnixMilli(run.ScheduledFor)
	next, ok := calendar.Next(planned)
	return next.Planned.Sub(planned), ok
}
