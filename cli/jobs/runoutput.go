package jobs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"syscall"

	"lanjobs/cli/command"
	"lanjobs/cli/exit"
	"lanjobs/cli/follow"
	"lanjobs/cli/travel"
	"lanjobs/task"
	"lanjobs/task/apitype"
)

// keepsOrder reports whether each shard's output is printed whole and in order. Only then do the bytes of a pipeline survive a lost machine.
func keepsOrder(c *command.Call) bool {
	inPipeline := c.Flags.Bool("pipe") || c.Flags.Bool("stdin") && !c.Screen.OutTTY
	return c.Flags.Bool("keep-order") || printsRecords(c) || inPipeline
}

func printsRecords(c *command.Call) bool { return c.Screen.Format == "json" }

// outputOf returns what prints the output of a job for lanjobs run.
func outputOf(c *command.Call, spec *task.Spec) *follow.Logs {
	if c.Screen.ErrTTY {
		c.Screen.StatusLine() // before the sinks take the streams of the screen
	}
	if keepsOrder(c) {
		logs := inOrder(c)
		logs.Data, logs.Records = true, printsRecords(c)
		return logs
	}
	several := len(spec.Stages) > 1 || spec.Stages[0].Shards > 1 || spec.Stages[0].Size > 0 || spec.Stages[0].Broadcast
	// The output of these jobs is a log of their attempts, so a repeated shard is not even worth a note.
	isLog := spec.HasResults() || several && !c.Dash
	return &follow.Logs{API: c.API, Screen: c.Screen, Sinks: follow.Sinks(c.Screen), Prefix: several, Fold: several && !spec.Stages[0].Broadcast,
		Data: !c.Screen.OutTTY || !c.Screen.ErrTTY, Once: !isLog}
}

// submitForReader submits a job whose output this command reads. A task can fill its log before the first request for it arrives, so the
// submit must say that a reader is coming.
func submitForReader(ctx context.Context, c *command.Call, spec task.Spec) (*apitype.SubmitReply, error) {
	if v, err := c.RecentStatus(ctx); err == nil && printsRecords(c) && v.Level < follow.RecordsLevel {
		return nil, follow.ErrNoRecords
	}
	spec.Reader = task.ReaderLive
	if keepsOrder(c) {
		spec.Reader = task.ReaderInOrder
	}
	if v, err := c.RecentStatus(ctx); err == nil && v.Level >= spec.Newest().Level {
		return submitSpec(ctx, c, &spec)
	}
	if spec.IdempotencyKey != "" {
		spec.Reader = "" // with the label, the same file would count as a different one
	}
	return submitSpec(ctx, c, spec.WithReaderAsLabel())
}

// submitForResults submits a job whose results this command waits for. Those that are made here then do not wait for a slow second copy.
func submitForResults(ctx context.Context, c *command.Call, spec task.Spec) (*apitype.SubmitReply, error) {
	if spec.HasResults() {
		v, err := c.RecentStatus(ctx)
		spec.Home.Waits = err == nil && v.Level >= task.WaitingHome.Level
	}
	return submitSpec(ctx, c, &spec)
}

// followOutput copies the output of a job to standard output and shows its progress on standard error. It writes result files into the
// current folder. embedded means that the node runs inside this process.
func followOutput(ctx context.Context, c *command.Call, logs *follow.Logs, id task.JobID, spec *task.Spec, embedded bool) ([]apitype.JobView, error) {
	refused := &refusals{call: c, stage: &spec.Stages[0], by: map[string]bool{}}
	progress := follow.Except(follow.Brief(c.Screen), func(e task.Event) bool { return refused.note(ctx, e) })
	progress = follow.WithMoveHint(progress, func(hint string) { c.Screen.Say("lanjobs: note: %s", hint) })
	if !spec.HasResults() {
		jobs, err := logs.Follow(ctx, id, progress)
		return jobs, cmp.Or(err, refused.err)
	}
	results := &travel.Results{Call: c, Job: id, Into: resultsDir(c, spec), Force: c.Flags.Bool("force"), Own: true}
	if embedded {
		results.Rescue = filepath.Join(c.Reach.DataDir()+"-results", string(id))
	}
	stop := results.Follow(ctx)
	jobs, err := logs.Follow(ctx, id, progress)
	if stop(); err != nil {
		return jobs, err
	}
	if err = results.Finish(ctx); err == nil && len(results.Done) == 0 && jobs[0].State == task.JobSucceeded {
		c.Screen.Say("lanjobs: no file was fetched. %s", whyNoFile(spec))
	}
	return jobs, cmp.Or(err, refused.err)
}

// brokenPipe is the exit code that a shell reports for a program that SIGPIPE has ended.
const brokenPipe = 128 + 13

// leaveJob returns the error of a run that err has ended early. It stops the job if its node runs in this process.
func leaveJob(ctx context.Context, c *command.Call, job *apitype.SubmitReply, last []apitype.JobView, err error, embedded bool) error {
	ended, unwritten := len(last) > 0 && last[0].State.Final(), follow.CannotWrite(err)
	if ctx.Err() == nil && !unwritten {
		return err
	}
	fate, hint := "job "+string(job.ID)+" keeps running", "stop it: lanjobs cancel "+string(job.ID)
	switch {
	case ended:
		fate, hint = job.Name+" has ended, but not all of its output or results were written", ""
	case embedded:
		stopJob(ctx, c, job.ID)
		fate, hint = job.Name+" was stopped", ""
	case !unwritten:
		return stoppedWaiting(ctx, c, []task.JobID{job.ID}, err)
	}
	switch {
	case !unwritten:
		return endedEarly(ctx, c, context.Cause(ctx), fate, hint)
	case !errors.Is(err, syscall.EPIPE):
		return &exit.Error{Code: exit.Bad, Detail: fmt.Sprintf("%v; %s.", err, fate), Hint: hint}
	case ended || embedded: // the reader has all that it wants, as with | head, and nothing is left running
		return exit.Silently(brokenPipe)
	}
	return &exit.Error{Code: brokenPipe, Detail: "the reader of the output has closed the pipe; " + fate + ".", Hint: hint}
}
