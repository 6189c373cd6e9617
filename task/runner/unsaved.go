package runner

import (
	"context"

	"lanjobs/task/runner/workspace"
)

// Unsaved are the results and reports that a stopped task has left in its private folder. They exist until Runner.Forget is called.
type Unsaved interface {
	// Keep stores the files on this machine, and calls record once, also if there are none. It needs no lease.
	Keep(ctx context.Context, record workspace.CancelledRecorder) error
}

// unsaved implements Unsaved.
type unsaved struct {
	workspace *workspace.Workspace
	carrier   workspace.Carrier
}

func (u unsaved) Keep(ctx context.Context, record workspace.CancelledRecorder) error {
	return u.workspace.SaveCancelled(ctx, u.carrier, record)
}
