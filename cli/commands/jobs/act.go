package jobs

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"lanjobs/cli/client"
	"lanjobs/cli/command"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/wording"
)

func pauseCommand() *command.Command {
	return &command.Command{
		Name: "pause", Operands: "JOB…", Min: 1, Max: -1, Short: "pause jobs; running tasks continue",
		Long: `  lanjobs pause score      then: lanjobs resume score
All runs of a schedule: lanjobs schedule pause NAME. All jobs of a queue: lanjobs queue pause NAME.`,
		Takes: command.TakesNode | command.TakesOutput, Run: wholeJobs("paused", jobsToChange.Each("", Jobs.Act(apitype.PauseJob, func(j *apitype.JobView) string {
			return fmt.Sprintf("%s %s is paused (%d running). Undo: %s", j.Name, j.ID, j.Shards.Active(), paste.Command("lanjobs resume %s", j.ID))
		}))),
	}
}

func resumeCommand() *command.Command {
	return &command.Command{
		Name: "resume", Operands: "JOB…", Min: 1, Max: -1, Short: "resume paused jobs",
		Takes: command.TakesNode | command.TakesOutput,
		Run:   wholeJobs("resumed", runResume),
	}
}

func runResume(ctx context.Context, c *command.Call) error {
	resumed := func(j *apitype.JobView) string {
		return fmt.Sprintf("%s %s is resumed: %s to do", j.Name, j.ID, todoText(j))
	}
	return jobsToChange.Each("", Jobs.Act(apitype.ResumeJob, resumed))(ctx, c)
}

func priorityCommand() *command.Command {
	return &command.Command{
		Name: "priority", Operands: "JOB NUMBER", Min: 2, Max: 2, Short: "change the priority of a job: 0 to 100, higher first",
		Long: `The new priority applies to tasks that wait; running tasks continue. The default is 50.
  lanjobs priority score 90`,
		Takes: command.TakesNode | command.TakesOutput, Run: runPriority,
	}
}

// wholeJobs refuses references to single shards or attempts. done is the verb for the error message.
func wholeJobs(done string, run func(context.Context, *command.Call) error) func(context.Context, *command.Call) error {
	return func(ctx context.Context, c *command.Call) error {
		for _, ref := range c.Args {
			if strings.ContainsAny(ref, "/#") {
				return c.Usage("%q is part of a job, but only whole jobs can be %s.", ref, done)
			}
		}
		return run(ctx, c)
	}
}

// todoText counts the shards or items that have not ended.
func todoText(j *apitype.JobView) string {
	w := j.Work()
	return countWork(j, w.Total-w.Succeeded-w.Failed-w.Cancelled)
}

// countWork returns a text such as "3 tasks", or "3 items" if the job's shards have several.
func countWork(j *apitype.JobView, n int) string {
	if j.Items != nil {
		return wording.Count(n, "item")
	}
	return wording.Count(n, "task")
}

func runPriority(ctx context.Context, c *command.Call) error {
	n, err := strconv.Atoi(c.Args[1])
	if err != nil || n < 0 || n > task.MaxPriority {
		return c.Usage("%q is not a number from 0 to %d.", c.Args[1], task.MaxPriority)
	}
	j, err := jobsToChange.Get(ctx, c, c.Args[0])
	if err != nil {
		return err
	}
	v, err := c.API.Write(ctx, apitype.SetJobPriority.At(j.ID).With(apitype.PriorityBody{Priority: &n}))
	if err != nil {
		return err
	}
	return Jobs.Done(c, v, "%s %s has priority %d (had %d)", v.Name, v.ID, v.Priority, j.Priority)
}

// eventsSoFar returns a cursor at the current end of the audit log, so that --wait shows only later events.
func eventsSoFar(ctx context.Context, c *command.Call) (client.Cursor, error) {
	if !c.Opt.Wait {
		return client.Cursor{}, nil
	}
	return client.Newest(ctx, c.API)
}
