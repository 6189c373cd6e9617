package jobs

import (
	"context"
	"fmt"
	"slices"

	"lanjobs/cli/command"
	"lanjobs/cli/exit"
	"lanjobs/cli/follow"
	"lanjobs/cli/reach"
	"lanjobs/cli/screen"
	"lanjobs/task"
)

// unended returns the ids of the unfinished jobs, or all ids if every job has finished.
func unended(ids []task.JobID, jobs []task.JobView) []task.JobID {
	out := slices.DeleteFunc(slices.Clone(ids), func(id task.JobID) bool {
		return slices.ContainsFunc(jobs, func(j task.JobView) bool { return j.ID == id && j.State.Final() })
	})
	if len(out) == 0 {
		return ids
	}
	return out
}

// waitForEnd waits until the jobs finish. Their results determine the command's exit code.
func waitForEnd(ctx context.Context, c *command.Call, cl *reach.Client, ids []task.JobID, from reach.Cursor) error {
	jobs, err := follow.Follow(ctx, c.Clock, cl, ids, from, follow.Progress(c.Screen)...)
	if err != nil {
		return leftFollowing(ctx, c, unended(ids, jobs), err)
	}
	return outcome(c, jobs, true)
}

// leftFollowing returns the error of a command that stops waiting while its jobs continue.
func leftFollowing(ctx context.Context, c *command.Call, ids []task.JobID, err error) error {
	id := string(ids[0])
	next := fmt.Sprintf("follow: lanjobs logs %s -f · its state: lanjobs show %s · stop it: lanjobs cancel %s", id, id, id)
	subject := "job " + id + " goes on"
	if len(ids) > 1 {
		subject = fmt.Sprintf("%d jobs go on", len(ids))
	}
	switch context.Cause(ctx) {
	case exit.ErrInterrupted:
		return &exit.Error{Code: exit.Interrupted, Detail: subject + ".", Hint: next, Cause: exit.ErrInterrupted}
	case exit.ErrTimedOut:
		return &exit.Error{Code: exit.TimedOut, Detail: fmt.Sprintf("%s passed (--timeout); %s.", c.Opt.Timeout, subject), Hint: next, Cause: exit.ErrTimedOut}
	}
	return err
}

// outcome reports jobs that have failed and returns the exit code. here: a node is running, so that commands can ask about the jobs later.
func outcome(c *command.Call, jobs []task.JobView, here bool) error {
	bad := false
	for _, j := range jobs {
		if j.State == task.JobSucceeded || j.State == task.JobPartial {
			continue
		}
		bad = true
		reportFailure(c, &j, "", here)
	}
	if bad {
		return exit.Silently(exit.Bad)
	}
	return nil
}

// reportFailure says how a job has failed and what to do. how describes the end of its only shard, "" if it has several.
func reportFailure(c *command.Call, j *task.JobView, how string, here bool) {
	text := fmt.Sprintf("lanjobs: %s %s %s", j.Name, j.ID, j.State)
	if j.Shards.Failed > 0 && j.Shards.Total > 1 {
		how = fmt.Sprintf("%d of %s dead", j.Shards.Failed, task.Count(j.Shards.Total, "shard"))
	}
	if how != "" {
		text += ": " + how
	}
	if j.Reason != "" {
		text += " (" + screen.OneLine(j.Reason) + ")"
	}
	c.Screen.Say("%s.", text)
	switch {
	case !here || j.State != task.JobFailed:
	case j.Shards.Failed > 0:
		c.Screen.Say("%swhy: lanjobs show %s --dead · again, from its checkpoints: lanjobs retry %s --dead", exit.Indent, j.ID, j.ID)
	default:
		c.Screen.Say("%swhy: lanjobs show %s --attempts · again, from its checkpoints: lanjobs retry %s", exit.Indent, j.ID, j.ID)
	}
}
