package attach

import (
	"context"
	"errors"
	"fmt"
	"syscall"
	"time"

	"lanjobs/cli/client"
	"lanjobs/cli/command"
	"lanjobs/cli/jobwork/follow"
	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/report"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/async"
	"lanjobs/task/text/paste"
)

const (
	submitWait = 10 * time.Second // how long an interrupted command still waits for the answer to its submit
	outputWait = 2 * time.Second  // how long it prints the last output of a job that it has stopped
)

// ErrNotAccepted is the cause of an error with which Follow gives up a job that no machine has accepted.
var ErrNotAccepted = errors.New("no machine has accepted the job")

// Job is a job that does not outlive its command.
type Job struct {
	Call     *command.Call
	Spec     *task.Spec
	Logs     *follow.Logs // what Follow prints the output with
	Embedded bool         // the node runs in this process, and takes its tasks with it

	// Submit submits Spec. Follow shows the job until it ends, and returns its last state. Their contexts outlast an interruption.
	Submit func(context.Context) (*apitype.SubmitReply, error)
	Follow func(context.Context, task.JobID) ([]apitype.JobView, error)
}

// Run submits the job and follows it. If the job ends by itself, Run returns its last state, and the error of Follow. If ctx ends or Follow
// fails before that, it stops the job, and returns only an error.
func (j *Job) Run(ctx context.Context) (*apitype.JobView, error) {
	reply, err := j.submit(ctx)
	if err != nil {
		return nil, err
	}
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	watchWrites(j.Logs, fail)
	var jobs []apitype.JobView
	var followErr error
	followed := make(chan struct{})
	// A task may print while it stops, so the output is read until then.
	stopFollowing := client.Background(context.WithoutCancel(ctx), func(ctx context.Context) {
		defer close(followed)
		jobs, followErr = j.Follow(ctx, reply.ID)
	})
	defer stopFollowing()
	async.Wait(ctx, followed)
	cause := context.Cause(ctx)
	if cause == nil {
		hasEnded := len(jobs) > 0 && jobs[0].State.Final()
		if hasEnded && !follow.CannotWrite(followErr) {
			return &jobs[0], followErr
		}
		cause = followErr
	}
	ctx = context.WithoutCancel(ctx)
	if reply.Existed {
		return nil, j.endedBy(cause, &leftover{reply.ID, "is not cancelled, because an earlier command has submitted it"})
	}
	if errors.Is(cause, ErrNotAccepted) {
		return nil, j.endedBy(cause, j.withdraw(ctx, reply.ID))
	}
	left := j.stop(ctx, reply.ID, reasonFor(cause))
	if left == nil {
		async.WaitFor(ctx, j.Call.Clock, outputWait, followed)
	}
	return nil, j.endedBy(cause, left)
}

// submit does not give up when ctx ends, because the cluster may have stored the job already, and only the answer has its id.
func (j *Job) submit(ctx context.Context) (*apitype.SubmitReply, error) {
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	lasting, giveUp := context.WithCancel(context.WithoutCancel(ctx))
	defer giveUp()
	defer client.Background(lasting, func(watching context.Context) {
		if async.Wait(watching, ctx.Done()) && async.Sleep(watching, j.Call.Clock, submitWait) {
			giveUp()
		}
	})()
	reply, err := j.Submit(lasting)
	isInDoubt := lasting.Err() != nil || exit.Code(err) == exit.Unreachable
	if err == nil || !isInDoubt || j.Embedded {
		return reply, err
	}
	look := report.Typing(report.ShowState, paste.Command("lanjobs ls"))
	j.Call.Report.Warn("lanjobs: the cluster has not answered the submit, so the job %s may still run. %s", j.Spec.Name, look)
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	return nil, err
}

// reasonFor returns the reason that the cancelled job shows.
func reasonFor(cause error) string {
	switch {
	case errors.Is(cause, exit.ErrTimedOut):
		return "--timeout of its command has passed"
	case errors.Is(cause, exit.ErrInterrupted):
		return "its command was interrupted"
	case follow.CannotWrite(cause):
		return "its output could not be written"
	}
	return "its command has failed"
}

// endedBy returns the error of a command that cause has ended early, and says what is left of its job. left may be nil.
func (j *Job) endedBy(cause error, left *leftover) error {
	if left != nil {
		stop := report.Typing(report.Stop, paste.Command("lanjobs cancel %s", left.job))
		j.Call.Report.Warn("lanjobs: job %s %s. %s", left.job, left.why, stop)
	}
	switch {
	case errors.Is(cause, exit.ErrTimedOut):
		return &exit.Error{Code: exit.TimedOut, Detail: fmt.Sprintf("%s passed (--timeout).", j.Call.Opt.Timeout)}
	case follow.IsClosedPipe(cause):
		return killedBy(syscall.SIGPIPE)
	}
	return cause
}
