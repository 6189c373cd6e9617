package worker

import (
	"context"

	"lanjobs/task"
	"lanjobs/task/policy/yield"
	"lanjobs/task/runner"
	"lanjobs/transport"
)

// Control is the worker's interface to the leader. Each call finds the current leader, or returns task.ErrNoLeader if there is none in
// time. Other errors are *task.Problem.
type Control interface {
	Register(ctx context.Context, r *transport.RegisterRequest) (*transport.RegisterReply, error)
	Poll(ctx context.Context, r *transport.PollRequest) (*transport.PollReply, error)
	Renew(ctx context.Context, r *transport.RenewRequest) (*transport.RenewReply, error)
	Report(ctx context.Context, r *transport.ReportRequest) (*transport.ReportReply, error)
	// Do makes any other call to the leader, on behalf of a running task.
	Do(ctx context.Context, method transport.Method, request, reply any) error
}

// Runner runs attempts on this machine. Package task/runner implements it, and tests use a fake.
type Runner interface {
	// Start starts an attempt and does not wait for it to end. Exits reports the end.
	Start(a *task.Assignment, spec *task.Spec, d task.Deadlines) error
	// Enqueue is like Start, but the attempt waits for its turn in the runner's task.SlotQueue. If it waits too long, it ends with Exit.NoSlot.
	Enqueue(a *task.Assignment, spec *task.Spec, d task.Deadlines, turn task.Turn) error
	// Preparing reports whether any attempt was passed to the runner, but its task has not started yet.
	Preparing() bool
	// Extend postpones an attempt's deadlines after its lease was renewed. It never makes them earlier.
	Extend(x task.ExecutionID, d task.Deadlines)
	// Shorten makes an attempt's deadlines earlier. They cannot be extended again until the node restarts.
	Shorten(x task.ExecutionID, d task.Deadlines)
	// Lengthen raises each time limit of an attempt to the value in limits, and never lowers one. It ignores an unknown attempt.
	Lengthen(x task.ExecutionID, limits task.TimeLimits)
	// HandlesSIGTERM reports whether an attempt's process is known to have a handler for SIGTERM.
	HandlesSIGTERM(x task.ExecutionID) bool
	// Fetches reports whether an attempt is still downloading its files. The download cannot continue without the node.
	Fetches(x task.ExecutionID) bool
	// Stop writes the reason to the attempt's LANJOBS_STOP file and sends SIGTERM. After the grace period it kills all processes of the
	// attempt. A grace period of 0 kills them at once.
	Stop(x task.ExecutionID, reason task.StopReason, grace task.Millis)
	// Freeze stops an attempt's processes until Thaw or Stop is called. It returns false if that is not possible.
	Freeze(x task.ExecutionID) bool
	// Thaw lets the processes of a frozen attempt continue.
	Thaw(x task.ExecutionID)
	// Others returns the programs that run besides the node and its tasks, and their CPU load. Calls do not overlap.
	Others(ctx context.Context) (yield.Sight, error)
	// Exits delivers each ended attempt once, and again after each restart of the node until Forget is called. The runner waits when the
	// channel is full.
	Exits() <-chan runner.Exit
	// Held lists the attempts from before the node restarted: running ones, and ended ones that were not forgotten. Exits also delivers the
	// ended ones.
	Held() []runner.Held
	// Resume starts to serve the requests of tasks that kept running while the node restarted.
	Resume()
	// Forget drops an ended attempt's record and private directory; its logs stay.
	Forget(x task.ExecutionID)
}

// Store keeps small records that must survive a restart of the node. Each call is one transaction, which is on disk when the call returns.
type Store interface {
	Put(records map[string][]byte) error
	Delete(keys []string) error
	All() (map[string][]byte, error)
}

// noStore is a Store that discards all records.
type noStore struct{}

func (noStore) Put(map[string][]byte) error     { return nil }
func (noStore) Delete([]string) error           { return nil }
func (noStore) All() (map[string][]byte, error) { return nil, nil }
