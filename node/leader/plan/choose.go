package plan

import (
	"slices"

	"lanjobs/task"
)

// This file is the third step of placement: which machine takes a shard? The forecast only takes machines out of the choice. The queue's
// strategy chooses among the rest (balance.go).

// verdict is the placement decision for one shard. The zero value means that no machine can take the shard.
type verdict struct {
	start *member // the machine that gets the shard
	// wait is set if the shard leaves a slot free, because a busy machine would finish it sooner.
	wait *finishEstimate
	// later means that only a machine of last choice, such as the leader's, could take the shard now, but a better machine is about to ask for work.
	later bool
	// awaited has the preferred machines for whose next request the shard waits (preferred.go).
	awaited []*member
	// overruled means that the shard starts although a busy machine would finish it sooner.
	overruled bool
}

// holdsUpStage reports whether the rest of the stage must wait, with this shard, for a machine's next request. fresh means that the shard has had
// no attempt.
func (v verdict) holdsUpStage(fresh bool) bool { return len(v.awaited) > 0 || v.later && fresh }

// decide chooses the machine for the current shard of a stage, or decides that the shard waits. It filters the machines, forecasts when each would
// finish, and balances among the best. It grants nothing.
func (p *placer) decide(rs *readyStage) verdict {
	may := rs.machinesForShard(p.Now)
	if p.wasLostWithOnlyVoter(rs) {
		may = rs.eligible
	}
	if !may.anyCapacity() {
		return verdict{}
	}
	may = p.mostPermanent(rs, may).preferringMains()
	if !may.anyCapacity() {
		return verdict{later: true}
	}
	var v verdict
	if rs.forecast == nil {
		v = p.balance(rs, may)
	} else {
		v = p.choose(rs, may, p.finishes(rs, may))
	}
	if v.start != nil {
		if machines := rs.machinesToAwait(may, v.start); len(machines) > 0 {
			return verdict{awaited: machines}
		}
	}
	return v
}

// finishes returns when each machine in may would start and finish the current shard. The next call reuses the slice.
func (p *placer) finishes(rs *readyStage, may *machineSet) []finishEstimate {
	all := p.scratch[:0]
	for _, machines := range [][]candidate{may.expected, may.candidates} {
		for _, m := range machines {
			all = append(all, p.finishOn(m, rs.forecast, &may.need, rs.shard))
		}
	}
	p.scratch = all
	return all
}

// choose picks a machine for the current shard from the estimates in all: a machine with capacity that no other outruns (isOutrunBy). If there is
// none, the shard waits for the busy machine that would finish first, unless startsAnyway overrules that.
func (p *placer) choose(rs *readyStage, may *machineSet, all []finishEstimate) verdict {
	good := machineSet{need: may.need}
	var busy, idle *finishEstimate
	for i := range all {
		f := &all[i]
		if f.hasCapacity(&may.need) {
			idle = earlier(idle, f)
		} else {
			busy = earlier(busy, f)
		}
		if f.start == 0 && f.unavailable == "" && !slices.ContainsFunc(all, f.isOutrunBy) {
			good.candidates = append(good.candidates, f.candidate)
		}
	}
	switch {
	case good.anyCapacity():
		return p.balance(rs, &good)
	case p.startsAnyway(rs, idle, busy):
		return verdict{start: idle.member, overruled: true}
	}
	return verdict{wait: busy}
}

// earlier returns the estimate that ends first. best may be nil.
func earlier(best, f *finishEstimate) *finishEstimate {
	if best == nil || f.end < best.end {
		return f
	}
	return best
}

// clearlyLess reports whether a seconds are less than b seconds by more than the error of a good estimate.
func clearlyLess(a, b float64) bool { return min(1.1*a+0.1, 1.02*a+1) < b }

// isOutrunBy reports whether another machine is clearly faster, and would finish sooner in spite of its other work. So equal machines
// never wait for each other. placement.prefer counts for more than speed.
func (f *finishEstimate) isOutrunBy(other finishEstimate) bool {
	risk := 0.05 * (f.takes() - other.takes()) // a tie goes to the faster machine, where a wrong estimate costs less
	return other.end < f.end+risk && other.prefers >= f.prefers && clearlyLess(other.takes(), f.takes())
}

