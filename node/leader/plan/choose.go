package plan

import (
	"slices"

	"lanjobs/task"
)

// This file is the third step of placement: which machine takes a shard? The forecast only takes machines out of the choice. The queue's
// strategy chooses among the rest (balance.go).

// verdict says what becomes of a shard now. The zero value means that no machine can take it.
type verdict struct {
	start *member // the machine that gets it
	// wait is set if the shard leaves a slot free, because a busy machine would finish it sooner.
	wait *finish
	// later means that only a machine that comes last could take it now, such as the leader's, but another is about to ask for work.
	later bool
	// awaited has the preferred machines for whose next request the shard waits (awaited.go).
	awaited []*member
	// overruled means that the shard starts although a busy machine would finish it sooner.
	overruled bool
}

// holdsUpStage reports whether the shards behind this one wait with it for a machine's request. A fresh shard has had no attempt yet.
func (v verdict) holdsUpStage(fresh bool) bool { return len(v.awaited) > 0 || v.later && fresh }

// decide takes the current shard through the three steps of placement.
func (p *placer) decide(c *cursor) verdict {
	may := c.machinesForShard(p.Now)
	if p.wasLostWithOnlyVoter(c) {
		may = c.fit
	}
	if !may.anyRoom() {
		return verdict{}
	}
	may = p.mostPermanent(c, may).sparingBatteries()
	if !may.anyRoom() {
		return verdict{later: true}
	}
	var v verdict
	if c.forecast == nil {
		v = p.balance(c, may)
	} else {
		v = p.choose(c, may, p.finishes(c, may))
	}
	if v.start != nil {
		if machines := c.awaited(may, v.start); len(machines) > 0 {
			return verdict{awaited: machines}
		}
	}
	return v
}

// finishes returns when each machine would finish the current shard. The result is valid until the next call.
func (p *placer) finishes(c *cursor, may *fit) []finish {
	all := p.scratch[:0]
	for _, machines := range [][]candidate{may.expected, may.candidates} {
		for _, m := range machines {
			all = append(all, p.finishOn(m, c.forecast, &may.need, c.shard))
		}
	}
	p.scratch = all
	return all
}

// choose gives the current shard to a machine that no other outruns (isOutrunBy). If all of those are busy, the shard waits for the busy
// machine that would finish it first.
func (p *placer) choose(c *cursor, may *fit, all []finish) verdict {
	good := fit{need: may.need}
	var busy, idle *finish
	for i := range all {
		f := &all[i]
		if f.room(&may.need) {
			idle = earlier(idle, f)
		} else {
			busy = earlier(busy, f)
		}
		if f.start == 0 && f.unavailable == "" && !slices.ContainsFunc(all, f.isOutrunBy) {
			good.candidates = append(good.candidates, f.candidate)
		}
	}
	switch {
	case good.anyRoom():
		return p.balance(c, &good)
	case p.startsAnyway(c, idle, busy):
		return verdict{start: idle.member, overruled: true}
	}
	return verdict{wait: busy}
}

func earlier(best, f *finish) *finish {
	if best == nil || f.end < best.end {
		return f
	}
	return best
}

// clearlyLess reports whether one time is shorter than another by more than the error of a good estimate.
func clearlyLess(a, b float64) bool { return min(1.1*a+0.1, 1.02*a+1) < b }

// isOutrunBy reports whether another machine is clearly faster, and would finish sooner in spite of its other work. So equal machines
// never wait for each other. placement.prefer counts for more than speed.
func (f *finish) isOutrunBy(other finish) bool {
	risk := 0.05 * (f.takes() - other.takes()) // a tie goes to the faster machine, where a wrong estimate costs less
	return other.end < f.end+risk && other.prefers >= f.prefers && clearlyLess(other.takes(), f.takes())
}

// staleAfter is the age of a measurement from which a slow machine gets another try, because it may have become faster.
const staleAfter = task.Hour

// startsAnyway reports whether a shard takes a free slot although a busy machine is expected to finish it sooner.
func (p *placer) startsAnyway(c *cursor, idle, busy *finish) bool {
	// Other jobs may take the busy machine's slots for ever. See "no shard starves for an estimate" in cli/tests/rules/LAWS.md.
	limit := idle.end
	if !c.forecast.Timed() {
		limit = busyPatience.Seconds()
	}
	if since, waits := p.Memory.waiting[c.stageKey()]; waits && p.Now.Sub(since).Seconds() > limit {
		return true
	}
	// The faster machines can take over all but two items of a shard that can be split (split.go).
	if r, _ := c.job.RangeOf(c.stage, c.shard); takesItemsSingly(c.job, c.stage) && 2*idle.end/float64(r.Len()) < busy.end {
		return true
	}
	// If the machine is still slow, its task moves when a faster one is free, which is when the shard would have started anyway.
	age, measured := c.forecast.Age(idle.id)
	untried := idle.onMachine.running+idle.onMachine.timed == 0 && c.job.Stages[c.stage].ShareOf(idle.id).Ended == 0
	if measured && age > staleAfter && untried && c.job.MayStopToMove(c.stage, c.shard) {
		return true
	}
	return p.booked >= maxBooked && c.hasPlenty(c.forecast, c.shard)
}

// usefulForecast returns the forecast of the cursor's stage, or nil if it could not change a choice.
func (p *placer) usefulForecast(c *cursor) *forecast {
	if !c.goesBySpeed() || p.speeds.Empty() || len(c.fit.candidates)+len(c.fit.expected) < 2 {
		return nil
	}
	f := p.forecastOf(c.job, c.stage)
	if !f.Timed() && f.machinesAreAlike() {
		return nil
	}
	if !c.job.Stages[c.stage].Sorted() && c.hasPlenty(f, 0) {
		return nil
	}
	return f
}

// goesBySpeed reports whether estimates may choose the machines of the cursor's stage.
func (c *cursor) goesBySpeed() bool {
	if c.spec().Broadcast || c.spec().Resources.NoSlot {
		return false
	}
	return c.queue.leavesChoice()
}

// leavesChoice reports whether the queue's strategy neither ties shards to machines nor rotates through the machines.
func (q *queue) leavesChoice() bool { return !q.Balance.Fixed() && q.Balance != task.BalanceRoundRobin }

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

// hasPlenty reports whether so many shards like this one wait that even the slowest machine would finish one long before the stage ends.
// Every free slot then helps and no forecast is needed, so a million shards cost no more to place than a few.
func (c *cursor) hasPlenty(f *forecast, shard int) bool {
	var perSecond, slowest float64
	for _, machines := range [][]candidate{c.fit.expected, c.fit.candidates} {
		for _, m := range machines {
			o, slots := f.machines[m.at], float64(m.info.Slots)
			takes := o.alone(shard)*max(slots*o.pace.Load, 1) + overhead
			perSecond += slots / takes
			slowest = max(slowest, takes+slots*o.transfer(shard))
		}
	}
	return float64(c.startable())/perSecond > 2*slowest
}
