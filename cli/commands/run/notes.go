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

// noteUnused says that a flag does nothing, if it was given.
func (e *Executor) noteUnused(given bool, flag, why string) {
	if given {
		e.call.SayNoEffect(flag, why)
	}
}

// noteIdleFlags says which flags do nothing for this job.
func (e *Executor) noteIdleFlags(spec *task.Spec) {
	r := e.request
	hasInto := r.Results.Into != ""
	hasKeepTime := r.Results.KeepReplaced != ""
	switch {
	case !spec.HasResults():
		const why = "on a job without results"
		e.noteUnused(r.Results.Force && !r.Results.Sync, "force", why) // with --sync, it runs the rows in doubt again
		e.noteUnused(hasInto, "into", why)
		e.noteUnused(hasKeepTime && !r.Results.Sync, "keep-replaced", why)
	case r.Detach:
		const why = "with --detach, which fetches no results; give it to lanjobs get"
		e.noteUnused(hasInto && !r.Results.SkipExisting, "into", why)
		e.noteUnused(r.Results.Force, "force", why)
		e.noteUnused(hasKeepTime, "keep-replaced", why)
	}
	e.noteUnused(r.Place.Local && e.call.Reach.Cluster != "", "cluster", "with --local: the job runs on this machine alone")
}

// noteResults says before the work where the results go, and which of them would not replace a file.
func (e *Executor) noteResults(spec *task.Spec) {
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

// noteFixedSchedule says how a schedule from --set schedule.… differs from a line in a crontab.
func noteFixedSchedule(c *command.Call, spec *task.Spec) {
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

// sayFailedSetups prints the output of the setup scripts for which a job has failed. It is for run -k and -o csv, which have only the
// output of attempts that count.
func (e *Executor) sayFailedSetups(ctx context.Context, spec *task.Spec, job *apitype.JobView) {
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

// sayWhatStays says what a job that keeps running still needs from this machine.
func (e *Executor) sayWhatStays(id task.JobID, spec *task.Spec) {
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

// noteLaterEdits is for a detached command that must wait. Its author may go on to edit the script for the next experiment.
func (e *Executor) noteLaterEdits(ctx context.Context, id task.JobID, spec *task.Spec) {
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
		showFew(scripts))
}

// notePrefix says once how to get the output without the names of the shards, which spoil a file of data.
func (e *Executor) notePrefix() {
	e.prefixNote.Do(func() {
		e.call.Report.Note("lanjobs: note: each line of the output begins with the name of its task. %s", report.Adding(report.OutputAlone, "-k"))
	})
}