// staleAfter is the age of a measurement from which a slow machine gets another try, because it may have become faster.
const staleAfter = task.Hour

// startsAnyway reports whether a shard takes a free slot although a busy machine is expected to finish it sooner.
func (p *placer) startsAnyway(rs *readyStage, idle, busy *finishEstimate) bool {
	// Other jobs may take the busy machine's slots for ever. See "no shard starves for an estimate" in docs/internals/laws.md.
	limit := idle.end
	if !rs.forecast.Timed() {
		limit = busyPatience.Seconds()
	}
	if since, waits := p.Memory.waiting[rs.stageKey()]; waits && p.Now.Sub(since).Seconds() > limit {
		return true
	}
	// The faster machines can take over all but two items of a shard that can be split (split.go).
	if r, _ := rs.job.RangeOf(rs.stage, rs.shard); takesItemsSingly(rs.job, rs.stage) && 2*idle.end/float64(r.Len()) < busy.end {
		return true
	}
	// If the machine is still slow, its task moves when a faster one is free, which is when the shard would have started anyway.
	age, measured := rs.forecast.Age(idle.id)
	untried := idle.onMachine.running+idle.onMachine.timed == 0 && rs.job.Stages[rs.stage].ShareOf(idle.id).Ended == 0
	if measured && age > staleAfter && untried && rs.job.MayStopToMove(rs.stage, rs.shard) {
		return true
	}
	return p.deferred >= maxDeferred && rs.hasLargeBacklog(rs.forecast, rs.shard)
}

// usefulForecast returns the forecast of a stage, or nil if a forecast could not change the choice of machines.
func (p *placer) usefulForecast(rs *readyStage) *forecast {
	if !rs.placesBySpeed() || p.speeds.Empty() || len(rs.eligible.candidates)+len(rs.eligible.expected) < 2 {
		return nil
	}
	f := p.forecastOf(rs.job, rs.stage)
	if !f.Timed() && f.machinesAreAlike() {
		return nil
	}
	if !rs.job.Stages[rs.stage].Sorted() && rs.hasLargeBacklog(f, 0) {
		return nil
	}
	return f
}

// placesBySpeed reports whether speed estimates may choose the machines of the stage.
func (rs *readyStage) placesBySpeed() bool {
	if rs.spec().Broadcast || rs.spec().Resources.NoSlot {
		return false
	}
	return rs.queue.leavesChoice()
}

// leavesChoice reports whether the queue's strategy neither ties shards to machines nor rotates through the machines.
func (q *queueState) leavesChoice() bool {
	return !q.Balance.Fixed() && q.Balance != task.BalanceRoundRobin
}

// machinesAreAlike reports whether all machines have about the same speed, and no transfer is known to take time.
func (f *forecast) machinesAreAlike() bool {
	var alone, together []float64
	for _, o := range f.machines {
		if o == nil {
			continue
		}
		if o.transfer(0) > overhead {
			return false
		}
		alone, together = append(alone, o.pace.Seconds(1)), append(together, o.pace.Seconds(1)*o.pace.Load)
	}
	const alike = 1.25
	return slices.Max(alone) <= alike*slices.Min(alone) && slices.Max(together) <= alike*slices.Min(together)
}

// hasLargeBacklog reports whether so many shards wait that even the slowest machine would finish one long before the stage ends. The given shard
// stands for all. Every free slot then helps and no forecast is needed, so a million shards cost no more to place than a few.
func (rs *readyStage) hasLargeBacklog(f *forecast, shard int) bool {
	var perSecond, slowest float64
	for _, machines := range [][]candidate{rs.eligible.expected, rs.eligible.candidates} {
		for _, m := range machines {
			o, slots := f.machines[m.index], float64(m.info.Slots)
			takes := o.alone(shard)*max(slots*o.pace.Load, 1) + overhead
			perSecond += slots / takes
			slowest = max(slowest, takes+slots*o.transfer(shard))
		}
	}
	return float64(rs.startable())/perSecond > 2*slowest
}
