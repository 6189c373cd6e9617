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
	"lanjobs/task/text/paste"
)

// spec returns the job that the request describes. With --dry-run, it prints what a command would do.
func (e *Executor) spec(ctx context.Context) (*task.Spec, error) {
	if e.request.IsCommand() {
		return e.commandSpec(ctx)
	}
	given, err := e.operands(ctx)
	if err != nil {
		return nil, err
	}
	return e.loadOne(ctx, given)
}

func (e *Executor) commandSpec(ctx context.Context) (*task.Spec, error) {
	c := e.call
	job, err := e.typedJob(ctx)
	if err != nil {
		return nil, err
	}
	e.unanswered = job.Unanswered()
	e.listed = job.Listed
	if e.request.StandsIn() { // only its program decides its exit code
		job.Spec.Stages[0].Strict = false
	}
	if e.scheduling != nil { // people know the work by the name of its schedule
		job.Spec.Name = cmp.Or(e.scheduling.Name, job.Spec.Name)
	}
	if c.Opt.DryRun {
		err = c.Screen.Write(c.Screen.Out().Text(job.Describe()))
	}
	return job.Spec, err
}

func (e *Executor) typedJob(ctx context.Context) (*typed.Job, error) {
	load := func() (*typed.Job, error) {
		return typed.NewJob(ctx, e.call, e.request, e.loader.Options(ctx, e.request.Dir))
	}
	// These lines watch ctx themselves, so that they remove the saved input, and leave no marker in the folder of a build.
	if e.request.List.Repeat.HasBlocks() || e.request.StandsIn() {
		return load()
	}
	return command.Interruptible(ctx, load)
}

// operands reads the job file of the request, and the values for its parameters.
func (e *Executor) operands(ctx context.Context) (*loader.Operands, error) {
	given, err := e.loader.ReadOperands(ctx, e.request.Operands, false)
	if err != nil {
		return nil, e.suggestList(err)
	}
	return given, e.request.CheckJobFileFlags()
}

// loadOne loads a job file that must have one job.
func (e *Executor) loadOne(ctx context.Context, given *loader.Operands) (*task.Spec, error) {
	c := e.call
	specs, _, err := e.loader.LoadAll(ctx, given)
	if err != nil {
		return nil, e.suggestCommand(&given.Files[0], err)
	}
	file := e.request.Operands[0]
	if len(specs) > 1 {
		return nil, c.Usage("%s has %d jobs, but lanjobs run accepts only one. %s", file, len(specs), e.asSubmit(report.MeantSubmit, "--wait"))
	}
	if specs[0].Schedule != nil && e.scheduling != nil {
		return nil, c.Usage("%s has a schedule of its own, so it takes no --schedule. %s", file, e.asSubmit(report.SubmitSchedule))
	}
	if specs[0].Schedule != nil {
		c.Report.Note("lanjobs: ignoring the schedule in %s; the job runs once, now.", file)
		for _, name := range []string{"LANJOBS_SCHEDULED_FOR", "LANJOBS_AFTER_JOB_ID"} {
			if strings.Contains(origin.Of(specs[0]).File(), name) {
				c.Report.Note("      $%s is empty in this run.", name)
			}
		}
		specs[0].Schedule = nil
	}
	return specs[0], nil
}

// asSubmit returns the step that submits the job file of the request, with the same values and to the same cluster.
func (e *Executor) asSubmit(kind report.StepKind, flags ...string) report.Step {
	kept := e.call.RetypeOnly("set", "upload", "dry-run", "cluster", "data-dir")
	return report.Typing(kind, paste.Command("lanjobs submit %s", slices.Concat(e.request.Operands, kept, flags)))
}
