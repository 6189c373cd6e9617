package guard

import (
	"time"

	"lanjobs/task/runner/process"
	"lanjobs/task/system/async"
)

// The waits between two looks at the programs of an ended command.
const (
	workWaitFirst   = time.Millisecond
	workWaitLongest = 100 * time.Millisecond
)

// mustLeaveNoWork reports whether the success of an ended command depends on its other programs.
func (a *attempt) mustLeaveNoWork() bool { return a.hasSucceeded() && !a.launch.LeaveRunning }

// awaitsWork reports whether the other programs of an ended command get time to finish. In a container, init waits for them.
func (a *attempt) awaitsWork() bool {
	isStopped := a.stop.killing || a.stop.noticed
	return a.launch.Container == nil && (a.mustLeaveNoWork() || !isStopped)
}

// finishWork gives the other programs of an ended command their process.WorkGrace, and notes those that finish names. The lease and stop
// orders still apply, but the timeout does not. The caller holds mu, which is released for the wait.
func (g *guard) finishWork(a *attempt, finish func(process.Wait) (cut string)) {
	a.finishing = true
	a.timeoutAt = 0
	left := process.WorkGrace(a.launch.StopGrace, a.mustLeaveNoWork())
	waits := async.Backoff{First: workWaitFirst, Limit: workWaitLongest}
	pause := func() (hasTime bool) {
		wait := min(waits.Next(), left)
		<-g.clock.After(wait)
		g.mu.Lock()
		defer g.mu.Unlock()
		if a.paused == 0 && !a.frozen.on {
			left -= wait
		}
		return wait > 0 && !a.stop.signalled && !a.stop.killing
	}
	isStopped := func() bool {
		g.mu.Lock()
		defer g.mu.Unlock()
		return a.stop.noticed || a.stop.killing
	}
	g.mu.Unlock()
	cut := finish(process.Wait{IsStopped: isStopped, Pause: pause})
	g.mu.Lock()
	if a.mustLeaveNoWork() {
		a.cutWork = cut
	}
}
