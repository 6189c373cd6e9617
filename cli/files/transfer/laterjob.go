package transfer

import (
	"cmp"
	"context"
	"path/filepath"
	"slices"
	"time"

	"lanjobs/cli/files/syncer"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/wording"
)

// --sync may give an item to several jobs, one after the other. A retry or a get of an earlier one then meets the files of a later one. This
// file recognises them, so that no hint suggests to replace them. It changes only messages: --force still replaces such a file, because the user
// may have gone back to the earlier input.

var errOfLaterJob = task.NewProblem(task.ErrConflict, "--sync has delivered this file from a later job; it was kept.", "")

// repeatSync is the advice for a folder that has the results of several jobs. Only the record of --sync knows which of them count.
const repeatSync = "To bring the folder up to date, repeat the --sync command."

// isWrittenSinceSubmit reports whether a file has been written since an earlier command has submitted the job.
func (s *Sources) isWrittenSinceSubmit(path string) bool {
	if s == nil || s.submitted.IsZero() {
		return false
	}
	stamp, err := syncer.StampOf(path)
	return err == nil && time.Unix(0, cmp.Or(stamp.Touched, stamp.Modified)).After(s.submitted)
}

// holdsLaterResult reports whether the place of a result has a different one that --sync has delivered from a later job, and nobody has changed.
func (r *Results) holdsLaterResult(ctx context.Context, v apitype.ResultView) bool {
	if r.Gate != nil || !v.IsResult() {
		return false
	}
	path := filepath.Join(r.Into, r.NameOf(v))
	receipt := r.History.ReceiptAt(path)
	isOfOtherJob := receipt.IsSynced && receipt.Job != r.Job && receipt.Sum != v.Sum
	return isOfOtherJob && r.Sources.isWrittenSinceSubmit(path) && r.History.resultOfJobAt(ctx, path, receipt.Job) != ""
}

// sayReplacedLater names the results of later jobs that --force has replaced.
func (r *Results) sayReplacedLater() {
	if len(r.replacedLater) == 0 {
		return
	}
	slices.Sort(r.replacedLater)
	shown := wording.FirstFew(task.Map(r.replacedLater, task.ShowFile), 3, ", ")
	r.Call.Report.Note("lanjobs: note: --force has replaced what --sync had delivered from a later job: %s. %s", shown, repeatSync)
}
