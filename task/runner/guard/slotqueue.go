package guard

import (
	"time"

	"lanjobs/task"
)

// This file runs the attempts that wait for a slot (task.SlotQueue). The guard starts each when another ends, and tells the node of several
// ends at once. Waking the node for each would take longer than such a task. All methods need guard.mu.

// holdFor is how long the news of an attempt from the slot queue may wait for that of others.
const holdFor = 20 * time.Millisecond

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

// tell sends the node the start or end of an attempt. Good news from the slot queue waits for more, while the attempts behind it last for
// the time that its report and new grants take: until as many have ended as wait. Each has two messages.
func (g *guard) tell(a *attempt, m *Message) {
	good := m.Exit == nil || m.Exit.Succeeded()
	if out := g.node.out; out != nil && a.launch.Turn != nil && good && out.Held() < 2*g.slots.Waiting() {
		_ = out.Hold(m, holdFor) // see notify
		return
	}
	g.notify(m)
}
