package node

import (
	"context"

	"lanjobs/task"
	"lanjobs/task/policy/yield"
	"lanjobs/task/runner"
)

const noopWarning = "this machine runs no task and reports every attempt as succeeded, because of --noop-runner; " +
	"remove that flag unless you are measuring lanjobs itself"

// noopRunner lets every attempt succeed at once without starting a process. Benchmarks use it to measure the overhead of lanjobs.
type noopRunner struct{ exits chan runner.Exit }

func newNoopRunner() *noopRunner { return &noopRunner{exits: make(chan runner.Exit, 2*task.MaxSlots)} }

// Start reports the attempt as successful at once. It cannot block, because the channel has room for all attempts of a worker.
func (r *noopRunner) Start(a *task.Assignment, _ *task.Spec, _ task.Deadlines) error {
	r.exits <- runner.Exit{Assignment: *a, Silent: true, Outcome: task.Outcome{End: task.EndExited}}
	return nil
}

// Enqueue is Start, because a slot is always free.
func (r *noopRunner) Enqueue(a *task.Assignment, spec *task.Spec, d task.Deadlines, _ task.Turn) error {
	return r.Start(a, spec, d)
}

// Exits returns the channel that delivers the exit of each attempt.
func (r *noopRunner) Exits() <-chan runner.Exit { return r.exits }

// The other methods of worker.Runner have nothing to do, because this runner starts no processes.

func (*noopRunner) Extend(task.ExecutionID, task.Deadlines)             {}
func (*noopRunner) Shorten(task.ExecutionID, task.Deadlines)            {}
func (*noopRunner) Fetches(task.ExecutionID) bool                       { return false }
func (*noopRunner) Lengthen(task.ExecutionID, task.TimeLimits)          {}
func (*noopRunner) HandlesSIGTERM(task.ExecutionID) bool                { return false }
func (*noopRunner) Preparing() bool                                     { return false }
func (*noopRunner) Stop(task.ExecutionID, task.StopReason, task.Millis) {}
func (*noopRunner) Freeze(task.ExecutionID) bool                        { return false }
func (*noopRunner) Thaw(task.ExecutionID)                               {}
func (*noopRunner) Others(context.Context) (yield.Sight, error)         { return yield.Sight{}, nil }
func (*noopRunner) Held() []runner.Held                                 { return nil }
func (*noopRunner) Resume()                                             {}
func (*noopRunner) Forget(task.ExecutionID)                             {}
