package await

import (
	"context"
	"fmt"
	"slices"

	"lanjobs/cli/client"
	"lanjobs/cli/command"
	"lanjobs/cli/jobwork/follow"
	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/report"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/paste"
)

// Unfinished returns the ids of the unfinished jobs, or all ids if every job has finished.
func Unfinished(ids []task.JobID, jobs []apitype.JobView) []task.JobID {
	out := slices.DeleteFunc(slices.Clone(ids), func(id task.JobID) bool {
		return slices.ContainsFunc(jobs, func(j apitype.JobView) bool { return j.ID == id && j.State.Final() })
	})
	if len(out) == 0 {
		return ids
	}
	return out
}

// Jobs waits until the jobs finish. Their results determine the command's exit code.
func Jobs(ctx context.Context, c *command.Call, ids []task.JobID, from client.Cursor) error {
	_, err := showUntilEnd(ctx, c, ids, from, Progress(ctx, c))
	return err
}

// Submitted waits until new jobs finish, and says how to get their results.
func Submitted(ctx context.Context, c *command.Call, ids []task.JobID, specs []*task.Spec) error {
	_, err := WithoutFetching(ctx, c, ids, client.Cursor{}, specs...)
	return err
}

// WithoutFetching waits until the jobs finish, and says how to get their results. It returns the jobs if all have ended, and an error that
// determines the exit code. submitted is as for Progress.
func WithoutFetching(ctx context.Context, c *command.Call, ids []task.JobID, from client.Cursor, submitted ...*task.Spec) ([]apitype.JobView, error) {
	jobs, err := showUntilEnd(ctx, c, ids, from, Progress(ctx, c, submitted...))
	for i := range jobs {
		offerResults(ctx, c, &jobs[i])
	}
	return jobs, err
}

// offerResults names the command that fetches the final results of a job, if it has succeeded and made any.
func offerResults(ctx context.Context, c *command.Call, j *apitype.JobView) {
	if !j.HasResults || !Succeeded(j) || c.Screen.Quiet {
		return
	}
	results, err := c.API.Try(ctx, apitype.ListResults.At(j.ID))
	if err != nil || len(results.Items) > 0 {
		c.Report.Next(report.Typing(report.FetchLater, paste.Command("lanjobs get %s", j.ID)))
	}
}

// showUntilEnd shows the jobs on a display until they finish, and then prints their warnings. It returns the jobs if all have ended, and an
// error that determines the exit code.
func showUntilEnd(ctx context.Context, c *command.Call, ids []task.JobID, from client.Cursor, d follow.Display) ([]apitype.JobView, error) {
	jobs, err := follow.Jobs(ctx, c.API, ids, from, d)
	if err != nil {
		return nil, Stopped(ctx, c, Unfinished(ids, jobs), err)
	}
	for i := range jobs {
		SayWritten(c, &jobs[i])
		SayWarnings(c, &jobs[i])
	}
	return jobs, Outcome(ctx, c, jobs, true)
}

// Stopped returns the error of a command that stops waiting while its jobs continue.
func Stopped(ctx context.Context, c *command.Call, ids []task.JobID, err error) error {
	id := string(ids[0])
	next := stepsForRunning(ctx, c, id)
	if ctx.Err() != nil {
		c.Report.SkipHints()
		sayFailuresSoFar(ctx, c, ids)
	}
	subject := "job " + id + " keeps running"
	if len(ids) > 1 {
		subject = fmt.Sprintf("%d jobs keep running", len(ids))
	}
	return EndedEarly(ctx, c, err, subject, next)
}

// stepsForRunning says what to do about a job that the command leaves running. Whoever presses Ctrl-C most likely wants to stop the job.
func stepsForRunning(ctx context.Context, c *command.Call, id string) string {
	watch := report.Typing(report.Follow, paste.Command("lanjobs logs %s -f", id))
	state := report.Typing(report.ShowState, paste.Command("lanjobs show %s", id))
	stop := report.Typing(report.Stop, paste.Command("lanjobs cancel %s", id))
	switch {
	case !c.Report.Calm():
		return fmt.Sprintf("%s · %s · %s", watch, state, stop)
	case !c.Report.LimitsHints():
		return fmt.Sprintf("%s · %s", watch, stop)
	case context.Cause(ctx) == exit.ErrInterrupted:
		return stop.String()
	}
	return c.Report.Hint(watch).String()
}

// EndedEarly replaces an error that Ctrl-C or --timeout caused. fate tells the user what happens to the job.
func EndedEarly(ctx context.Context, c *command.Call, err error, fate, hint string) error {
	switch cause := context.Cause(ctx); {
	case err != nil && cause == exit.ErrInterrupted:
		return &exit.Error{Code: exit.Interrupted, Detail: fate + ".", Hint: hint}
	case err != nil && cause == exit.ErrTimedOut:
		return &exit.Error{Code: exit.TimedOut, Detail: fmt.Sprintf("%s passed (--timeout); %s.", c.Opt.Timeout, fate), Hint: hint}
	}
	return err
}
