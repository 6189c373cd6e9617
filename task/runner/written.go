package runner

import (
	"cmp"
	"context"
	"errors"
	"sync"

	"lanjobs/task"
	"lanjobs/task/runner/files"
	"lanjobs/task/system/sysclock"
)

// This file keeps what a task without results has written (task.StageSpec.KeepsWritten). That never changes how its attempt ends.

// bootID is read once, because very short tasks need it too.
var bootID = sync.OnceValue(sysclock.BootID)

// mayHaveWritten reports whether the folder of an ended attempt must be searched for files to keep.
func (a *attempt) mayHaveWritten() bool {
	return a.record.KeepsWritten && !files.IsUntouched(a.record.Info.Dir)
}

// hasMissedResults reports whether a task has done its work in a private folder, but its results were not found or not accepted. The work
// may then be there under another name.
func (a *attempt) hasMissedResults(o task.Outcome) bool {
	isPrivate := a.record.Info.Workdir == a.record.Info.Dir
	return isPrivate && a.hasResults() && o.End == task.EndBadResults
}

// keepWritten keeps the files of an ended attempt. It returns a warning if some are missing.
func (r *Runner) keepWritten(a *attempt) []task.Warning {
	ctx, cancel := context.WithCancel(r.ctx)
	defer cancel()
	r.mu.Lock()
	a.abort = cancel
	sameBoot := a.link != nil || a.record.Boot != "" && a.record.Boot == bootID()
	r.mu.Unlock()
	given := cmp.Or(a.record.givenFiles(), a.baseline.Inventory())
	count, err := a.record.folder().KeepWritten(ctx, r.cfg.Keeper, given)
	var reason string
	switch {
	case err != nil && ctx.Err() != nil:
		reason = "a task was cancelled before its files were stored"
	case errors.Is(err, task.ErrStaleFence):
		reason = "the lease of a task ended before its files were stored"
	case err != nil:
		reason = task.OneLine(err.Error())
	case !sameBoot && count > 0:
		reason = r.cfg.NodeName + " restarted before the files of a task were stored, so they may be incomplete"
	default:
		return nil
	}
	return []task.Warning{{Kind: task.WrittenNotKept, Name: reason}}
}
