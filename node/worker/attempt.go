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

// attempt is the worker's state for one run of a shard. It exists from the assignment until the report is queued. leaseTable.mu guards all
// fields except writes.
type attempt struct {
	task.Assignment
	lease
	phase   phase
	removed bool // the attempt was removed from the table of leases

	// These settings come from the attempt's stage. They are not set until the job's spec has been fetched.
	onSleep    task.OnSleep
	pinned     bool // no other machine may run the attempt's shard
	rolling    bool // the stage is a broadcast that runs on a few machines at a time
	startsOnce bool // the stage has on_stop: fail
	maySave    bool // the stage's settings suggest that its tasks save their work; see maySave

	giveBackAt      task.Boot     // the attempt is given back if it is still queued at this time
	queueWidth      int           // how many attempts of the guard's slot queue may run at once; 0 if this attempt is not in that queue
	startDeadline   task.Boot     // the attempt is abandoned if it has not started by this time
	renewed         chan struct{} // wakes the goroutine that waits for the first lease renewal
	survivesRestart bool          // the task keeps running while the node restarts
	expiring        bool          // the task was told to stop because its lease could not be renewed
	killed          bool          // the task was killed at the deadline of its lease
	cancelled       bool          // the leader has ordered a cancel; the task may have been stopping for another reason already
	stop            stopRequest
	yield           yieldState
	deferred        *task.Millis // the delay after which the task asked to be run again, or nil
	writes          *writeState
	limits          *task.TimeLimits // the time limits that the leader has sent since an update of the job, or nil
}

// stopRequest records the most urgent request to stop an attempt, which is the request with the earliest kill time.
type stopRequest struct {
	requested bool
	reason    task.StopReason
	killAt    task.Boot // when the grace period ends and the task is killed
}

// newAttempt returns a queued attempt for an assignment. It has default lease terms until the job spec arrives.
func newAttempt(a task.Assignment) *attempt {
	return &attempt{Assignment: a, ttl: a.FirstTTL, terms: task.DefaultLease(a.FirstTTL), lacksSpec: true, writes: newWriteState(a.Checkpoint)}
}

// reattachedAttempt rebuilds the state of an attempt that was started before the node restarted. The job spec is not known yet, so the grace
// period is derived from the guard's deadlines. A renewal is due at once.
func reattachedAttempt(h runner.Held, now task.Boot) *attempt {
	at := newAttempt(h.Assignment)
	at.SpecDigest = "" // the job spec's hash is binary, so saving it as a JSON string may have changed it
	at.phase = phaseRunning
	at.deadlines = h.Deadlines
	at.renewAt = now
	at.acked = true
	at.terms.StopGrace = max(task.MillisOf(h.Deadlines.Kill.Sub(h.Deadlines.Term)), 0)
	at.yield = yieldState{ran: h.Ran.Duration(), since: cmp.Or(h.FrozenAt, now), frozen: h.FrozenAt != 0}
	if h.Enqueued {
		at.queueWidth = 1
	}
	if !h.Running {
		at.phase = phaseEnded
	}
	return at
}

// live reports whether a process of the attempt may exist.
func (a *attempt) live() bool { return a.phase == phaseStarting || a.phase == phaseRunning }

// isOver reports whether the attempt has ended or was dropped, so that it must not be started.
func (a *attempt) isOver() bool { return a.removed || a.phase == phaseEnded }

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

// stopForExpiry decides how to stop a task whose lease is expiring, or has failed to renew too often, and records the decision. It returns a
// grace period for SIGTERM, or 0 for SIGKILL; mustStop is false if there is nothing new to do. Each signal is ordered only once, because the
// runner and the guard then finish the stop.
func (a *attempt) stopForExpiry(now task.Boot) (reason task.StopReason, grace task.Millis, mustStop bool) {
	left := max(task.MillisOf(a.deadlines.Kill.Sub(now)), 0)
	switch {
	case !a.live() || a.fenced || a.killed:
		return "", 0, false
	case now >= a.deadlines.Kill:
		reason = task.StopLeaseLost
		if !a.stop.requested {
			reason = task.StopFenced // the machine slept past the time for SIGTERM, so no grace period is left
		}
		a.killed, a.expiring = true, true
		return reason, 0, true
	case a.expiring:
		return "", 0, false
	case now >= a.deadlines.Term:
		a.expiring = true
		return task.StopLeaseLost, left, true
	case a.tooManyFailures():
		a.expiring = true
		return task.StopLeaseLost, min(a.terms.StopGrace, left), true
	}
	return "", 0, false
}

// nextDeadline returns when leaseTable.enforce must next act on the attempt: send SIGTERM or SIGKILL, or abandon a start that takes too long. ok
// is false if no deadline is left.
func (a *attempt) nextDeadline() (at task.Boot, ok bool) {
	switch {
	case !a.live():
		return a.startDeadline, a.phase != phaseEnded
	case a.fenced || a.killed:
		return 0, false
	case a.expiring:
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

// orderStop records a request to stop the attempt, and returns at most one order for the runner. It ignores a request that would not kill the
// task sooner than an earlier one, because a second SIGTERM would disturb the task's shutdown. An attempt that is still starting gets its order
// later, from startPolicy.started.
func (a *attempt) orderStop(reason task.StopReason, grace task.Millis, now task.Boot) []stopOrder {
	kill := now.Add(grace.Duration())
	if a.stop.requested && kill >= a.stop.killAt {
		return nil
	}
	a.stop = stopRequest{requested: true, reason: reason, killAt: kill}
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
