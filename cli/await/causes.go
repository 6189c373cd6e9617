package await

import (
	"context"
	"fmt"
	"time"

	"lanjobs/cli/command"
	"lanjobs/cli/follow"
	"lanjobs/cli/report"
	"lanjobs/cli/screen"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/wording"
)

// reportByCause is ReportFailure for the calm form and for --quiet.
func reportByCause(ctx context.Context, c *command.Call, j *apitype.JobView, nodeStays bool) {
	groups := failedGroups(ctx, c, j)
	work := j.Work()
	hasItems := j.Items != nil || len(groups) > 0 && len(groups[0].Items) > 0
	var where, how string
	var step report.Step
	fullStop := "."
	switch {
	case len(groups) == 0 && nodeStays && j.State == task.JobFailed:
		step = report.Step{Kind: report.AskWhy, Command: paste.Command("lanjobs show %s --why", j.ID)}
	case len(groups) == 0:
	case work.Total == 1 && !hasItems:
		only := failuresOf(j, groups, nodeStays)[0]
		where = screen.Optional(" on %s", groups[0].Node) // before the cause, which may end in advice
		how = only.Cause
		if only.EndsInAdvice() && only.LastOutput == "" {
			fullStop = "" // it would be pasted too
		}
		hasShownOutput := only.LastOutput != "" && c.Report.ShowsOutput()
		if only.LastOutput != "" && !hasShownOutput {
			c.Report.Note("%s | %s", j.Name, only.LastOutput)
		}
		if !hasShownOutput {
			step = c.Report.StepFor(only)
		}
	default:
		c.Report.Failures(failuresOf(j, groups, nodeStays))
		unit := "task"
		if hasItems && len(j.Stages) == 1 {
			unit = "item"
		}
		how = fmt.Sprintf("%d of %s", work.Failed, wording.Count(work.Total, unit))
		if j.State != task.JobFailed {
			how += " failed"
		}
	}
	text := fmt.Sprintf("lanjobs: %s %s %s", j.Name, j.ID, j.State) + where + screen.Optional(": %s", how) + screen.Optional(" (%s)", screen.OneLine(j.Reason))
	c.Report.Outcome(report.Outcome{Text: text, End: fullStop + screen.Optional(" %s", step.String())})
}

// SayTolerated tells what has failed in a job that has succeeded nevertheless. Call it before the closing line. A log has been told at
// each failure.
func SayTolerated(ctx context.Context, c *command.Call, j *apitype.JobView, nodeStays bool) {
	if Succeeded(j) && c.Report.Calm() && !c.Screen.Quiet {
		c.Report.Failures(failuresOf(j, failedGroups(ctx, c, j), nodeStays))
	}
}

// lastLook is how long a command that was told to stop may still ask the cluster.
const lastLook = time.Second

// sayFailuresSoFar tells what has failed in jobs that go on without this command. A log has been told at each failure.
func sayFailuresSoFar(ctx context.Context, c *command.Call, ids []task.JobID) {
	if !c.Report.GroupsFailures() {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), lastLook)
	defer cancel()
	for _, id := range ids {
		j, err := c.API.Try(ctx, apitype.GetJob.At(id))
		if err != nil {
			c.Report.Warn("lanjobs: it is not known whether tasks have failed so far, because the cluster has not answered.")
			return
		}
		groups := failedGroups(ctx, c, j)
		lacksCauses := len(groups) == 0 && j.Shards.Failed > 0
		if lacksCauses && ctx.Err() != nil {
			c.Report.Warn("lanjobs: %s of job %s failed so far, but the cluster has not said why.", wording.Count(j.Shards.Failed, "task"), id)
		}
		c.Report.Failures(failuresOf(j, groups, true))
	}
}

// failuresOf converts the failed shards of a job to facts for the reporter.
func failuresOf(j *apitype.JobView, groups []apitype.DeadGroup, nodeStays bool) []report.Failure {
	return task.Map(groups, func(group apitype.DeadGroup) report.Failure {
		f := report.Failure{Items: task.Map(group.Items, showItem), Count: group.Count, Cause: screen.OneLine(group.Error), LastOutput: follow.LastLine(group.Tail)}
		if len(f.Items) == 0 {
			f.Items = []string{fmt.Sprint("task ", group.Example)}
		}
		if len(j.Stages) > 1 {
			f.Stage = group.Stage
		}
		if nodeStays {
			f.First = report.Task{Job: j.ID, Stage: group.Stage, Shard: group.Example}
		}
		return f
	})
}
