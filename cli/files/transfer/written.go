package transfer

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/report"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/paste"
)

// OfWritten returns what copies the written files of the same tasks into the same folder.
func (r *Results) OfWritten() *Results {
	return &Results{Call: r.Call, Job: r.Job, Query: r.Query, Into: r.Into, Force: r.Force, Aside: apitype.WrittenFiles,
		Expiry: r.Expiry, History: r.History, mounts: r.watchedMounts(), failedApart: true}
}

// folderOf returns the folder of a file that is no result. The half file of a failed task must not lie among whole ones.
func (r *Results) folderOf(v apitype.ResultView) apitype.Aside {
	if r.failedApart && v.ShardFailed {
		return apitype.FailedFiles
	}
	return r.Aside
}

// Folders names the folders into which files have been copied.
func (r *Results) Folders() string {
	paths := task.Map(r.Done, func(v apitype.ResultView) string { return filepath.Join(r.Into, string(r.folderOf(v))) })
	slices.Sort(paths)
	return strings.Join(slices.Compact(paths), " and ")
}

// isLostWritten reports whether an error says that no reachable machine has a written file.
func (r *Results) isLostWritten(err error) bool {
	return r.Aside == apitype.WrittenFiles && err != nil && exit.Code(err) == exit.NotFound
}

// maxRemade keeps a suggested retry short enough for any shell. The next get names the other tasks.
const maxRemade = 500

// remaking returns the step that makes the lost written files of one stage again, or no step. If the job has failed, that step also
// repeats the failed tasks that have left files, so that one retry is enough.
func (r *Results) remaking(ctx context.Context, files []apitype.ResultView, errs []error) report.Step {
	first := slices.IndexFunc(errs, r.isLostWritten)
	if first < 0 {
		return report.Step{}
	}
	j, err := r.Call.API.Try(ctx, apitype.GetJob.At(r.Job))
	hasFailed := err == nil && j.State == task.JobFailed
	var shards []int
	for i, v := range files {
		isNeeded := r.isLostWritten(errs[i]) || hasFailed && v.ShardFailed
		if isNeeded && v.Stage == files[first].Stage {
			shards = append(shards, v.Shard)
		}
	}
	slices.Sort(shards)
	shards = slices.Compact(shards)
	ref := fmt.Sprintf("%s/%s/%s", r.Job, files[first].Stage, task.FormatRanges(shards[:min(len(shards), maxRemade)]))
	return report.Typing(report.RemakeOutput, paste.Command("lanjobs retry %s --all", ref))
}

// RescueWritten copies the written files of a job into a folder, and prints nothing. A file that fails does not stop the others.
func RescueWritten(ctx context.Context, c *command.Call, job task.JobID, into string) error {
	r := &Results{Call: c, Job: job, Aside: apitype.WrittenFiles, History: NewHistory(c)}
	files, first := r.list(ctx, r.Aside)
	for _, v := range files {
		_, err := r.deliver(ctx, v, into)
		first = cmp.Or(first, err)
	}
	r.confirm(ctx)
	return first
}
