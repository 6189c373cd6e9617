package jobs

import (
	"context"
	"fmt"
	"strings"

	"lanjobs/cli/client"
	"lanjobs/cli/command"
	"lanjobs/cli/jobwork/follow"
	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/paste"
)

// maxExecChoices is how many running tasks an error lists.
const maxExecChoices = 20

// findExecTarget returns the only running task that a reference selects. It names the task if the reference does not.
func findExecTarget(ctx context.Context, c *command.Call, text string) (*apitype.ShardView, error) {
	job, ref, err := resolveOperand(ctx, c, jobsToChange, text, false)
	if err != nil {
		return nil, err
	}
	running, err := runningTasks(ctx, c, job.ID, ref)
	switch {
	case err != nil:
		return nil, err
	case len(running) == 0:
		return nil, explainNoTarget(ctx, c, job, ref)
	case len(running) > 1:
		return nil, askForOneTask(c, job, running)
	}
	target := &running[0]
	if ref.Attempt != 0 && ref.Attempt != target.Attempt {
		detail := fmt.Sprintf("%s does not run; the task is at attempt %d.", text, target.Attempt)
		hint := "Its attempts: " + paste.Command("lanjobs show %s --attempts", taskRef(job, target))
		return nil, &exit.Error{Code: exit.Bad, Detail: detail, Hint: hint}
	}
	if !namesOneTask(ref) {
		c.Report.Note("lanjobs: in %s %s", job.Name, describeTask(job, target))
	}
	return target, nil
}

// runningTasks returns the selected tasks that a machine holds, but at most one more than an error lists.
func runningTasks(ctx context.Context, c *command.Call, job task.JobID, ref task.Ref) (running []apitype.ShardView, err error) {
	q := shardQuery(ref)
	q.Set("state", task.ShardAssigned.String()+","+task.ShardRunning.String())
	_, err = client.Pages(ctx, c.API, apitype.ListShards.At(job).Where(q), func(v apitype.ShardView) bool {
		running = append(running, v)
		return len(running) <= maxExecChoices
	})
	return running, err
}

func taskRef(job *apitype.JobView, v *apitype.ShardView) string {
	return string(job.ID) + "/" + v.Ref()
}

func describeTask(job *apitype.JobView, v *apitype.ShardView) string {
	return taskRef(job, v) + " on " + v.NodeName + screen.Optional(" (%s)", follow.ItemOf(v))
}

func askForOneTask(c *command.Call, job *apitype.JobView, running []apitype.ShardView) error {
	lines := []string{fmt.Sprintf("several tasks of %s are running:", job.Name)}
	for i := range min(len(running), maxExecChoices) {
		lines = append(lines, "  "+describeTask(job, &running[i]))
	}
	hint := "Name one: " + paste.Command("lanjobs exec %s -- %s", taskRef(job, &running[0]), c.After)
	if len(running) > maxExecChoices {
		hint += c.Report.Further("All of them: " + paste.Command("lanjobs ps"))
	}
	return &exit.Error{Code: exit.Bad, Detail: strings.Join(lines, "\n"), Hint: hint}
}

// explainNoTarget returns the error for a reference that selects no running task.
func explainNoTarget(ctx context.Context, c *command.Call, job *apitype.JobView, ref task.Ref) error {
	single := singleShard(job, ref)
	if single == nil {
		return nothingRuns(c, job)
	}
	v, err := c.API.Read(ctx, apitype.GetShard.At(job.ID, single.Stage, single.Shard))
	if err != nil {
		return err
	}
	name := taskRef(job, v)
	output := "Its output: " + paste.Command("lanjobs logs %s", name)
	switch v.State {
	case task.ShardSucceeded.String(), task.ShardFailed.String(), task.ShardCancelled.String():
		detail := fmt.Sprintf("task %s of %s has ended (%s).", name, job.Name, v.State)
		return &exit.Error{Code: exit.Bad, Detail: detail, Hint: output + filesHint(job, name, v.State == task.ShardSucceeded.String())}
	}
	hint := "Why: " + paste.Command("lanjobs show %s --why", name)
	if len(v.History) > 0 {
		hint += c.Report.Further(output)
	}
	return &exit.Error{Code: exit.Bad, Detail: fmt.Sprintf("task %s of %s is not running (%s).", name, job.Name, v.State), Hint: hint}
}

func nothingRuns(c *command.Call, job *apitype.JobView) error {
	output := "Its output: " + paste.Command("lanjobs logs %s", job.ID)
	if job.State.Final() {
		detail := fmt.Sprintf("%s %s has ended (%s).", job.Name, job.ID, job.State)
		return &exit.Error{Code: exit.Bad, Detail: detail, Hint: output + filesHint(job, string(job.ID), job.State == task.JobSucceeded)}
	}
	detail := fmt.Sprintf("no such task of %s %s is running.", job.Name, job.ID)
	return &exit.Error{Code: exit.Bad, Detail: detail, Hint: "Its tasks: " + paste.Command("lanjobs show %s --shards", job.ID) + c.Report.Further(output)}
}

// filesHint returns the further hint that names the command for the files of an ended job or task, or "" if the job keeps none.
func filesHint(job *apitype.JobView, name string, hasSucceeded bool) string {
	switch {
	case !job.HasResults:
		return ""
	case hasSucceeded:
		return " · Its files: " + paste.Command("lanjobs get %s", name)
	}
	return " · Its files: " + paste.Command("lanjobs get %s --failed", name)
}
