package guard

import (
	"context"
	"time"

	"lanjobs/task/runner/output"
	"lanjobs/task/system/async"
)

// pausePoll is how often a paused attempt checks whether its reader is gone.
const pausePoll = time.Second

// awaitReader waits while more output would replace some that a reader still needs. The task then blocks as it would on any full pipe.
// The wait ends with the task's processes, so it delays no kill and no report.
func (g *guard) awaitReader(a *attempt, w *output.Writer) {
	if !w.Full() {
		return
	}
	g.notePause(a, +1)
	defer g.notePause(a, -1)
	for {
		moved := w.Pace.Moved.Changed()
		g.mu.Lock()
		ended := a.done&partProcesses == partProcesses
		g.mu.Unlock()
		if ended || !w.Full() {
			return
		}
		async.WaitFor(context.Background(), g.clock, pausePoll, moved)
	}
}

// notePause counts the pipes of an attempt that wait for the reader. That time is no silence for stall_timeout.
func (g *guard) notePause(a *attempt, change int) {
	g.mu.Lock()
	defer g.mu.Unlock()
	a.paused, a.heard = a.paused+change, g.clock.Awake()
	g.noteRunning(a)
}
