package worker

import (
	"lanjobs/task"
	"lanjobs/task/runner"
)

// phase is how far an attempt has come on this node (see the drawing in doc.go).
type phase uint8

const (
	phaseQueued     phase = iota // waits for a slot
	phasePreparing               // has a slot; its spec is being fetched
	phaseConfirming              // does not start before its first renewal is acknowledged
	phaseStarting                // handed to the runner, which has not answered yet
	phaseRunning
	phaseEnded // its report is on the way to the outbox; it has no process
)

func (p phase) String() string {
	return [...]string{"queued", "preparing", "confirming", "starting", "running", "ended"}[p]
}

// attempt is one assignment on this node, from its arrival until its report is in the outbox. The mutex of leases guards all of it except
// writes.
type attempt struct {
	task.Assignment
	lease
	phase phase
	gone  bool // removed from leases

	// Settings from the attempt's stage. They are unknown while lease.guessed is set.
	onSleep task.OnSleep
	pinned  bool // no other machine may run its shard
	rolling bool // the machines of its stage take turns

	giveUp   task.Boot     // if it has not started by then, it never will
	lookNow  chan struct{} // created in phaseConfirming; closed to wake the starter
	left     bool          // keeps running when the node stops; the restarted node takes it over
	lapsed   bool          // told to stop because its lease ran out or too many renewals failed
	killed   bool          // killed at its deadline
	stop     stopping
	deferred *task.Millis // the task asked to run later, after this wait
	writes   *writes
}

// stopping is the most urgent stop order that an attempt has received.
type stopping struct {
	told   bool
	reason task.StopReason
	kill   task.Boot // when its grace is over
}

func newAttempt(a task.Assignment) *attempt {
	return &attempt{Assignment: a, lease: lease{ttl: a.FirstTTL, terms: task.DefaultLease(a.FirstTTL), guessed: true}, writes: newWrites(a.Checkpoint)}
}

// reattached returns an attempt that was started before the node restarted. Its spec is not known yet, so its grace period is derived from
// the guard's deadlines. Its first renewal is due at once.
func reattached(h runner.Held, now task.Boot) *attempt {
	at := newAttempt(h.Assignment)
	at.SpecDigest = "" // the stored spec may not match the digest byte for byte
	at.phase, at.deadlines, at.due, at.acked = phaseRunning, h.Deadlines, now, true
	at.terms.StopGrace = max(task.MillisOf(h.Deadlines.Kill.Sub(h.Deadlines.Term)), 0)
	if !h.Running {
		at.phase = phaseEnded
	}
	return at
}

// live reports whether a process of the attempt may exist.
func (a *attempt) live() bool { return a.phase == phaseStarting || a.phase == phaseRunning }

// over reports whether the attempt will not start any more.
func (a *attempt) over() bool { return a.gone || a.phase == phaseEnded }

// takesSlot reports whether the attempt fills one of the node's slots.
func (a *attempt) takesSlot() bool { return a.phase != phaseQueued && a.phase != phaseEnded }

// renewable reports whether renewals may name the attempt. A stopped one is renewed until its process is gone: its last checkpoint and its
// report are then still accepted, and the shard is free at once.
func (a *attempt) renewable() bool {
	return !a.fenced && !a.final && (a.phase == phaseConfirming || a.live())
}

// releases reports whether the attempt is stopped when the machine goes to sleep. It returns false while the spec is unknown, because an
// unwanted stop does more harm than a lease that expires.
func (a *attempt) releases() bool {
	return !a.guessed && a.onSleep != task.OnSleepKeep && a.onSleep != task.OnSleepFinish
}

// lapse decides how to stop an attempt whose lease is expiring: not yet, by SIGTERM with the remaining grace period, or by SIGKILL. It
// orders SIGKILL only once, because the runner and the guard then finish the kill.
func (a *attempt) lapse(now task.Boot) (reason task.StopReason, grace task.Millis, act bool) {
	left := max(task.MillisOf(a.deadlines.Kill.Sub(now)), 0)
	switch {
	case !a.live() || a.fenced || a.killed:
		return "", 0, false
	case now >= a.deadlines.Kill:
		reason = task.StopLeaseLost
		if !a.stop.told {
			reason = task.StopFenced // the machine slept past the time for SIGTERM, so no grace period is left
		}
		a.killed, a.lapsed = true, true
		return reason, 0, true
	case a.lapsed:
		return "", 0, false
	case now >= a.deadlines.Term:
		a.lapsed = true
		return task.StopLeaseLost, left, true
	case a.strict():
		a.lapsed = true
		return task.StopLeaseLost, min(a.terms.StopGrace, left), true
	}
	return "", 0, false
}

// nextLapse returns the attempt's next deadline.
func (a *attempt) nextLapse() task.Boot {
	if a.lapsed {
		return a.deadlines.Kill
	}
	return a.deadlines.Term
}

// stopOrder tells the runner to stop the process of one attempt.
type stopOrder struct {
	execution task.ExecutionID
	token     task.Token
	reason    task.StopReason
	grace     task.Millis
}

// tell returns a stop order, but only if it is more urgent than earlier ones: a second SIGTERM would disturb the task's shutdown. An
// attempt that is still starting gets the order from starts.started.
func (a *attempt) tell(reason task.StopReason, grace task.Millis, now task.Boot) []stopOrder {
	kill := now.Add(grace.Duration())
	if a.stop.told && kill >= a.stop.kill {
		return nil
	}
	a.stop = stopping{told: true, reason: reason, kill: kill}
	if a.phase != phaseRunning {
		return nil
	}
	return []stopOrder{{a.Execution(), a.Token, reason, grace}}
}

// wakeStarter wakes the goroutine that waits for the attempt's first lease renewal before starting it.
func (a *attempt) wakeStarter() {
	if a.lookNow == nil {
		return
	}
	select {
	case <-a.lookNow:
	default:
		close(a.lookNow)
	}
}

// attrs names an attempt in the log.
func attrs(a *task.Assignment, more ...any) []any {
	return append([]any{"job", a.Job, "shard", a.Shard, "attempt", a.Attempt, "token", a.Token}, more...)
}

// endReport is the report of an attempt that has no exit record.
func endReport(a *task.Assignment, o task.Outcome) task.Report {
	return task.Report{Job: a.Job, Stage: a.Stage, Shard: a.Shard, Token: a.Token, Outcome: o}
}
