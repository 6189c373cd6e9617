package jobs

import (
	"context"

	"lanjobs/cli/command"
	"lanjobs/cli/follow"
	"lanjobs/cli/screen"
	"lanjobs/cli/travel"
	"lanjobs/task"
	"lanjobs/task/apitype"
)

// runJob submits a job and shows its output until it ends. embedded is true if the node runs in this process; then Ctrl-C stops the job.
func runJob(ctx context.Context, c *command.Call, spec *task.Spec, embedded bool) error {
	if err := checkLevel(ctx, c, spec); err != nil {
		return err
	}
	if !embedded { // without a node, results that cannot be written are saved beside the data folder
		if err := travel.CheckWritable(spec, resultsDir(c, spec)); err != nil {
			return err
		}
	}
	if err := travel.Send(ctx, c, spec); err != nil {
		return err
	}
	travel.AddDates(ctx, c, spec)
	logs := outputOf(c, spec)
	var reply *apitype.SubmitReply
	var err error
	if !embedded {
		reply = twinToFollow(ctx, c, spec)
	}
	switch {
	case reply != nil:
	case logs.Data:
		reply, err = submitForReader(ctx, c, *spec)
	default:
		reply, err = submitForResults(ctx, c, *spec)
	}
	if err != nil {
		return err
	}
	c.Input.DropSaved()
	sayDeleted(c, reply)
	note := submittedNote(reply)
	if embedded {
		note = screen.Optional("lanjobs: %s.", reply.Note)
	}
	if note != "" {
		c.Screen.Say("%s", note)
	}
	jobs, err := followOutput(ctx, c, logs, reply.ID, spec, embedded)
	if err != nil {
		return leaveJob(ctx, c, reply, jobs, err, embedded)
	}
	if !embedded {
		markSeen(ctx, c, &jobs[0])
	}
	sayFailedSetups(ctx, c, spec, &jobs[0])
	if lost := logs.Lost(ctx); lost != nil {
		_ = outcome(c, jobs, !embedded) // it has the same exit code
		return lost
	}
	if j := &jobs[0]; j.Work().Total > 1 && succeeded(j) {
		if j.Speedup != nil { // before the summary, which scripts read as the last line
			c.Screen.Say("%s", j.Speedup.Text())
		}
		c.Screen.Say("%s", follow.Summary(j))
	}
	return outcome(c, jobs, !embedded)
}
