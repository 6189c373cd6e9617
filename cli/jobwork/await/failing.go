package await

import (
	"context"
	"sync"

	"lanjobs/cli/command"
	"lanjobs/cli/jobwork/follow"
	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/report"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/paste"
)

// failureWatch says that nearly all items of a job fail, and offers to stop the job. The job goes on until somebody answers, and the
// command does not wait for an answer. --yes leaves out the offer, and stops nothing.
type failureWatch struct {
	call     *command.Call
	embedded bool // the node runs in this process, where no other command reaches it
	asked    bool // only one question can read the terminal
	asking   sync.WaitGroup
}

// WatchFailures adds a failureWatch to a display, and prints the warnings that a person can still act on.
func WatchFailures(ctx context.Context, c *command.Call, d follow.Display, embedded bool) follow.Display {
	ctx, stop := context.WithCancel(ctx)
	w := &failureWatch{call: c, embedded: embedded}
	warn := func(j *apitype.JobView) { w.warn(ctx, j) }
	closed := func() {
		stop()
		w.asking.Wait()
	}
	d = follow.WithEarlyWarnings(d, func(text string) { sayWarning(c, text) })
	return follow.WithFailureHint(d, warn, closed)
}

// Progress returns the display of a command that waits for jobs of the cluster. submitted has the specs of those that it has submitted.
func Progress(ctx context.Context, c *command.Call, submitted ...*task.Spec) follow.Display {
	lacks := &LackWatch{Call: c, Specs: submitted}
	sayBeforeSummary := func(j *apitype.JobView) {
		lacks.Finish()
		SayTolerated(ctx, c, j, true)
	}
	progress := follow.BeforeSummary(follow.Progress(c.Report), sayBeforeSummary)
	return lacks.Watch(ctx, WatchFailures(ctx, c, WithFirstError(c, progress), false))
}

func (w *failureWatch) warn(ctx context.Context, j *apitype.JobView) {
	r, id := w.call.Report, j.ID
	r.Note("lanjobs: %s %s: %s. The job goes on.", j.Name, id, j.FailureHint)
	if w.embedded {
		r.Note("%sTo stop it, press Ctrl-C.", exit.Indent)
		return
	}
	stop := report.Typing(report.Stop, paste.Command("lanjobs cancel %s", id))
	r.Detail("%s%s · %s", exit.Indent, listFailures(id), stop)
	var accepted func(context.Context) bool
	if !w.asked {
		accepted = w.call.Offer(exit.Indent + "To stop it now, type y and press Enter.")
	}
	if accepted == nil {
		if r.Calm() {
			r.Note("%s%s", exit.Indent, stop)
		}
		return
	}
	w.asked = true
	w.asking.Go(func() {
		if accepted(ctx) {
			w.cancel(ctx, id)
		}
	})
}

func (w *failureWatch) cancel(ctx context.Context, id task.JobID) {
	_, err := w.call.API.Write(ctx, apitype.CancelJob.At(id).Set("reason", "nearly all items failed"))
	if err != nil && ctx.Err() == nil {
		w.call.Report.Note("%s", exit.Explain(err))
	}
}
