package transfer

import (
	"context"

	"lanjobs/task"
	"lanjobs/task/runner/workspace"
	"lanjobs/transport"
)

// KeepWritten implements workspace.Keeper. The files get no second copy, and it never waits for disk space.
func (a *Attempts) KeepWritten(ctx context.Context, w *workspace.Workspace, files []task.File) error {
	m := &meter{}
	ctx, done := a.watch(ctx, w, m, nil)
	defer done()
	record := func(files []task.File) error {
		return a.cluster.retryWithoutLeader(ctx, func() error {
			return a.record(ctx, w, &transport.ResultsRequest{Files: files, Written: true})
		})
	}
	// Ask first whether the stage has room. Files that the leader refuses would stay in the store for a day.
	if err := record(nil); err != nil {
		return err
	}
	m.begin(task.Saving, files, 0)
	unpin, err := a.addAll(ctx, w, placesOf(files), workspace.FileSet{Final: true})
	defer unpin()
	if err != nil {
		return err
	}
	return record(files)
}
