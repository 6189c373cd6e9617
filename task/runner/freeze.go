package runner

import (
	"lanjobs/task"
	"lanjobs/task/runner/guard"
)

// Freeze stops the processes of an attempt until Thaw or Stop is called, or its lease is about to end. It returns false if the command does
// not run.
func (r *Runner) Freeze(x task.ExecutionID) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	a := r.attempts[x]
	if a == nil || a.ended || !a.started || a.link == nil {
		return false
	}
	if a.frozenAt == 0 {
		a.frozenAt = r.clock.Boot()
		a.send(guard.Message{Op: guard.OpFreeze})
	}
	return true
}

// Thaw lets a frozen attempt go on.
func (r *Runner) Thaw(x task.ExecutionID) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if a := r.attempts[x]; a != nil && a.frozenAt != 0 {
		a.frozenAt = 0
		a.send(guard.Message{Op: guard.OpThaw})
	}
}

// repeatFreeze repeats a freeze or thaw that was lost with the connection to the guard. m is the guard's entry for the attempt.
func (a *attempt) repeatFreeze(m *guard.Message) {
	switch {
	case a.frozenAt != 0 && m.FrozenAt == 0:
		a.send(guard.Message{Op: guard.OpFreeze})
	case a.frozenAt == 0 && m.FrozenAt != 0:
		a.send(guard.Message{Op: guard.OpThaw})
	}
}
