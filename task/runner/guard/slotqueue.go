package guard

import "lanjobs/task"

// This file runs the attempts that wait for a slot (task.SlotQueue). The guard starts each when another ends. All methods need guard.mu.

// enter starts a new attempt, or lets it wait in the slot queue.
func (g *guard) enter(a *attempt) {
	if a.launch.Turn == nil || a.stop.reason != "" {
		go g.launch(a)
		return
	}
	g.startAll(g.slots.Join(a.x.Fence(), *a.launch.Turn))
}

func (g *guard) startAll(fences []task.Fence) {
	for _, f := range fences {
		go g.launch(g.held[f.Execution()])
	}
}

// withdraw takes an attempt that was told to stop out of the slot queue. It then ends like any other that is stopped before its start.
func (g *guard) withdraw(a *attempt) {
	if a.launch.Turn != nil && g.slots.Withdraw(a.x.Fence()) {
		go g.launch(a)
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
