package guard

import (
	"slices"

	"lanjobs/task"
)

// This file runs the attempts that wait for a slot (task.SlotQueue). The guard starts each when another ends, and notifies the node of
// several ends at once. Waking the node for each would take longer than such a task. All methods need guard.mu.

// enter starts a new attempt, or lets it wait in the slot queue.
func (g *guard) enter(a *attempt) {
	if a.launch.Turn == nil || a.stop.reason != "" {
		go g.run(a)
		return
	}
	g.runAll(g.attemptsOf(g.slots.Join(a.x.Fence(), *a.launch.Turn)))
}

func (g *guard) attemptsOf(fences []task.Fence) []*attempt {
	return task.Map(fences, func(f task.Fence) *attempt { return g.held[f.Execution()] })
}

// withdraw takes an attempt that was told to stop out of the slot queue. It then ends like any other that is stopped before its start.
func (g *guard) withdraw(a *attempt) {
	if a.launch.Turn != nil && g.slots.Withdraw(a.x.Fence()) {
		go g.run(a)
	}
}

// giveBackOverdue ends the attempts that have waited too long.
func (g *guard) giveBackOverdue(now task.Boot) {
	for _, f := range g.slots.Overdue(now) {
		a := g.held[f.Execution()]
		a.noSlot = true
		g.stop(a, task.StopDrain, 0) // a node that does not know Exit.NoSlot must not see a success
	}
}

// passOn returns the attempts that get the slot of an ended one.
func (g *guard) passOn(a *attempt) []*attempt {
	if a.launch.Turn == nil {
		return nil
	}
	return g.attemptsOf(g.slots.Ended(a.x.Fence()))
}

// notifyChange notifies the node that an attempt has started or ended.
//
// Starts and successes from the slot queue are batched, until more attempts are unsent than wait in the queue. The rest of the queue then
// keeps the slots busy while the node reports and gets new leases. The next check of the deadlines sends a batch at the latest.
func (g *guard) notifyChange(a *attempt) {
	if !slices.Contains(g.node.unsent, a) {
		g.node.unsent = append(g.node.unsent, a)
	}
	hasFailed := a.exit != nil && !a.exit.Succeeded()
	isUrgent := a.launch.Turn == nil || hasFailed
	if isUrgent || len(g.node.unsent) > g.slots.Waiting() {
		g.sendChanges()
	}
}

// sendChanges sends the latest state of each unsent attempt. If one has ended, the node no longer needs its pid.
func (g *guard) sendChanges() {
	g.notify(task.Map(g.node.unsent, func(a *attempt) *Message {
		if a.exit != nil {
			return &Message{Op: OpExit, X: a.x, Exit: a.exit}
		}
		return &Message{Op: OpStarted, X: a.x, Pid: a.pid}
	})...)
	g.node.unsent = nil
}
