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

// This file stops the jobs of an embedded node. Nobody sees that node's alerts, so the command itself warns of cleanup stages that did not
// finish.

// embeddedGrace is how long a cancelled job may take to end. It is longer than any sensible stop_grace; a second Ctrl-C ends the wait.
const embeddedGrace = 5 * time.Minute

// stopJob cancels a job of an embedded node, and waits for its end even if ctx is done: up to embeddedGrace, or until a second Ctrl-C.
// After the terminal has hung up, a cleanup stage is not interrupted and has no time limit.
func stopJob(ctx context.Context, c *command.Call, id task.JobID) {
	reason := "its output could not be written"
	if ctx.Err() != nil {
		reason = "Ctrl-C"
		c.Report.Note("Stopping … (press Ctrl-C again to kill the tasks)")
	}
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer cancel()
	defer context.AfterFunc(c.Host.Abort, cancel)()
	j := apitype.JobView{ID: id} // if the request fails, assume that the job has no cleanup stage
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
			warnOfUnfinishedCleanups(c, &j)
			return
		}
	}
	awaitStopped(ctx, c, j)
}

// cancelLeftovers cancels the unfinished jobs that a killed lanjobs run has left in the data folder. It waits for their cleanup stages,
// which could otherwise undo the new job's setup. With waitForAll it waits for every such job: an attached build step may write the same
// files.
func cancelLeftovers(ctx context.Context, c *command.Call, waitForAll bool) error {
	all, err := client.Gather(ctx, c.API, apitype.ListJobs)
	if err != nil {
		return err
	}
	for _, j := range slices.DeleteFunc(all.Items, func(j apitype.JobView) bool { return j.State.Final() }) {
		c.Report.Note("lanjobs: cancelling %s %s, which was left by an earlier run.", j.Name, j.ID)
		if err := c.API.CancelUnasked(ctx, j.ID, "left by an earlier lanjobs run"); err != nil {
			return err
		}
		if waitForAll || hasCleanup(&j) {
			awaitStopped(ctx, c, j)
		}
	}
	return nil
}

// awaitStopped waits until a stopped job has ended or ctx is done. It then saves the job's written files, and reports failed or unfinished
// cleanup stages. j is the job's last known state.
func awaitStopped(ctx context.Context, c *command.Call, j apitype.JobView) {
	now, _ := follow.Jobs(ctx, c.API, []task.JobID{j.ID}, client.Cursor{}, follow.Silent(c.Screen))
	if len(now) > 0 && now[0].ID != "" {
		j = now[0]
	}
	rescueWritten(ctx, c, &j, noteWritten)
	await.SayWarnings(c, &j)
	reportCleanupErrors(ctx, c, &j)
	warnOfUnfinishedCleanups(c, &j)
}

// reportCleanupErrors prints the errors of a stopped job's cleanup stages, whose output is no longer being followed.
func reportCleanupErrors(ctx context.Context, c *command.Call, j *apitype.JobView) {
	dead, err := c.API.Try(ctx, apitype.ListDead.Set("job", string(j.ID)))
	if err != nil {
		return // warnOfUnfinishedCleanups still names them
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

// warnOfUnfinishedCleanups warns of each cleanup stage of a started job that has failed or not finished.
func warnOfUnfinishedCleanups(c *command.Call, j *apitype.JobView) {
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
