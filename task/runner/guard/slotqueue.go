package guard

import (
	"time"

	"lanjobs/task"
)

// This file runs the attempts that wait for a slot (task.SlotQueue). The guard starts each when another ends, and tells the node of several
// ends at once. Waking the node for each would take longer than such a task. All methods need guard.mu.

// heldEnds counts the ends that wait in the outbox for a later message.
type heldEnds struct {
	count int
	since task.Boot // when the last message was sent
}

const (
	// queuePoll is the time between two checks of deadlines while attempts wait.
	queuePoll = 10 * time.Millisecond
	// holdEndsFor is the time after which such a check sends the ends that wait.
	holdEndsFor = 20 * time.Millisecond
)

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

// giveBackOverdue ends the attempts that have waited too long, and reports whether others still wait.
func (g *guard) giveBackOverdue(now task.Boot) bool {
	for _, f := range g.slots.Overdue(now) {
		a := g.held[f.Execution()]
		a.noSlot = true
		g.stop(a, task.StopDrain, 0) // a node that does not know Exit.NoSlot must not see a success
	}
	g.slotsAwaited = g.slots.Waiting() > 0
	return g.slotsAwaited
}

// passOn tells the node of the end of an attempt, and returns those that get its slot.
func (g *guard) passOn(a *attempt) (next []*attempt) {
	if a.launch.Turn != nil {
		next = g.attemptsOf(g.slots.Ended(a.x.Fence()))
	}
	g.reportEnd(a)
	return next
}

// reportEnd holds the end of a success back while the slot queue is long enough for the time that its report and new grants take.
func (g *guard) reportEnd(a *attempt) {
	if g.node.out == nil {
		return // see notify
	}
	g.ends.count++
	end := &Message{Op: OpExit, X: a.x, Exit: a.exit}
	if a.launch.Turn != nil && a.exit.Succeeded() && g.ends.count < g.slots.Waiting() && g.slotsAwaited {
		_ = g.node.out.Hold(end)
		return
	}
	g.ends = heldEnds{since: g.clock.Boot()}
	g.notify(end)
}
