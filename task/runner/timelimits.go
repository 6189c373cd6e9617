package runner

import (
	"lanjobs/task"
	"lanjobs/task/runner/guard"
)

// Lengthen gives an attempt those of the time limits that are longer than its own. A setup script that it runs keeps its limit.
func (r *Runner) Lengthen(x task.ExecutionID, limits task.TimeLimits) {
	r.mu.Lock()
	defer r.mu.Unlock()
	a := r.attempts[x]
	if a == nil || a.ended {
		return
	}
	if a.limits != nil {
		limits = limits.Longer(*a.limits)
		if limits == *a.limits {
			return
		}
	}
	a.limits = &limits
	a.sendLimits()
}

// sendLimits tells the guard what Lengthen has stored. It is repeated for each new connection. The caller holds Runner.mu.
func (a *attempt) sendLimits() {
	if a.limits != nil {
		a.send(guard.Message{Op: guard.OpLimits, Limits: a.limits})
	}
}
