package await

import (
	"context"
	"fmt"
	"slices"
	"time"

	"lanjobs/cli/command"
	"lanjobs/cli/jobwork/follow"
	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/report"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/spec/recipe"
	"lanjobs/task/text/duration"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/wording"
)

// reportByCause prints that a job has failed, with its failures grouped by cause. It is for the calm form and for --quiet.
func reportByCause(ctx context.Context, c *command.Call, j *apitype.JobView, nodeStays bool) {
	atFault := jobAtFault(ctx, c, j)
	groups := failedGroups(ctx, c, atFault)
	work := atFault.Work()
	hasItems := atFault.Items != nil || len(groups) > 0 && len(groups[0].Items) > 0
	var where, how string
	var step, repair report.Step
	if nodeStays {
		repair = c.Report.Hint(likelyRepair(c, j)) // before the failures, whose causes and last lines are on the screen
	}
	fullStop := "."
	switch {
	case len(groups) == 0 && nodeStays && j.State == task.JobFailed:
		step = c.Report.Hint(report.Typing(report.AskWhy, paste.Command("lanjobs show %s --why", j.ID)))
	case len(groups) == 0:
	case work.Total == 1 && !hasItems:
		only := failuresOf(atFault, groups, nodeStays)[0]
		where = screen.Optional(" on %s", Machines(groups...)) // before the cause, which may end in advice
		how = only.Cause
		if only.EndsInAdvice() && only.LastOutput == "" {
			fullStop = "" // it would be pasted too
		}
		hasShownOutput := only.LastOutput != "" && c.Report.ShowsOutput()
		if !hasShownOutput {
			quote(c.Report.Warn, j.Name, groups[0].Tail)
			step = c.Report.StepFor(only)
		}
	default:
		c.Report.Failures(failuresOf(atFault, groups, nodeStays))
		if atFault != j {
			where = screen.Optional(" on %s", Machines(groups...))
		}
		unit := "task"
		if hasItems && len(atFault.Stages) == 1 {
			unit = "item"
		}
		how = fmt.Sprintf("%d of %s", work.Failed, wording.Count(work.Total, unit))
		if j.State != task.JobFailed {
			how += " failed"
		}
	}
	text := fmt.Sprintf("lanjobs: %s %s %s", j.Name, j.ID, j.State) + where + screen.Optional(": %s", how) + screen.Optional(" (%s)", screen.OneLine(j.Reason))
	c.Report.Outcome(report.Outcome{Text: text, End: fullStop + screen.Optional(" %s", step.String()), IsWarning: true})
	if repair.Command != "" {
		c.Report.Note("%s%s", exit.Indent, repair)
	}
}

// likelyRepair returns the step that most likely lets a failed job succeed, or the zero Step.
func likelyRepair(c *command.Call, j *apitype.JobView) report.Step {
	mayGiveTime := c.Report.LimitsHints() && j.State == task.JobFailed && !j.IsExec && j.Schedule == ""
	for _, st := range j.Stages {
		explainsAll := st.TimeoutSeconds > 0 && st.TimedOut > 0 && st.TimedOut == j.Shards.Failed
		if mayGiveTime && explainsAll {
			return MoreTime(j, string(j.ID), st)
		}
	}
	return Correction(j)
}

// MoreTime returns the step that doubles the timeout of a stage. target is the job, or some of its tasks. Without --dead, a
// task that has succeeded before the command is typed would lose its result files, and run again.
func MoreTime(job *apitype.JobView, target string, st apitype.StageView) report.Step {
	key := "timeout"
	if len(job.Stages) > 1 { // the plain key would change every stage
		key = "stages." + st.Name + ".timeout"
	}
	doubled := duration.Format(task.Millis(2 * st.TimeoutSeconds * float64(task.Second)))
	return report.Typing(report.NeedsLonger, paste.Command("lanjobs retry %s --dead --update --set %s", target, key+"="+doubled))
}

// machinesNamed is how many machines a sentence about failures names.
const machinesNamed = 3

// Machines names the machines on which some shards have failed. It returns "" if the node is too old to tell all of them.
func Machines(groups ...apitype.DeadGroup) string {
	var names []string
	for _, group := range groups {
		names = append(names, group.Nodes...)
	}
	slices.Sort(names)
	return wording.FirstFew(slices.Compact(names), machinesNamed, ", ")
}

// Correction returns the step that runs the failed tasks of a job file again, after it was corrected. A typed line is simply typed again,
// and nobody corrects a recipe.
func Correction(j *apitype.JobView) report.Step {
	_, hasNameOfRecipe := recipe.Text(j.Name)
	isRecipe := hasNameOfRecipe && len(j.Params) > 0 || j.Video != nil
	if !j.FromJobFile || isRecipe || j.State != task.JobFailed || j.Shards.Failed == 0 {
		return report.Step{}
	}
	return report.Typing(report.MayCorrect, paste.Command("lanjobs retry %s --update", j.ID))
}

// SayFailures tells what has failed in a job, for a command that ends with an error of its own.
func SayFailures(ctx context.Context, c *command.Call, j *apitype.JobView) {
	c.Report.SkipHints()
	switch {
	case j.Shards.Failed == 0 && j.Reason != "":
		c.Report.Warn("lanjobs: %s: %s", j.Name, exit.Sentence(screen.OneLine(j.Reason)))
	case c.Report.GroupsFailures():
		c.Report.Failures(failuresOf(j, failedGroups(ctx, c, j), true))
	case j.Error != nil:
		sayError(c, j)
	}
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
		f := report.Failure{Items: task.Map(group.Items, showItem), Count: group.Count, Cause: screen.OneLine(apitype.NameSignal(group.Error)), LastOutput: follow.LastLine(group.Tail)}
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
