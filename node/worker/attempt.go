package worker

import (
	"cmp"

	"lanjobs/task"
	"lanjobs/task/runner"
	"lanjobs/task/system/async"
)

// phase is the state of an attempt on this node. The package comment shows the transitions.
type phase uint8

const (
	phaseQueued     phase = iota // the attempt waits for a free slot
	phasePreparing               // the attempt has a slot, and the worker is fetching the job's spec
	phaseConfirming              // the attempt waits for the leader to acknowledge its first lease renewal
	phaseStarting                // Runner.Start was called and has not returned yet
	phaseRunning
	phaseEnded // the attempt has no process, and its report is about to be queued
)

func (p phase) String() string {
	return [...]string{"queued", "preparing", "confirming", "starting", "running", "ended"}[p]
}

// attempt is the worker's state for one run of a shard. It exists from the assignment until the report is queued. leases.mu guards all
// fields except writes.
type attempt struct {
	task.Assignment
	lease
	phase phase
	gone  bool // the attempt was removed from the table of leases

	// These settings come from the attempt's stage. They are not set until the job's spec has been fetched.
	onSleep    task.OnSleep
	pinned     bool // no other machine may run the attempt's shard
	rolling    bool // the stage is a broadcast that runs on a few machines at a time
	startsOnce bool // the stage has on_stop: fail
	maySave    bool // the stage has a key for tasks that save their work; see maySave

	giveBackAt      task.Boot     // the attempt is given back if it is still queued at this time
	width           int           // how many attempts of the guard's slot queue may run at once; 0 if this one is not in that queue
	giveUp          task.Boot     // the attempt is abandoned if it has not started by this time
	renewed         chan struct{} // wakes the goroutine that waits for the first lease renewal
	survivesRestart bool          // the task keeps running while the node restarts
	lapsed          bool          // the task was told to stop because its lease could not be renewed
	killed          bool          // the task was killed at the deadline of its lease
	cancelled       bool          // the leader has ordered a cancel; the task may have been stopping for another reason already
	stop            stopping
	yield           yieldState
	deferred        *task.Millis // the delay after which the task asked to be run again, or nil
	writes          *writes
	limits          *task.TimeLimits // the time limits that the leader has sent since an update of the job, or nil
}

// stopping records the most urgent request to stop an attempt: the one that kills the task first.
type stopping struct {
	told   bool
	reason task.StopReason
	kill   task.Boot // when the grace period ends and the task is killed
}

func newAttempt(a task.Assignment) *attempt {
	return &attempt{Assignment: a, lease: lease{ttl: a.FirstTTL, terms: task.DefaultLease(a.FirstTTL), lacksSpec: true}, writes: newWrites(a.Checkpoint)}
}

// reattached returns an attempt that was started before the node restarted. Its spec is not known yet, so its grace period is derived from
// the guard's deadlines. Its first renewal is due at once.
func reattached(h runner.Held, now task.Boot) *attempt {
	at := newAttempt(h.Assignment)
	at.SpecDigest = "" // the job spec's hash is binary, so saving it as a JSON string may have changed it
	at.phase = phaseRunning
	at.deadlines = h.Deadlines
	at.due = now
	at.acked = true
	at.terms.StopGrace = max(task.MillisOf(h.Deadlines.Kill.Sub(h.Deadlines.Term)), 0)
	at.yield = yieldState{ran: h.Ran.Duration(), since: cmp.Or(h.FrozenAt, now), frozen: h.FrozenAt != 0}
	if h.Enqueued {
		at.width = 1
	}
	if !h.Running {
		at.phase = phaseEnded
	}
	return at
}

// live reports whether a process of the attempt may exist.
func (a *attempt) live() bool { return a.phase == phaseStarting || a.phase == phaseRunning }

// over reports whether the attempt has ended or was dropped, so that it must not be started.
func (a *attempt) over() bool { return a.gone || a.phase == phaseEnded }

// takesSlot reports whether the attempt fills one of the node's slots.
func (a *attempt) takesSlot() bool {
	return !a.NoSlot && a.phase != phaseQueued && a.phase != phaseEnded
}

// renewable reports whether the attempt's lease may be renewed. The lease of a stopping task is renewed until its process exits, so that
// the leader still accepts its last checkpoint and its report.
func (a *attempt) renewable() bool {
	if a.fenced || a.final {
		return false
	}
	return a.phase == phaseConfirming || a.live()
}

// stopsOnSleep reports whether the attempt is stopped when the machine goes to sleep. It returns false until the job spec with
// the on_sleep setting has arrived, because an unwanted stop does more harm than an expired lease.
func (a *attempt) stopsOnSleep() bool {
	return !a.lacksSpec && a.onSleep != task.OnSleepKeep && a.onSleep != task.OnSleepFinish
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
	case a.tooManyFailures():
		a.lapsed = true
		return task.StopLeaseLost, min(a.terms.StopGrace, left), true
	}
	return "", 0, false
}

// nextDeadline returns when leases.enforce must next act on the attempt: send SIGTERM or SIGKILL, or abandon a start that takes too long.
func (a *attempt) nextDeadline() (at task.Boot, ok bool) {
	switch {
	case !a.live():
		return a.giveUp, a.phase != phaseEnded
	case a.fenced || a.killed:
		return 0, false
	case a.lapsed:
		return a.deadlines.Kill, true
	}
	return a.deadlines.Term, true
}

// stopOrder tells the runner to stop the process of one attempt.
type stopOrder struct {
	fence  task.Fence
	reason task.StopReason
	grace  task.Millis
}

// orderStop returns a stop order, but only if it is more urgent than earlier ones: a second SIGTERM would disturb the task's shutdown. An
// attempt that is still starting gets the order from starts.started.
func (a *attempt) orderStop(reason task.StopReason, grace task.Millis, now task.Boot) []stopOrder {
	kill := now.Add(grace.Duration())
	if a.stop.told && kill >= a.stop.kill {
		return nil
	}
	a.stop = stopping{told: true, reason: reason, kill: kill}
	if a.phase != phaseRunning {
		return nil
	}
	return []stopOrder{{a.Fence, reason, grace}}
}

// wakeStarter wakes the goroutine that waits for the attempt's first lease renewal before starting it.
func (a *attempt) wakeStarter() { async.Wake(a.renewed) }

// attrs returns the log attributes that identify an attempt, followed by more.
func attrs(a *task.Assignment, more ...any) []any {
	return append([]any{"job", a.Job, "shard", a.Shard, "attempt", a.Attempt, "token", a.Fence}, more...)
}

// endReport returns the report that tells the leader how an attempt ended.
func endReport(a *task.Assignment, o task.Outcome) task.Report {
	return task.Report{Job: a.Job, Stage: a.Stage, Shard: a.Shard, Fence: a.Fence, Outcome: o}
}

// notBegunReport returns the report of an attempt whose command was never started.
func notBegunReport(a *task.Assignment, o task.Outcome) task.Report {
	r := endReport(a, o)
	r.NotBegun = true
	return r
}
