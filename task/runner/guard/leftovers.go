package guard

import (
	"fmt"
	"strings"

	"lanjobs/task"
	"lanjobs/task/runner/killtimer"
	"lanjobs/task/system/async"
)

// This file has the fate of the programs that a command leaves running. See "Programs that live on" in the package comment.

// Leftovers are the programs that still ran after a command had ended by itself.
type Leftovers struct {
	Programs []string `json:"programs"` // their names, each once
	// Helpers means that nobody will miss them.
	Helpers bool `json:"helpers,omitempty"`
	// Waiting means that they still run, under the lease of their attempt. Otherwise they were killed.
	Waiting bool `json:"waiting,omitempty"`
	// Sessions are their process.Sessions, if they have waited.
	Sessions map[int]uint64 `json:"sessions,omitempty"`
}

// maxNames is how many programs a message names.
const maxNames = 5

// String returns the names of the programs.
func (l *Leftovers) String() string {
	return strings.Join(l.Programs[:min(len(l.Programs), maxNames)], ", ")
}

// hasSucceeded reports whether the exit code of an ended command means success.
func (a *attempt) hasSucceeded() bool {
	return a.status.Signal == 0 && a.launch.ExitCodes.Meaning(a.status.Code) == task.ExitOK
}

// mayLeaveRunning reports whether the programs of a command that has ended by itself may wait for OpDisown.
func (a *attempt) mayLeaveRunning() bool { return a.launch.LeaveRunning && a.hasSucceeded() }

// leftoverNote returns what the log of an ended attempt says about its leftovers, if anything.
func (a *attempt) leftoverNote() string {
	switch {
	case a.leftovers == nil:
	case a.hasWaited:
		return fmt.Sprintf("[lanjobs: these programs keep running: %s. What they print from now on is discarded%s]\n", a.leftovers, a.launch.LeaveCaveat)
	case a.status.Code == 0 && a.status.Signal == 0:
		return fmt.Sprintf("[lanjobs: the task ended, so lanjobs stopped the programs that it left running: %s. To keep a service running, "+
			"set leave_running: true, or start it with the service manager of the machine]\n", a.leftovers)
	}
	return ""
}

// endWaiting kills the programs that wait for OpDisown. The caller holds mu.
func (g *guard) endWaiting() {
	a := g.waiting
	g.waiting = nil
	a.noteWaitEnded()
	g.kill(a)
}

// noteWaitEnded changes the exit that a restarted node gets. It makes a copy, because a message may share the old one.
func (a *attempt) noteWaitEnded() {
	if a.exit != nil && a.hasWaited {
		exit := *a.exit
		exit.Leftovers = a.leftovers
		a.exit = &exit
	}
}

// enforceWaiting ends the programs that wait for OpDisown, once their kill deadline has passed. The caller holds mu.
func (g *guard) enforceWaiting(now task.Boot) {
	if g.waiting != nil && now >= g.waiting.deadlines.Kill {
		g.endWaiting()
	}
}

// disown lets the waiting programs live on, and ends the guard. It forgets the attempt in the same step, because a node kills the
// processes of every attempt that it finds in the journal of an ended guard. The caller holds mu.
func (g *guard) disown() {
	a := g.waiting
	g.waiting = nil
	g.disowned = a
	g.killTimer.Detach(&a.killTimer.groups)
	g.setKillTimer(killtimer.Times{})
	g.forget(a)
	g.closing = true
	async.Wake(g.changed)
}
