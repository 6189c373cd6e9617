package jobs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/follow"
	"lanjobs/cli/reach"
	"lanjobs/cli/screen"
	"lanjobs/task"
	"lanjobs/task/duration"
)

func Commands() []*command.Command {
	return []*command.Command{runCommand(), submitCommand(), lsCommand(), showCommand(), logsCommand(), getCommand(), eventsCommand(), cancelCommand(), retryCommand(), pauseCommand(), resumeCommand(),
		priorityCommand(), scheduleGroup(), queueGroup()}
}

func lsCommand() *command.Command {
	return &command.Command{
		Name: "ls", Short: "list jobs, newest first",
		Long: `  lanjobs ls --state running,pending      lanjobs ls --queue video --since 24h      lanjobs ls --label team=media
  lanjobs ls --dead                       dead shards of all jobs, those that ended alike in one row, and how to run them again`,
		Takes: command.TakesNode | command.TakesOutput | command.TakesWatch | command.TakesSelector,
		Flags: []command.Flag{
			{Name: "state", Usage: "only `STATE`: pending, running, succeeded, partial, failed, cancelled, expired; several with commas"},
			{Name: "queue", Usage: "only of `QUEUE`"},
			{Name: "name", Usage: "only jobs called `NAME`"},
			{Name: "label", Value: []string(nil), Usage: "only jobs with `LABEL`: team=media (as -l)"},
			{Name: "dead", Value: false, Usage: "dead shards instead of jobs, grouped by their error"},
			{Name: "since", Usage: "only jobs submitted within the last `TIME` (90m, 7d), or from a moment on (2026-11-29T12:00:00Z)"},
			{Name: "until", Usage: "only jobs submitted before `TIME`, written as for --since"},
			{Name: "limit", Value: 0, Usage: "the newest `N`"},
		},
		Run: command.Asking(runLs),
	}
}

var States = []string{"pending", "running", "succeeded", "partial", "failed", "cancelled", "expired"}

func runLs(ctx context.Context, c *command.Call, cl *reach.Client) error {
	q, err := lsQuery(c)
	if err != nil {
		return err
	}
	limit := c.Flags.Int("limit")
	if limit < 0 || c.Flags.IsSet("limit") && limit == 0 {
		return c.Usage("--limit %d: write a number from 1 on.", limit)
	}
	if c.Flags.Bool("dead") {
		if limit > 0 {
			q.Set("limit", strconv.Itoa(limit))
		}
		return c.Screen.ShowOrWatch(ctx, func(ctx context.Context) (screen.Answer, error) { return deadAnswer(ctx, cl, q) })
	}
	return c.Screen.ShowOrWatch(ctx, func(ctx context.Context) (screen.Answer, error) {
		jobs, err := listJobs(ctx, c, cl, q, limit)
		if err != nil {
			return screen.Answer{}, err
		}
		a := screen.Answer{Value: jobs, Table: Table(c, jobs.Items)}
		for _, j := range jobs.Items {
			a.Names = append(a.Names, string(j.ID))
		}
		if len(jobs.Items) == 0 {
			a.Foot = []string{"No jobs. To submit one: lanjobs submit job.yaml"}
			if len(q) > 0 {
				a.Foot = []string{"No such jobs. All: lanjobs ls"}
			}
		}
		return a, nil
	})
}

func lsQuery(c *command.Call) (url.Values, error) {
	q := url.Values{}
	for _, name := range []string{"state", "queue", "name", "since", "until"} {
		if v := c.Flags.String(name); v != "" {
			q.Set(name, v)
		}
	}
	for _, word := range strings.Split(q.Get("state"), ",") {
		if _, err := command.OneOf("--state", cmp.Or(word, States[0]), States); err != nil {
			return nil, c.Usage("%v", err)
		}
	}
	if c.Flags.Bool("dead") && q.Has("state") {
		return nil, c.Usage("--dead lists shards and --state jobs: they exclude each other.")
	}
	for _, text := range c.Flags.StringSlice("label") {
		more, err := command.ParseSelector(text)
		if err != nil {
			return nil, c.Usage("--label: %v", err)
		}
		c.Opt.Selector = append(c.Opt.Selector, more...)
	}
	var conditions []string
	for _, r := range c.Opt.Selector {
		conditions = append(conditions, r.String())
	}
	if len(conditions) > 0 {
		q.Set("label", strings.Join(conditions, ","))
	}
	return q, nil
}

var errEnough = errors.New("enough")

func listJobs(ctx context.Context, c *command.Call, cl *reach.Client, q url.Values, limit int) (task.List[task.JobView], error) {
	var items []task.JobView
	index, err := reach.Pages(ctx, cl, "/v1/jobs", q, func(j task.JobView) error {
		if command.Labelled(c.Opt.Selector, j.Labels) {
			items = append(items, j)
		}
		if limit > 0 && len(items) == limit {
			return errEnough
		}
		return nil
	})
	if errors.Is(err, errEnough) {
		err = nil
	}
	return screen.List("JobList", index, items), err
}

// Table returns a table of jobs.
func Table(c *command.Call, jobs []task.JobView) screen.Table {
	t := screen.Table{Head: []string{"JOB", "ID", "STATE", "DONE", "RUN", "WAIT", "DEAD", "AGE", "NOTE"}}
	if c.Screen.Wide() {
		t.Head = slices.Insert(t.Head, len(t.Head)-1, "QUEUE", "PRIORITY", "BY", "LABELS")
	}
	for i := range jobs {
		j := &jobs[i]
		row := jobRow(j)
		if c.Screen.Wide() {
			row = slices.Insert(row, len(row)-1, screen.Cells(j.Queue, j.Priority, cmp.Or(j.By, "-"), cmp.Or(screen.LabelText(j.Labels), "-"))...)
		}
		t.Rows = append(t.Rows, row)
	}
	return t
}

func jobRow(j *task.JobView) []screen.Cell {
	n := j.Shards
	dead := screen.Cell{Text: strconv.Itoa(n.Failed)}
	if n.Failed > 0 {
		dead.Style = screen.Red
	}
	return screen.Cells(j.Name, j.ID, screen.State(string(j.State)), fmt.Sprintf("%d/%d", n.Succeeded, n.Total), n.Running+n.Assigned, n.Pending+n.Waiting, dead,
		duration.Short(j.AgeSeconds), jobNote(j))
}

// jobNote returns the note of the cluster, or what a person can do next.
func jobNote(j *task.JobView) string {
	switch {
	case j.Note != "":
		return j.Note
	case j.State == task.JobFailed && j.Shards.Failed > 0:
		return "lanjobs retry " + string(j.ID) + " --dead"
	case j.State == task.JobRunning:
		return cmp.Or(j.Transfer, follow.Left(j))
	case j.State == task.JobCancelled:
		return j.Reason
	}
	return ""
}
