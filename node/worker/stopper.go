package worker

import (
	"time"

	"lanjobs/task"
	"lanjobs/transport"
)

// stopper tells the runner to stop tasks. The methods of leaseTable decide which tasks to stop.
type stopper struct {
	*shared
	reporter *reporter
}

// execute sends stop orders to the runner, and queues the reports of attempts that ended before they started.
func (s *stopper) execute(stops []stopOrder, ends []task.Report) {
	began := s.cfg.Clock.Awake()
	for _, o := range stops {
		s.cfg.Log.Info("attempt stopped", "token", o.fence, "reason", o.reason, "grace", o.grace.Duration())
		grace := o.grace
		if o.reason == task.StopSleep { // a busy machine takes long for each order, and the sleep does not wait for that
			late := task.MillisOf(s.cfg.Clock.Awake() - began)
			grace = max(grace-late, 0)
		}
		s.cfg.Runner.Stop(o.fence.Execution(), o.reason, grace)
	}
	s.reporter.queueUnstarted(ends...)
}

// stopMatching stops the attempts that match selects. It returns the number of running tasks that it told to stop, and the number of attempts
// that it ended before they had started.
func (s *stopper) stopMatching(match func(*attempt) bool, reason task.StopReason, grace func(*attempt) task.Millis) (stopped, ended int) {
	stops, ends := s.leases.stopMatching(match, reason, grace, s.cfg.Clock.Boot())
	if reason == task.StopSleep {
		for i := range ends {
			ends[i].Outcome.Message = task.WentToSleep
		}
	}
	s.execute(stops, ends)
	return len(stops), len(ends)
}

// applyOrders stops the attempts that the leader's stop orders name. It reports whether any order had a new effect.
func (s *stopper) applyOrders(orders []transport.StopOrder) (changed bool) {
	for _, o := range orders {
		stopped, ended := s.stopMatching(func(a *attempt) bool { return a.Fence == o.Fence }, o.Reason, func(*attempt) task.Millis { return o.Grace })
		changed = changed || stopped+ended > 0
	}
	return changed
}

// fence gives up the lease with fence t, which the leader has rejected. It kills the task at once, or drops the attempt if it has not started.
func (s *stopper) fence(t task.Fence) {
	s.stopMatching(func(a *attempt) bool { return a.Fence == t }, task.StopFenced, nil)
	s.signals.start.send()
	s.signals.changed.Notify()
}

// stageGrace returns the time between SIGTERM and SIGKILL that the attempt's stage asks for.
func stageGrace(a *attempt) task.Millis { return a.terms.StopGrace }

// enforce checks the deadlines of all attempts. It returns stop orders for the tasks whose leases are expiring, and abandons the attempts that
// did not start in time. These are normally just counted in dropped, because their leases expire at the leader. If a renewal was requested, the
// leader may have extended the lease, so ends has a report that gives the shard back.
func (l *leaseTable) enforce(now task.Boot) (stops []stopOrder, dropped int, ends []task.Report) {
	l.mu.Lock()
	defer l.mu.Unlock()
	overdue := func(a *attempt) bool {
		at, ok := a.nextDeadline()
		if !ok {
			return false
		}
		return now >= at || a.live() && a.tooManyFailures()
	}
	for _, a := range l.filterLocked(overdue) {
		switch {
		case a.live():
			reason, grace, mustStop := a.stopForExpiry(now)
			if !mustStop {
				continue
			}
			if grace == 0 {
				a.stop.requested = false // kill the task now, even if it was already told to stop
			}
			stops = append(stops, a.orderStop(reason, grace, now)...)
			l.link.reregister.Store(true) // register again as soon as the leader is reachable
		case a.phase == phaseConfirming:
			l.endUnstarted(a)
			o := task.Outcome{End: task.EndLeaseLost, Message: "not started, because the leader did not confirm its lease in time"}
			ends = append(ends, notBegunReport(&a.Assignment, o))
		default:
			l.remove(a)
			dropped++
		}
	}
	return stops, dropped, ends
}

