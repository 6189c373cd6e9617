package worker

import (
	"time"

	"lanjobs/task"
)

// The leader hands out very short shards before the node has a slot for them (task.Ahead). The runner prepares them, and they wait in the
// guard's slot queue (task.SlotQueue). That queue may use the slots that no other attempt occupies. If there is no such slot, they wait in
// the worker's queue.
const (
	// maxQueued is how long an attempt waits for a slot. It is then given back, because the tasks before it are not short after all, and
	// another machine may be idle.
	maxQueued = 300 * time.Millisecond
	// giveBackTime is how much longer the runner may take to tell the worker.
	giveBackTime = 100 * time.Millisecond
	// gatherFor is the longest time that the report of a success waits for others. Attempts of the slot queue end in groups.
	gatherFor = 2 * time.Millisecond
)

// endOverdueQueued ends the attempts that have waited too long for a slot, and returns their reports. It ends only first attempts, because
// only those are handed out ahead of time. A later attempt is queued only behind a task whose lease has ended, and would get a higher number
// each time that it was given back.
func (l *leases) endOverdueQueued(now task.Boot) (ends []task.Report) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.counts.queued == 0 || l.counts.busy < l.slots {
		return nil
	}
	for _, a := range l.where(func(a *attempt) bool {
		return a.phase == phaseQueued && !a.NoSlot && a.Attempt == 1 && now >= a.giveBackAt
	}) {
		l.endUnstarted(a)
		ends = append(ends, notBegunReport(&a.Assignment, task.NoSlot()))
	}
	return ends
}

// hasSpareWork reports whether so many attempts wait for a slot that the node stays busy while a report waits for others.
func (l *leases) hasSpareWork() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.counts.queued+l.counts.busy > 2*l.slots
}

// mayEnqueue reports whether an attempt can wait in the guard's slot queue. It must be started or given back before its lease needs a renewal,
// which would make it count as an attempt. spec is nil if it has not arrived.
func (a *attempt) mayEnqueue(spec *task.Spec) bool {
	if spec == nil || !a.hasStageIn(spec) || spec.Stages[a.Stage].LeaveRunning { // such a task has a guard of its own
		return false
	}
	return a.Attempt == 1 && !a.MustRenew && a.firstRenewal() >= maxQueued+giveBackTime && spec.MayWait(&spec.Stages[a.Stage])
}
