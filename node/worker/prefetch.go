package worker

import (
	"time"

	"lanjobs/task"
)

// Prefetching: the leader assigns very short shards before the node has a slot (task.Ahead). The runner prepares them, and they wait in the
// guard's slot queue (task.SlotQueue). That queue may use the slots that no other attempt occupies. If there is no such slot, they wait in
// the worker's queue.
const (
	// maxQueued is how long an attempt waits for a slot. It is then given back, because the tasks before it are not short after all, and
	// another machine may be idle.
	maxQueued = 300 * time.Millisecond
	// giveBackTime is the time after maxQueued that the runner may need to tell the worker that an attempt got no slot.
	giveBackTime = 100 * time.Millisecond
	// reportLinger is how long the report of a success may wait to be batched with others. Attempts of the slot queue end in bursts.
	reportLinger = 2 * time.Millisecond
)

// endOverdueQueued ends the queued attempts that have waited maxQueued for a slot, and returns the reports that give their shards back. It ends
// only first attempts, because only those are prefetched. A later attempt is queued only behind a task whose lease has ended, and its attempt
// number would rise each time that it was given back.
func (l *leaseTable) endOverdueQueued(now task.Boot) (ends []task.Report) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.counts.queued == 0 || l.counts.busy < l.slots {
		return nil
	}
	for _, a := range l.filterLocked(func(a *attempt) bool {
		return a.phase == phaseQueued && !a.NoSlot && a.Attempt == 1 && now >= a.giveBackAt
	}) {
		l.endUnstarted(a)
		ends = append(ends, notBegunReport(&a.Assignment, task.NoSlot()))
	}
	return ends
}

// hasSpareWork reports whether the node has more than two attempts per slot, running or waiting. Delaying a report for batching then leaves no
// slot idle.
func (l *leaseTable) hasSpareWork() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.counts.queued+l.counts.busy > 2*l.slots
}

// mayEnqueue reports whether an attempt is eligible for the guard's slot queue. The attempt must start or be given back before its first
// renewal, because the leader counts a renewed lease as a used attempt. spec is nil if the job spec has not arrived.
func (a *attempt) mayEnqueue(spec *task.Spec) bool {
	if spec == nil || !a.hasStageIn(spec) || spec.Stages[a.Stage].LeaveRunning { // such a task has a guard of its own
		return false
	}
	stage := &spec.Stages[a.Stage]
	needsNoRenewal := !a.MustRenew && a.firstRenewalDelay() >= maxQueued+giveBackTime
	isQuickToPrepare := a.SmallInputs || !spec.Travels(stage)
	return a.Attempt == 1 && needsNoRenewal && isQuickToPrepare && stage.MayWait()
}
