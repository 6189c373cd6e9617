package run

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/guess"
	"lanjobs/cli/jobwork/await"
	"lanjobs/cli/terminal/report"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/spec/recipe"
	"lanjobs/task/text/paste"
)

// noteNoEffect prints that a flag has no effect, if given is true.
func (e *Executor) noteNoEffect(given bool, flag, why string) {
	if given {
		e.call.SayNoEffect(flag, why)
	}
}

// noteIneffectiveFlags prints a note for each given flag that has no effect on this job.
func (e *Executor) noteIneffectiveFlags(spec *task.Spec) {
	r := e.request
	hasInto := r.Results.Into != ""
	hasKeepTime := r.Results.KeepReplaced != ""
	switch {
	case !spec.HasResults():
		const why = "on a job without results"
		e.noteNoEffect(r.Results.Force && !r.Results.Sync, "force", why) // with --sync, it runs the rows in doubt again
		e.noteNoEffect(hasInto, "into", why)
		e.noteNoEffect(hasKeepTime && !r.Results.Sync, "keep-replaced", why)
	case r.Detach:
		const why = "with --detach, which fetches no results; give it to lanjobs get"
		e.noteNoEffect(hasInto && !r.Results.SkipExisting, "into", why)
		e.noteNoEffect(r.Results.Force, "force", why)
		e.noteNoEffect(hasKeepTime, "keep-replaced", why)
	}
	e.noteNoEffect(r.Place.Local && e.call.Reach.Cluster != "", "cluster", "with --local: the job runs on this machine alone")
}

// noteResultPaths prints, before the job runs, where its results go and which existing files they will not replace.
func (e *Executor) noteResultPaths(spec *task.Spec) {
	for _, p := range spec.Params {
		if p.Type != task.ParamResult || p.Value == "" {
			continue
		}
		full := filepath.Join(e.loader.ResultDir(spec), p.Value)
		if info, err := os.Stat(full); err == nil && !info.IsDir() && !e.request.Results.Force {
			e.call.Report.Note("lanjobs: note: %s exists, and a result that differs will not replace it.", task.ShowFile(p.Value))
		}
	}
	if spec.Into != "" {
		e.call.Report.Note("lanjobs: the results go to %s", task.ShowFile(spec.Into))
	}
}

// noteSetScheduleLimits prints how a schedule made with --set schedule.… behaves differently from a cron job.
func noteSetScheduleLimits(c *command.Call, spec *task.Spec) {
	if spec.Schedule == nil {
		return
	}
	st := &spec.Stages[len(spec.Stages)-1]
	var facts []string
	if len(st.Items) > 0 {
		facts = append(facts, "the list is fixed now")
	}
	if spec.HasResults() {
		facts = append(facts, "no results arrive here")
	}
	if len(st.Require) == 0 && !st.Broadcast {
		facts = append(facts, "any machine may run it, with that machine's files")
	}
	if len(facts) > 0 {
		c.Report.Note("lanjobs: note: with --set schedule.…, %s. To repeat the command on this machine, as cron does, write --schedule WHEN instead.", strings.Join(facts, ", and "))
	}
}

// printFailedSetups prints the output of the setup scripts that made a job fail. It does so only if hidesAttempts holds, as with -k or -o
// csv. Otherwise the user has already seen that output.
func (e *Executor) printFailedSetups(ctx context.Context, spec *task.Spec, job *apitype.JobView) {
	if !e.hidesAttempts() || !spec.HasSetup() || job.State != task.JobFailed {
		return
	}
	l, err := e.call.API.Read(ctx, apitype.ExplainShards.At(job.ID))
	if err != nil {
		return // the report of the failure names the command that shows it
	}
	for _, line := range await.SetupOutputs(l.Items) {
		e.call.Report.Warn("%s", line)
	}
}

// noteJobKeepsRunning tells a user who has stopped following a job whether it still needs this machine, and how to fetch its results
// later.
func (e *Executor) noteJobKeepsRunning(id task.JobID, spec *task.Spec) {
	c := e.call
	switch {
	case spec.Home.Offer != "":
		c.Report.Note("lanjobs: the job reads its files from this machine, and waits while this machine sleeps or is off.")
	case len(spec.StoredFiles()) > 0 && !e.request.Files.Upload && !c.Reach.UsesLogin():
		c.Report.Note("lanjobs: the job's files may be only on this machine, so keep it awake.")
	}
	switch into := e.request.Results.Into; {
	case e.request.Results.Sync, recipe.IsLibrary(spec):
		c.Report.Note("lanjobs: to fetch the results and do the rest, run the same command again.")
	case spec.HasResults():
		flags := []string{"--wait"}
		if folder := cmp.Or(spec.Into, into); folder != "" {
			flags = append(flags, "--into", folder)
		}
		c.Report.Next(report.Typing(report.FetchLater, paste.Command("lanjobs get %s %s", id, flags)))
	}
}

// noteScriptIsReadLate points out that a detached command's queued tasks read its script only when they start. The user may be about to
// edit the script for the next experiment.
func (e *Executor) noteScriptIsReadLate(ctx context.Context, id task.JobID, spec *task.Spec) {
	if !e.request.IsCommand() || spec.Schedule != nil {
		return
	}
	scripts := (&guess.Job{Spec: spec}).ScriptsInWorkdir(0)
	if len(scripts) == 0 {
		return
	}
	job, err := e.call.API.Try(ctx, apitype.GetJob.At(id))
	if err != nil || job.Shards.Pending == 0 {
		return
	}
	e.call.Report.Note("lanjobs: note: a task reads %s only when it starts, so later edits count. With --files, a job keeps the version that you submit.",
		formatFileList(scripts))
}

// noteOutputPrefix prints once how to turn off the task-name prefix of output lines, which would corrupt redirected data.
func (e *Executor) noteOutputPrefix() {
	e.prefixNoteOnce.Do(func() {
		e.call.Report.Note("lanjobs: note: each line of the output begins with the name of its task. %s", report.Adding(report.OutputAlone, "-k"))
	})
}
