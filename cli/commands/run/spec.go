package run

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/commands/run/typed"
	"lanjobs/cli/jobwork/loader"
	"lanjobs/cli/terminal/report"
	"lanjobs/task"
	"lanjobs/task/spec/origin"
	"lanjobs/task/spec/shell"
	"lanjobs/task/text/lazy"
	"lanjobs/task/text/paste"
)

// buildSpec returns the spec of the request's job. For a typed command with --dry-run, it also prints what the job would do.
func (e *Executor) buildSpec(ctx context.Context) (*task.Spec, error) {
	build := e.jobFileSpec
	if e.request.IsCommand() {
		build = e.commandSpec
	}
	spec, err := build(ctx)
	if err != nil {
		return nil, err
	}
	return spec, e.launcher.protect(ctx, spec)
}

// jobFileSpec is buildSpec for a job file or recipe.
func (e *Executor) jobFileSpec(ctx context.Context) (*task.Spec, error) {
	given, err := e.readOperands(ctx)
	if err != nil {
		return nil, err
	}
	return e.loadSingleJob(ctx, given)
}

// commandSpec is buildSpec for a typed command. It also sets e.unanswered, e.inputOrder and e.usesOtherFolders.
func (e *Executor) commandSpec(ctx context.Context) (*task.Spec, error) {
	c := e.call
	job, err := e.typedJob(ctx)
	if err != nil {
		return nil, err
	}
	e.unanswered = job.Unanswered()
	e.inputOrder = job.Listed
	e.usesOtherFolders = job.UsesOtherFolders()
	if e.scheduleRequest != nil { // people know the work by the name of its schedule
		job.Spec.Name = cmp.Or(e.scheduleRequest.Name, job.Spec.Name)
	}
	if c.Opt.DryRun {
		err = c.Screen.Write(c.Screen.Out().Text(job.Describe()))
	}
	return job.Spec, err
}

// typedJob calls typed.NewJob, which may block on a list or a probe. Ctrl-C abandons that call unless it has something to clean up.
func (e *Executor) typedJob(ctx context.Context) (*typed.Job, error) {
	load := func() (*typed.Job, error) {
		return typed.NewJob(ctx, e.call, e.request, e.loader.Options(ctx, e.request.Dir))
	}
	// These requests must clean up after Ctrl-C (the saved stdin, or the marker file in a build's folder), so they are not abandoned midway.
	if e.request.List.Repeat.HasBlocks() || e.request.ActsAsProgram() {
		return load()
	}
	return command.Interruptible(ctx, load)
}

// readOperands reads the request's job file and the values for its parameters. It rejects the flags that a job file cannot take.
func (e *Executor) readOperands(ctx context.Context) (*loader.Operands, error) {
	given, err := e.loader.ReadOperands(ctx, e.request.Operands, false)
	if err != nil {
		return nil, e.explainColonList(err)
	}
	return given, e.request.CheckJobFileFlags()
}

// loadSingleJob loads a job file that must contain exactly one job. If that job has a schedule, it drops the schedule with a note, or fails
// if --schedule was given too.
func (e *Executor) loadSingleJob(ctx context.Context, given *loader.Operands) (*task.Spec, error) {
	c := e.call
	specs, _, err := e.loader.LoadAll(ctx, given)
	if err != nil {
		return nil, e.suggestMissingDashes(&given.Files[0], err)
	}
	file := e.request.Operands[0]
	if len(specs) > 1 {
		return nil, c.Usage("%s has %d jobs, but lanjobs run accepts only one. %s", file, len(specs), e.submitHint(report.MeantSubmit, "--wait"))
	}
	if specs[0].Schedule != nil && e.scheduleRequest != nil {
		return nil, c.Usage("%s has a schedule of its own, so it takes no --schedule. %s", file, e.submitHint(report.SubmitSchedule))
	}
	if specs[0].Schedule != nil {
		if name := emptiedVariable(specs[0]); name != "" {
			return nil, c.Usage("%s reads $%s, which would be empty in this run. Submit it, and trigger its schedule. "+
				"If the value may be empty, write ${%[2]s:-} in a script.", file, name)
		}
		c.Report.Note("lanjobs: ignoring the schedule in %s; the job runs once, now.", file)
		for _, name := range []string{"LANJOBS_SCHEDULED_FOR", "LANJOBS_AFTER_JOB_ID"} {
			if strings.Contains(origin.Of(specs[0]).File(), name) {
				c.Report.Note("      $%s is not set in this run.", name)
			}
		}
		specs[0].Schedule = nil
	}
	return specs[0], nil
}

// submitHint returns a hint with the lanjobs submit command for the same job file, values and cluster.
func (e *Executor) submitHint(kind report.StepKind, flags ...string) report.Step {
	kept := e.call.RetypeOnly("set", "upload", "dry-run", "cluster", "data-dir")
	return report.Typing(kind, paste.Command("lanjobs submit %s", slices.Concat(e.request.Operands, kept, flags)))
}

// variableOfSchedule matches such a variable where it has no default.
var variableOfSchedule = lazy.Regexp(`\$\{?(LANJOBS_SCHEDULED_FOR|LANJOBS_AFTER_JOB_ID)([^\w:+?=-]|:\d|$)`)

// emptiedVariable returns a variable of a schedule that a job would take for empty without one, as in rm -r "reports/$LANJOBS_SCHEDULED_FOR".
// The strict shell stops at it instead.
func emptiedVariable(spec *task.Spec) string {
	for _, st := range spec.Stages {
		texts := slices.Concat(st.Command, []string{st.Workdir}, task.Map(st.Env, func(kv task.KV) string { return kv.Value }))
		if !shell.IsStrict(&st) {
			texts = append(texts, st.Run)
		}
		if match := variableOfSchedule().FindStringSubmatch(strings.Join(texts, "\n")); match != nil {
			return match[1]
		}
	}
	return ""
}
