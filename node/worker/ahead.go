package worker

import (
	"time"

	"lanjobs/task"
)

// The leader hands out very short shards before the node has a slot for them (task.Ahead). They wait in the queue.
const (
	// maxQueued is how long an attempt waits for a slot. It is then given back, because the tasks before it are not short after all, and
	// another machine may be idle.
	maxQueued = 300 * time.Millisecond
	// gatherFor is the longest time that the report of a success waits for others, while the queue keeps the slots busy.
	gatherFor = 40 * time.Millisecond
)

// stuck ends the attempts that have waited too long for a slot, and returns their reports. Only first attempts are handed out ahead of
// time. A later one waits for a task whose lease has ended, and would get a higher number each time that it went back.
func (l *leases) stuck(now task.Boot) (ends []task.Report) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.counts.queued == 0 || l.counts.busy < l.slots {
		return nil
	}
	for _, a := range l.where(func(a *attempt) bool { return a.phase == phaseQueued && a.Attempt == 1 && now >= a.noSlot }) {
		l.endUnstarted(a)
		ends = append(ends, endReport(&a.Assignment, task.NoSlot()))
	}
	return ends
}

// supplied reports whether the node has work for the time that a report and its answer take, if so many reports wait already. The leader
// refills the queue only for reported shards.
func (l *leases) supplied(unreported int) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.counts.queued > max(unreported/2, l.slots)
}
