package guard

import (
	"time"

	"lanjobs/task"
)

// This file runs the attempts that wait for a slot (task.Line). The guard starts each when another ends, and tells the node of several
// ends at once. Waking the node for each would take longer than such a task. All methods need guard.mu.

// heldEnds counts the ends that wait in the outbox for a later message.
type heldEnds struct {
	count int
	since task.Boot // when the last message was sent
}

const (
	// linePoll is the time between two checks of deadlines while attempts wait.
	linePoll = 10 * time.Millisecond
	// holdEndsFor is the time after which such a check sends the ends that wait.
	holdEndsFor = 20 * time.Millisecond
)

// enter starts a new attempt, or lets it wait in the line.
func (g *guard) enter(a *attempt) {
	if a.launch.Turn == nil || a.stop.reason != "" {
		go g.launch(a)
		return
	}
	g.startAll(g.line.Join(a.x.Fence(), *a.launch.Turn))
}

func (g *guard) startAll(fences []task.Fence) {
	for _, f := range fences {
		go g.launch(g.held[f.Execution()])
	}
}

// withdraw takes an attempt that was told to stop out of the line. It then ends like any other that is stopped before its start.
func (g *guard) withdraw(a *attempt) {
	if a.launch.Turn != nil && g.line.Withdraw(a.x.Fence()) {
		go g.launch(a)
	}
}

// checkLine ends the attempts that have waited too long, and reports whether others still wait.
func (g *guard) checkLine(now task.Boot) bool {
	for _, f := range g.line.Overdue(now) {
		a := g.held[f.Execution()]
		a.noSlot = true
		g.stop(a, task.StopDrain, 0) // a node that does not know Exit.NoSlot must not see a success
	}
	g.lineMoves = g.line.Waiting() > 0
	return g.lineMoves
}

// passOn gives the slot of an ended attempt to the next, and tells the node of the end. The end of a success waits while the line is long
// enough for the time that its report and new grants take.
func (g *guard) passOn(a *attempt, now task.Boot) {
	if a.launch.Turn != nil {
		g.startAll(g.line.Ended(a.x.Fence()))
	}
	if g.node.out == nil {
		return // see notify
	}
	g.ends.count++
	end := &Message{Op: OpExit, X: a.x, Exit: a.exit}
	if a.launch.Turn != nil && a.exit.Succeeded() && g.ends.count < g.line.Waiting() && g.lineMoves {
		_ = g.node.out.Hold(end)
		return
	}
	g.ends = heldEnds{since: now}
	g.notify(end)
}
