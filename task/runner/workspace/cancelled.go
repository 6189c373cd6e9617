package workspace

import (
	"cmp"
	"context"
	"slices"

	"lanjobs/task"
)

// CancelledRecorder tells the cluster about the stored files of a cancelled task. problem says why some are missing, or is empty.
type CancelledRecorder func(ctx context.Context, files []task.File, problem string) error

// SaveCancelled saves the results and reports of a cancelled task as failed files: half a report must not replace the last whole one. It
// calls record also if it has no files or cannot store them, because a command may be waiting for them.
func (w *Workspace) SaveCancelled(ctx context.Context, c Carrier, record CancelledRecorder) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	results, noResults := w.resultsOfFailure()
	reports, noReports := w.findAll(w.Reports)
	left, notRead := w.describeSome(slices.Compact(slices.Sorted(slices.Values(slices.Concat(results, reports)))))
	problem := cmp.Or(notRead, noResults, noReports)
	if len(left) == 0 {
		return record(ctx, nil, textOf(problem))
	}
	wasStored := false
	recordStored := func(ctx context.Context, files []task.File, _ []task.NodeID) error {
		wasStored = true
		return record(ctx, files, textOf(problem))
	}
	err := c.Save(ctx, w, FileSet{Files: w.asTheTaskLeftThem(left), Final: true, Failed: true, Cancelled: true, Record: recordStored})
	if err != nil && !wasStored && ctx.Err() == nil {
		return record(ctx, nil, textOf(err))
	}
	return err
}

func textOf(problem error) string {
	if problem == nil {
		return ""
	}
	return task.OneLine(problem.Error())
}
