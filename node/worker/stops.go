package worker

import (
	"time"

	"lanjobs/task"
)

// This file decides when attempts stop: at their deadlines, on an order, or because the shard may run elsewhere.

// enforce stops attempts that have reached their local deadline, and abandons those that did not start in time. It simply drops one that
// was never renewed, because the leader expires that lease too. It reports one that is waiting for its first renewal: the leader may be
// receiving the renewals although the answers come too late, and would never expire the lease.
func (l *leases) enforce(now task.Boot) (stops []stopOrder, dropped int, ends []task.Report) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if !l.anyLapse(now) {
		return nil, 0, nil
	}
	for _, a := range l.sorted() {
		switch {
		case a.live():
			told := a.stop.told
			reason, grace, act := a.lapse(now)
			if !act {
				continue
			}
			if grace == 0 && told {
				a.stop.told = false // at the kill deadline, repeat the order even if one was given
			}
			stops = append(stops, a.tell(reason, grace, now)...)
			l.link.registerAgain() // once the leader can be reached
		case a.phase == phaseEnded || now < a.giveUp:
		case a.phase == phaseConfirming:
			l.resign(a)
			ends = append(ends, endReport(&a.Assignment, task.Outcome{End: task.EndLeaseLost, Message: "never confirmed in time"}))
		default:
			l.remove(a)
			dropped++
		}
	}
	return stops, dropped, ends
}

// anyLapse reports whether enforce has anything to do. Callers hold mu.
func (l *leases) anyLapse(now task.Boot) bool {
	for _, a := range l.attempts {
		if !a.live() {
			if a.phase != phaseEnded && now >= a.giveUp {
				return true
			}
		} else if !a.fenced && !a.killed && (now >= a.nextLapse() || a.strict()) {
			return true
		}
	}
	return false
}

// halt stops the attempts that match. The runner stops those with a process; those without one end here and are returned as reports.
func (l *leases) halt(match func(*attempt) bool, reason task.StopReason, grace func(*attempt) task.Millis, now task.Boot) (stops []stopOrder, ends []task.Report) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, a := range l.sorted() {
		switch {
		case !match(a) || a.phase == phaseEnded:
		case reason == task.StopFenced:
			stops = append(stops, l.fence(a, now)...)
		case !a.live():
			l.resign(a)
			ends = append(ends, endReport(&a.Assignment, task.Outcome{End: reason.End()}))
		default:
			stops = append(stops, a.tell(reason, grace(a), now)...)
		}
	}
	return stops, ends
}

// resign makes sure that an attempt without a process never gets one. The attempt stays until its report is in the outbox, or the leader
// would take it for unknown and send it again. Callers hold mu.
func (l *leases) resign(a *attempt) {
	l.setPhase(a, phaseEnded)
	a.wakeStarter()
}

// fence gives up a lease permanently, because the shard may already run elsewhere. A process is killed without grace, an attempt without
// one is dropped. Callers hold mu.
func (l *leases) fence(a *attempt, now task.Boot) []stopOrder {
	if a.fenced {
		return nil
	}
	a.fenced = true
	if a.live() {
		return a.tell(task.StopFenced, 0, now)
	}
	if a.phase != phaseEnded {
		l.remove(a)
	}
	return nil
}

// handOver marks the attempts that keep running across a restart of the node. It shortens their deadlines and returns them, so that their
// shards move soon if the node stays down. A broadcast shard cannot move, so it always stays and keeps its full lease.
func (l *leases) handOver(handlesStop map[task.Token]bool, now task.Boot) (short []extension, tokens []task.Token) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, a := range l.sorted() {
		if a.phase != phaseRunning || a.fenced || a.stop.told || !a.pinned && (a.writes.saved() || handlesStop[a.Token]) {
			continue
		}
		a.left = true
		if a.pinned {
			continue
		}
		a.final = true
		if d := a.terms.HolderDeadlines(now, min(a.ttl, restartLease)); d.End < a.deadlines.End {
			a.deadlines = d
		}
		short, tokens = append(short, extension{a.Execution(), a.deadlines}), append(tokens, a.Token)
	}
	return short, tokens
}

// nextLook is when the renewer's timer fires next.
type nextLook struct {
	wait time.Duration
	at   task.Boot
}

// lookSooner wakes the renewer if its timer would fire too late for a live attempt's renewal or deadline, or for the regular check whether
// the machine has slept. Callers hold mu.
func (l *leases) lookSooner(a *attempt) {
	if l.look.wait > tick || l.look.at > min(a.due, a.nextLapse()) {
		l.due.send()
	}
}

// untilNext returns how long the renewer may sleep.
func (l *leases) untilNext(now task.Boot) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	wait, renews := idleTick, l.renews()
	upTo := func(t task.Boot) { wait = min(wait, max(t.Sub(now), 0)) }
	for _, a := range l.attempts {
		if a.live() {
			wait = min(wait, tick)
			if !a.fenced && !a.killed {
				upTo(a.nextLapse())
			}
		} else if a.phase != phaseEnded {
			upTo(a.giveUp)
		}
		if renews && a.renewable() && a.flight == 0 {
			upTo(a.due)
		}
	}
	l.look = nextLook{wait, now.Add(wait)}
	return wait
}
