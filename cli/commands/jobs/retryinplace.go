package jobs

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"lanjobs/cli/command"
	"lanjobs/cli/files/transfer"
	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/report"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/spec/jobfile"
	"lanjobs/task/text/wording"
)

// This file has what a retry does about work in place, whose results have replaced the job's inputs in the folder.

// checkSecondPass looks for files in the current folder that finished tasks would get as their input, although these tasks have made them.
// Without --second-pass, it refuses a retry that would deliver such results, and warns of any other. The delivery checks again, in any folder.
func checkSecondPass(ctx context.Context, c *command.Call, j *apitype.JobView, body apitype.RetryBody) error {
	if !j.HasResults || c.Flags.Bool("second-pass") {
		return nil
	}
	results, err := c.API.Read(ctx, apitype.ListResults.At(j.ID).Where(shardQuery(task.Ref{Stage: body.Stage, Shards: body.Shards})))
	if err != nil || len(results.Items) == 0 {
		return nil
	}
	sources, err := transfer.SourcesOf(ctx, c, j.ID, c.Input.Dir, time.Time{})
	if err != nil {
		return nil
	}
	var names []string
	for _, v := range results.Items {
		if sources.RerunIsSecondPass(ctx, v, c.Flags.Bool("update")) {
			names = append(names, task.ShowFile(v.Name))
		}
	}
	if len(names) == 0 {
		return nil
	}
	text := "this is a second pass in place: the job has changed " + wording.FirstFew(names, 5, ", ") + " already, and gets its own result as input."
	if replacesFiles(c) && fetchesResults(c, j) {
		return &exit.Error{Code: exit.Bad, Detail: text + " Nothing was retried.", Hint: report.Adding(report.PassAgain, "--second-pass").String()}
	}
	c.Report.Warn("lanjobs: warning: %s", text)
	return nil
}

// withoutOwnResults removes from some names of inputs those whose files now have a result of the job. Call it after comparing the files
// with the job, because the job may deliver further results meanwhile.
func (u *update) withoutOwnResults(ctx context.Context, names []string) []string {
	if len(names) == 0 || u.stored || !u.job.HasResults {
		return names
	}
	results := map[string][]task.File{}
	current := apitype.ListResults.At(u.job.ID)
	for _, request := range []apitype.Endpoint[apitype.None, apitype.List[apitype.ResultView]]{current, current.Set("previous", "1")} {
		list, err := u.call.API.Read(ctx, request)
		if err != nil {
			continue // the files then count as changed
		}
		for _, v := range list.Items {
			if v.IsResult() && !v.Untouched {
				results[v.Name] = append(results[v.Name], v.File)
			}
		}
	}
	return slices.DeleteFunc(names, func(name string) bool {
		isThere := func(result task.File) bool { return transfer.IsCopyOf(ctx, transfer.PathOf(u.spec, name), result) }
		return slices.ContainsFunc(results[name], isThere)
	})
}

// keepStoredFiles gives the update the files of the stored job, if only the job's own results differ from those, and only time limits or
// success.at_least change. The ledger would take the results for a correction. It would then give running tasks no more time, and refuse
// the lower success.at_least.
func (u *update) keepStoredFiles(ctx context.Context, body apitype.RetryBody) {
	if !u.sendsFiles() || !u.job.HasResults || u.call.Flags.Bool("all") {
		return
	}
	keys := jobfile.LimitKeys
	changesAtLeast := u.old.ChangesAtLeast(u.spec)
	if changesAtLeast {
		keys = []string{"success"}
	} else if u.job.Shards.Active() == 0 {
		return
	}
	hasSameStages := u.old.WithAtLeastOf(u.spec).CannotBecome(u.spec) == ""
	if !hasSameStages || len(u.differingFiles(ctx)) == 0 || u.changesBesides(ctx, keys...) != "" {
		return
	}
	stored := u.old.WithLimitsOf(u.spec)
	if changesAtLeast || u.givesMoreTime(ctx, stored, body) { // otherwise the ledger may refuse the stored job, as an update without effect
		u.spec = stored
		u.keepsRest = true
	}
}

// givesMoreTime reports whether a retry with a spec would lengthen a time limit of a running task. Only the ledger knows that: after an
// earlier update, a task may have a shorter limit than its job.
func (u *update) givesMoreTime(ctx context.Context, spec *task.Spec, body apitype.RetryBody) bool {
	data, err := json.Marshal(spec)
	if err != nil {
		return false
	}
	body.Spec = data
	preview, err := previewRetry(ctx, u.call, u.job, body)
	return err == nil && preview.Lengthened > 0
}
