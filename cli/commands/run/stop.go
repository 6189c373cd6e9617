package run

import (
	"context"
	"slices"
	"strings"
	"time"

	"lanjobs/cli/client"
	"lanjobs/cli/command"
	"lanjobs/cli/jobwork/await"
	"lanjobs/cli/jobwork/follow"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// This file stops the jobs of a node that runs in this process. Nobody gets the alerts of that node, so the command names a missing cleanup.

// embeddedGrace is how long a cancelled job may take to end. It is longer than any sensible stop_grace; a second Ctrl-C ends the wait.
const embeddedGrace = 5 * time.Minute

// stopJob cancels a job and waits for its end.
func stopJob(ctx context.Context, c *command.Call, id task.JobID) {
	reason := "its output could not be written"
	if ctx.Err() != nil {
		reason = "Ctrl-C"
		c.Report.Note("Stopping … (press Ctrl-C again to kill the tasks)")
	}
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	defer context.AfterFunc(c.Host.Abort, cancel)()
	j := apitype.JobView{ID: id} // without an answer, the job counts as one without a cleanup
	if known, err := c.API.Try(ctx, apitype.GetJob.At(id)); err == nil {
		j = *known
	}
	protectsCleanup := c.Host.HungUp != nil && c.Host.HungUp() && hasCleanup(&j)
	if !protectsCleanup {
		ctx, cancel = context.WithTimeout(ctx, embeddedGrace)
		defer cancel()
	}
	if !protectsCleanup || !await.IsCleaningUp(&j) { // a cancel stops a cleanup that runs
		if _, err := c.API.Write(ctx, apitype.CancelJob.At(id).Set("reason", reason)); err != nil {
			sayMissingCleanups(c, &j)
			return
		}
	}
	awaitCleanups(ctx, c, j)
}

// cancelLeftovers cancels the unfinished jobs that a killed `lanjobs run` process has left in the data folder. It waits for their cleanups,
// which would otherwise take back the preparation of the new job. An attached step waits for all of them, because it may write the same files.
func cancelLeftovers(ctx context.Context, c *command.Call, isStep bool) error {
	all, err := client.Gather(ctx, c.API, apitype.ListJobs)
	if err != nil {
		return err
	}
	for _, j := range slices.DeleteFunc(all.Items, func(j apitype.JobView) bool { return j.State.Final() }) {
		c.Report.Note("lanjobs: cancelling %s %s, which was left by an earlier run.", j.Name, j.ID)
		if err := c.API.CancelUnasked(ctx, j.ID, "left by an earlier lanjobs run"); err != nil {
			return err
		}
		if isStep || hasCleanup(&j) {
			awaitCleanups(ctx, c, j)
		}
	}
	return nil
}

// awaitCleanups waits until a job has ended or ctx does. j is its last known state.
func awaitCleanups(ctx context.Context, c *command.Call, j apitype.JobView) {
	now, _ := follow.Jobs(ctx, c.API, []task.JobID{j.ID}, client.Cursor{}, follow.Silent(c.Screen))
	if len(now) > 0 && now[0].ID != "" {
		j = now[0]
	}
	rescueWritten(ctx, c, &j)
	await.SayWarnings(c, &j)
	sayCleanupFailures(ctx, c, &j)
	sayMissingCleanups(c, &j)
}

// sayCleanupFailures says how the cleanups of a stopped job have failed. Nobody follows their output any more.
func sayCleanupFailures(ctx context.Context, c *command.Call, j *apitype.JobView) {
	dead, err := c.API.Try(ctx, apitype.ListDead.Set("job", string(j.ID)))
	if err != nil {
		return // sayMissingCleanups still names them
	}
	for _, group := range dead.Items {
		isItsCleanup := func(st apitype.StageView) bool { return st.Cleanup && st.Name == group.Stage }
		if slices.ContainsFunc(j.Stages, isItsCleanup) {
			c.Report.Note("lanjobs: %s: %s", group.Stage, screen.OneLine(strings.TrimRight(group.Error+": "+group.Tail, ": \r\n")))
		}
	}
}

func hasCleanup(j *apitype.JobView) bool {
	return slices.ContainsFunc(j.Stages, func(st apitype.StageView) bool { return st.Cleanup })
}

// sayMissingCleanups names the cleanups that a job which has begun still owes.
func sayMissingCleanups(c *command.Call, j *apitype.JobView) {
	settled := task.Map([]task.StageState{task.StageSucceeded, task.StagePartial, task.StageSkipped}, task.StageState.String)
	for _, st := range j.Stages {
		if j.Started == nil || !st.Cleanup || slices.Contains(settled, st.State) {
			continue
		}
		what := "has not run to its end"
		if st.State == task.StageFailed.String() {
			what = "has failed"
		}
		c.Report.Note("lanjobs: warning: the cleanup %s of %s %s. Do its work by hand.", st.Name, j.Name, what)
	}
}
