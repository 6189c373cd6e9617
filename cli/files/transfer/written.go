package transfer

import (
	"cmp"
	"context"
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/files/remake"
	"lanjobs/cli/terminal/exit"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// ForWrittenFiles returns a Results for the same tasks and folder that downloads their apitype.WrittenFiles instead of their results.
func (r *Results) ForWrittenFiles() *Results {
	return &Results{Call: r.Call, Job: r.Job, Query: r.Query, Into: r.Into, Force: r.Force, Aside: apitype.WrittenFiles,
		Expiry: r.Expiry, History: r.History, mounts: r.watchedMounts(), separatesFailed: true}
}

// asideFolder returns the subfolder of r.Into for a file of r.Aside. A partial file of a failed task must not lie among complete files.
func (r *Results) asideFolder(v apitype.ResultView) apitype.Aside {
	if r.separatesFailed && v.ShardFailed {
		return apitype.FailedFiles
	}
	return r.Aside
}

// Folders returns the subfolders into which files of r.Aside were delivered, joined with "and" for a message.
func (r *Results) Folders() string {
	paths := task.Map(r.Done, func(v apitype.ResultView) string { return filepath.Join(r.Into, string(r.asideFolder(v))) })
	return strings.Join(sortedSet(paths), " and ")
}

// isWrittenFileLost reports whether err means that no reachable machine has one of the apitype.WrittenFiles.
func (r *Results) isWrittenFileLost(err error) bool {
	return r.Aside == apitype.WrittenFiles && err != nil && exit.Code(err) == exit.NotFound
}

// retryLostHint suggests the lanjobs retry that recreates the lost written files of one stage, or returns "" if none is lost.
func (r *Results) retryLostHint(ctx context.Context, files []apitype.ResultView, errs []error) string {
	first := slices.IndexFunc(errs, r.isWrittenFileLost)
	if first < 0 {
		return ""
	}
	retry := remake.Retry{Job: r.Job, Stage: files[first].Stage}
	retry.Selected, _ = task.ParseRanges(r.Query.Get("shards")) // it fails only if no shards are selected
	for i, v := range files {
		if v.Stage == retry.Stage && r.isWrittenFileLost(errs[i]) {
			retry.Lost = append(retry.Lost, v.Shard)
		}
	}
	return retry.Hint(ctx, r.Call.API)
}

// RescueWritten silently downloads the apitype.WrittenFiles of a job into a folder. It continues after a failure, and returns the first
// error.
func RescueWritten(ctx context.Context, c *command.Call, job task.JobID, into string) error {
	r := &Results{Call: c, Job: job, Aside: apitype.WrittenFiles, History: NewHistory(c)}
	files, err := r.list(ctx, r.Aside)
	errs := r.deliver(ctx, into, files...)
	r.confirmDeliveries(ctx)
	return cmp.Or(err, cmp.Or(errs...))
}
