package worker

import (
	"context"

	"lanjobs/task"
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

// Runner runs attempts on this machine. Package task/runner is the real one; tests in virtual time bring a fake.
type Runner interface {
	// Start returns once the attempt is on disk and passed to the guard. Exits reports its end.
	Start(a *task.Assignment, spec *task.Spec, d task.Deadlines) error
	// Extend moves an attempt's deadlines after an acknowledged renewal; they never move back.
	Extend(x task.ExecutionID, d task.Deadlines)
	// Shorten makes an attempt's deadlines earlier. They cannot be extended again until the node restarts.
	Shorten(x task.ExecutionID, d task.Deadlines)
	// HandlesSIGTERM reports whether an attempt's process handles SIGTERM, as far as the system tells.
	HandlesSIGTERM(x task.ExecutionID) bool
	// Stop writes the reason to the attempt's LANJOBS_STOP file and sends SIGTERM. After grace it kills the whole process tree; a grace of
	// 0 kills at once. The attempt's Exit has the reason's End.
	Stop(x task.ExecutionID, reason task.StopReason, grace task.Millis)
	// Exits delivers each ended attempt once, and again after each restart of the node until Forget is called. The runner waits when the
	// channel is full.
	Exits() <-chan runner.Exit
	// Held lists the attempts from before the node restarted: running ones, and ended ones that were not forgotten. Exits also delivers the
	// ended ones.
	Held() []runner.Held
	// Resume starts answering the requests of the running tasks in Held.
	Resume()
	// Forget drops an ended attempt's record and private directory; its logs stay.
	Forget(x task.ExecutionID)
}

// Store keeps small records that must survive a restart of the node (doc.go, "Where a report lives"). Each call is one transaction and is
// on disk when it returns.
type Store interface {
	Put(records map[string][]byte) error
	Delete(keys []string) error
	All() (map[string][]byte, error)
}