// stopMatching stops the attempts that match. It returns stop orders for those with a process, and reports for those that have not started.
func (l *leaseTable) stopMatching(match func(*attempt) bool, reason task.StopReason, grace func(*attempt) task.Millis, now task.Boot) (stops []stopOrder, ends []task.Report) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, a := range l.filterLocked(match) {
		switch {
		case a.phase == phaseEnded:
		case reason == task.StopFenced:
			stops = append(stops, l.fence(a, now)...)
		case !a.live():
			l.endUnstarted(a)
			ends = append(ends, notBegunReport(&a.Assignment, task.Outcome{End: reason.End()}))
		default:
			a.cancelled = a.cancelled || reason.End() == task.EndCancelled
			stops = append(stops, a.orderStop(reason, grace(a), now)...)
		}
	}
	return stops, ends
}

// endUnstarted ends an attempt that has no process yet. The attempt stays in l.attempts until its report is queued; otherwise the
// leader would think that the assignment was lost, and resend it. Callers hold mu.
func (l *leaseTable) endUnstarted(a *attempt) {
	l.setPhase(a, phaseEnded)
	a.wakeStarter()
}

// fence marks a lease as lost permanently, because the shard may already run elsewhere. For an attempt with a process, it returns the order to
// kill it without grace. An attempt that has not started is dropped. Callers hold mu.
func (l *leaseTable) fence(a *attempt, now task.Boot) []stopOrder {
	if a.fenced {
		return nil
	}
	a.fenced = true
	if a.live() {
		return a.orderStop(task.StopFenced, 0, now)
	}
	if a.phase != phaseEnded {
		l.remove(a)
	}
	return nil
}

// keepForRestart marks the attempts that keep running while the node restarts. It shortens their deadlines to restartLease and returns those
// with their fences, so that other machines take over soon if the node stays down. A shard of a broadcast or with on_stop: fail cannot move, so
// it keeps its full lease and is not returned.
func (l *leaseTable) keepForRestart(keep Keep, traits map[task.Fence]stopTraits, now task.Boot) (short []deadlineUpdate, fences []task.Fence) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, a := range l.filterLocked(func(a *attempt) bool { return a.phase == phaseRunning && !a.fenced && !a.stop.requested }) {
		canMove := !a.pinned && !a.startsOnce
		if canMove && !a.yield.frozen && keep.prefersStop(a, traits[a.Fence]) {
			continue
		}
		a.survivesRestart = true
		if !canMove {
			continue
		}
		a.final = true
		if d := a.terms.HolderDeadlines(now, min(a.ttl, restartLease)); d.End < a.deadlines.End {
			a.deadlines = d
		}
		short, fences = append(short, deadlineUpdate{a.Fence, a.deadlines}), append(fences, a.Fence)
	}
	return short, fences
}

// nextCheck records when the worker will next check its leases for due renewals and deadlines.
type nextCheck struct {
	wait time.Duration
	at   task.Boot
}

// wakeRenewerFor wakes the goroutine that renews leases if it would sleep past a new attempt's renewal or deadline. Callers hold mu.
func (l *leaseTable) wakeRenewerFor(a *attempt) {
	if at, _ := a.nextDeadline(); l.nextCheck.wait > tick || l.nextCheck.at > min(a.renewAt, at) {
		l.wakeRenewer.send()
	}
}

// untilNextCheck returns the time until the next lease renewal or deadline check is due, at most idleTick, and records it in nextCheck.
func (l *leaseTable) untilNextCheck(now task.Boot) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	wait, renews := idleTick, l.mayRenew()
	upTo := func(t task.Boot) { wait = min(wait, max(t.Sub(now), 0)) }
	for _, a := range l.attempts {
		if a.live() || a.phase == phaseQueued {
			wait = min(wait, tick)
		}
		if at, ok := a.nextDeadline(); ok {
			upTo(at)
		}
		if renews && a.renewable() && a.inFlight == nil {
			upTo(a.renewAt)
		}
	}
	l.nextCheck = nextCheck{wait, now.Add(wait)}
	return wait
}
