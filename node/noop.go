package node

import (
	"lanjobs/node/worker"
	"lanjobs/task"
	"lanjobs/task/runner"
)

// noopRunner ends every attempt at once with exit 0 and starts no process: it measures all of lanjobs but the commands. Only a
// benchmark asks for it (Config.NoopRunner).
type noopRunner struct{ exits chan runner.Exit }

var _ worker.Runner = (*noopRunner)(nil)

func newNoopRunner() *noopRunner { return &noopRunner{exits: make(chan runner.Exit, task.MaxSlots)} }

// Start ends the attempt at once. It cannot block, because a worker has no more attempts than slots.
func (r *noopRunner) Start(a *task.Assignment, _ *task.Spec, _ task.Deadlines) error {
	r.exits <- runner.Exit{Assignment: *a, Outcome: task.Outcome{End: task.EndExited}}
	return nil
}

// Extend implements worker.Runner. It does nothing, because this runner starts no processes.
func (r *noopRunner) Extend(task.ExecutionID, task.Deadlines) {}

// Shorten implements worker.Runner. It does nothing, because this runner starts no processes.
func (r *noopRunner) Shorten(task.ExecutionID, task.Deadlines) {}

// HandlesSIGTERM implements worker.Runner. No process ever runs here.
func (r *noopRunner) HandlesSIGTERM(task.ExecutionID) bool { return false }

// Stop implements worker.Runner. It does nothing, because this runner starts no processes.
func (r *noopRunner) Stop(task.ExecutionID, task.StopReason, task.Millis) {}

// Exits returns the channel that delivers the exit of each attempt.
func (r *noopRunner) Exits() <-chan runner.Exit { return r.exits }

// Held returns nothing, because every attempt ends at once.
func (r *noopRunner) Held() []runner.Held { return nil }

// Resume implements worker.Runner. It does nothing, because no tasks survive a restart.
func (r *noopRunner) Resume() {}

// Forget implements worker.Runner. It does nothing, because this runner keeps no records.
func (r *noopRunner) Forget(task.ExecutionID) {}
