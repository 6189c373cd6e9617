package fsm

import "lanjobs/task"

// This file is the gate for stages with on_stop: fail. See "never starts twice" in cli/tests/rules/LAWS.md.

// mustNotStartAgain reports whether the attempt that ends now may have begun, in a stage that starts its tasks once. made is nil without
// a report. Call it while the shard still has its lease.
//
// There are two proofs that a task has not begun. Its worker says so, or no worker reports and the lease was never confirmed: the leader
// sets Assignment.MustRenew for these stages, so their tasks start only after the first renewal.
func (e shardEdit) mustNotStartAgain(made *produced) bool {
	isCancelled := e.j.Stops(e.i) || e.st.Stopping
	if !e.spec.StartsOnce() || isCancelled {
		return false
	}
	if e.j.Spec.IsExec() { // no other machine could run it, and its caller must not wait
		return true
	}
	if made != nil {
		return !made.notBegun
	}
	return e.sh.State != task.ShardAssigned
}

// failBegun records the failure of an attempt that may have begun, in a stage that starts its tasks once. None of the reasons for a free
// retry applies. The shard runs again only after a failure of the task itself, and only if retry.attempts asks for that. It returns an
// editor that replaces e.
func (e shardEdit) failBegun(o task.Outcome, printed *task.Printed) shardEdit {
	policy := e.spec.Retry
	counted := policy.Blame(o) == task.BlameTask
	verdict := task.VerdictPermanent
	if counted {
		verdict = policy.Judge(o)
	}
	e = e.withRoom()
	e.keepFinished(o.End, verdict, printed)
	e.isolate() // the items after the current one have not begun
	if counted {
		e.sh.Fails = increment(e.sh.Fails)
	}
	e.change((*Extra).stopGoingBack) // an update may have set on_stop while the shard was about to try its earlier checkpoint
	isSpent := verdict == task.VerdictPermanent || int(e.sh.Fails) >= policy.Attempts
	if isSpent || e.s.Nodes.gone(e.j.PinnedTo(e.i, e.k)) {
		e.endWithoutSuccess(o, counted, task.ShardFailed, 0)
		return e
	}
	e.endWithoutSuccess(o, counted, task.ShardPending, policy.Wait(int(e.sh.Fails), uint64(e.sh.Fence)))
	return e
}

// failUnprinted fails the finished items of a batch whose output is lost. In another stage they would run again.
func (e shardEdit) failUnprinted() {
	e.move(task.ShardFailed)
	e.sh.Ended = e.s.Clock
	e.emit(task.EventShardState, task.Event{From: "pending", To: "failed", Reason: "the output of its items is lost; " + task.NoSecondStart})
}

// FailedByStop reports whether a shard has failed only because of on_stop: fail. In another stage it would run again.
func (j *Job) FailedByStop(stage, shard int) bool {
	spec, sh := &j.Spec.Stages[stage], j.Shard(stage, shard)
	history := sh.History()
	if !spec.StartsOnce() || sh.State != task.ShardFailed || len(history) == 0 || sh.WasCancelled() {
		return false
	}
	last := &history[len(history)-1]
	hasLostTooOften := int(sh.Losses) >= spec.Retry.LeaseLosses || sh.Extra.Ends >= maxNodeDowns
	return !last.Counted && !hasLostTooOften && last.Outcome.End != task.EndSetupFailed
}
