package jobs

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"time"

	"lanjobs/cli/command"
	"lanjobs/cli/terminal/screen"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/names"
	"lanjobs/task/text/paste"
)

func rmCommand() *command.Command {
	return &command.Command{
		Name: "rm", Operands: "[JOB…]", Max: -1, Short: "delete finished jobs with their output and files",
		Long: `All machines delete them; one that sleeps does so when it wakes. Files that another job has too stay, and so do your originals,
the audit log, the job's schedule and its values of shard_key. A name means the newest job of that name.
A script needs --yes to delete several jobs, or results that nobody has fetched.
  lanjobs rm score
  lanjobs rm --yes $(lanjobs ls -o name --state cancelled)
  lanjobs rm --older-than 30d
--older-than keeps jobs that are still of use, such as those with unfetched results, and says why. To see what a machine stores:
lanjobs node show NODE`,
		Flags: []command.Flag{{Name: "older-than", Value: time.Duration(0), Usage: "delete the jobs that ended at least `TIME` (12h, 30d) ago, instead of naming them"}},
		Takes: command.TakesNode | command.TakesOutput | command.TakesYes, Run: runRm,
	}
}

func runRm(ctx context.Context, c *command.Call) error {
	byAge := c.Flags.IsSet("older-than")
	switch {
	case byAge && len(c.Args) > 0:
		return c.Usage("--older-than and %q cannot be used together. Name jobs, or give an age.", c.Args[0])
	case byAge:
		return removeOld(ctx, c, c.Flags.Duration("older-than"))
	case len(c.Args) == 0:
		return c.Usage("JOB is missing, or --older-than TIME. Usage: %s", command.UsageLine(c.Command, c.Path))
	}
	return wholeJobs("deleted", removeNamed)(ctx, c)
}

// removeNamed looks up all jobs first, so that a typing error or an unfinished job deletes nothing.
func removeNamed(ctx context.Context, c *command.Call) error {
	var jobs []*apitype.JobView
	for _, ref := range c.Args {
		j, err := findJobToDelete(ctx, c, ref)
		if err != nil {
			return err
		}
		if !j.State.Final() {
			return task.NotFinished(j.ID, j.Name, j.State)
		}
		if !slices.ContainsFunc(jobs, func(o *apitype.JobView) bool { return o.ID == j.ID }) {
			jobs = append(jobs, j)
		}
	}
	if err := confirmRm(ctx, c, jobs); err != nil {
		return err
	}
	for _, j := range jobs {
		if err := deleteJob(ctx, c, j); err != nil {
			return err
		}
	}
	if c.Screen.ForPrograms() {
		return c.Screen.Show(screen.Answer{Value: screen.OneOrList(Jobs.List, jobs)})
	}
	return nil
}

// findJobToDelete refuses, as the node would, a name that means a colleague's job or a run of a colleague's schedule.
func findJobToDelete(ctx context.Context, c *command.Call, ref string) (*apitype.JobView, error) {
	j, err := jobsToChange.Get(ctx, c, ref)
	if err != nil || j.Schedule == "" || names.Normal(ref) != j.Name {
		return j, err
	}
	switch s, err := schedules.Get(ctx, c, j.Schedule); {
	case errors.Is(err, task.ErrNotFound): // the runs outlive their schedule
	case err != nil:
		return nil, err
	case s.ColleaguesSchedule:
		return nil, apitype.ColleaguesJob(j.Name, j.ID, s.By, "")
	}
	return j, nil
}

// confirmRm asks before several jobs or unfetched results are deleted. At a terminal it also asks if a name may mean another job.
func confirmRm(ctx context.Context, c *command.Call, jobs []*apitype.JobView) error {
	j, warning := jobs[0], ""
	if i := slices.IndexFunc(jobs, hasUnfetched); i >= 0 {
		warning = fmt.Sprintf("Nobody has fetched the results of %s %s. ", jobs[i].Name, jobs[i].ID)
	}
	if len(jobs) > 1 {
		return c.Confirm(ctx, fmt.Sprintf("%sDelete %d jobs with their output and files?", warning, len(jobs)))
	}
	if c.MayAsk() && names.Normal(c.Args[0]) == j.Name && othersCalled(ctx, c, j) {
		warning += fmt.Sprintf("Several jobs are called %s, and this is the newest. ", j.Name)
	}
	if warning == "" {
		return nil
	}
	question := fmt.Sprintf("%sDelete %s %s (%s) with its output and files?", warning, j.Name, j.ID, j.State)
	if hasUnfetched(j) {
		return c.Confirm(ctx, question)
	}
	return c.ConfirmIfAsked(ctx, question)
}

func hasUnfetched(j *apitype.JobView) bool {
	return j.HasResults && !j.Fetched && j.Shards.Succeeded > 0
}

// othersCalled reports whether other jobs have the name of a job.
func othersCalled(ctx context.Context, c *command.Call, j *apitype.JobView) bool {
	list, err := c.API.Read(ctx, apitype.ListJobs.Where(url.Values{"name": {j.Name}, "limit": {"2"}}))
	return err == nil && slices.ContainsFunc(list.Items, func(o apitype.JobView) bool { return o.ID != j.ID && o.Name == j.Name })
}

func deleteJob(ctx context.Context, c *command.Call, j *apitype.JobView) error {
	if _, err := c.API.Write(ctx, apitype.DeleteJob.At(j.ID)); err != nil {
		return err
	}
	if c.Screen.ForPrograms() {
		return nil
	}
	text := fmt.Sprintf("%s %s is deleted with its output and files", j.Name, j.ID)
	if hasUnfetched(j) {
		text += ", including results that nobody had fetched"
	}
	if err := Jobs.Done(c, j, "%s", text); err != nil {
		return err
	}
	if slices.Contains(task.Map(c.Args, names.Normal), j.Name) && othersCalled(ctx, c, j) {
		c.Report.Note("lanjobs: older jobs are called %s too, and stay. To list them: %s", j.Name, paste.Command("lanjobs ls --name %s", j.Name))
	}
	return nil
}
