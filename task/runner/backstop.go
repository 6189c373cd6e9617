package runner

import (
	"time"

	"lanjobs/task"
	"lanjobs/task/bell"
	"lanjobs/task/runner/guard"
)

// backstop enforces the deadlines of attempts whose guard hangs.
type backstop struct {
	runner *Runner
	notes  *deadlineNotes
	wake   chan struct{} // signaled when an attempt starts
}

// The node checks the same deadlines as the guard, a little later. It kills only what the guard did not kill because it hangs.
const (
	backstopLate = 20 * time.Millisecond  // after Deadlines.Kill; Deadlines.End is at least 66 ms after that
	stopLate     = 500 * time.Millisecond // after the end of the grace period of a stop
	synthLate    = 2 * time.Second        // after killing; then the node reports the end itself
)

// run reads the boot clock while a task runs. A timer alone is not enough, because it stops while the machine sleeps.
func (b *backstop) run() {
	r := b.runner
	timer := r.clock.NewTimer(pollInterval)
	defer timer.Stop()
	for {
		select {
		case <-r.ctx.Done():
			return
		case <-b.wake:
		}
		for {
			running := b.killOverdue(r.clock.Boot())
			if len(running) == 0 {
				break
			}
			b.notes.keep(running)
			timer.Reset(pollInterval)
			select {
			case <-r.ctx.Done():
				return
			case <-timer.C():
			}
		}
	}
}

// killOverdue kills the attempts that their guard should have killed. It returns the deadline of each running attempt.
func (b *backstop) killOverdue(now task.Boot) map[task.ExecutionID]task.Boot {
	r := b.runner
	running := map[task.ExecutionID]task.Boot{}
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, a := range r.attempts {
		if a.ended || a.link == nil {
			continue
		}
		running[a.x] = a.deadlines.Kill
		if a.killing || !a.overdue(now) {
			continue
		}
		a.killing = true
		if a.stop == "" {
			a.stop, a.stopKill = task.StopLeaseLost, now
		}
		r.wg.Go(func() { b.killForGuard(a) })
	}
	return running
}

// overdue reports whether the guard should have killed the attempt by now. An attempt that the guard has not started is overdue only at its
// deadline: until then the guard may still start it.
func (a *attempt) overdue(now task.Boot) bool {
	return now >= a.deadlines.Kill.Add(backstopLate) || a.started && a.stop != "" && now >= a.stopKill.Add(stopLate)
}

// killForGuard kills an attempt because its guard did not. If the guard does not report the end, the node does.
func (b *backstop) killForGuard(a *attempt) {
	r := b.runner
	r.mu.Lock()
	l := a.link
	r.mu.Unlock()
	if l == nil {
		return // the guard has died, and recoverDeadGuard ends the attempt
	}
	r.killTrees([]*attempt{a}, l.hello.Pid, "")
	if !bell.Sleep(r.ctx, r.clock, synthLate) {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if !a.ended {
		r.log.Warn("guard does not answer; the node killed the task itself", "execution", a.x, "guard", l.hello.ID)
		r.endLocked(a, &guard.Exit{Signal: 9, Reason: a.stop})
	}
}

// pollInterval is how often the agent reads the boot clock while a task runs, as the guard does.
const pollInterval = 100 * time.Millisecond
