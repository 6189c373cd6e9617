package jobs

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/follow"
	"lanjobs/cli/reach"
	"lanjobs/cli/screen"
	"lanjobs/task"
	"lanjobs/task/duration"
	"lanjobs/transport"
)

func showCommand() *command.Command {
	return &command.Command{
		Name: "show", Operands: "JOB[/STAGE/N]", Min: 1, Max: 1,
		Short: "show a job, or why it waits",
		Long: `  lanjobs show score --why        what keeps it from running, and what would change it
  lanjobs show score --dead       its dead shards by their error, and how to run them again
  lanjobs show score/main/3,10-19 --attempts
  lanjobs show score --file       its job file, to submit it again: lanjobs show score --file > score.yaml`,
		Takes: command.TakesNode | command.TakesOutput | command.TakesWatch,
		Flags: []command.Flag{
			{Name: "shards", Value: false, Usage: "its shards, similar ones in one row"},
			{Name: "attempts", Value: false, Usage: "each attempt, and how it ended"},
			{Name: "dead", Value: false, Usage: "its dead shards, grouped by their error"},
			{Name: "outputs", Value: false, Usage: "what its tasks registered with lanjobs task output"},
			{Name: "file", Value: false, Usage: "the job file that was submitted; with -o json the parsed job"},
			{Name: "why", Value: false, Usage: "why something does not run, machine by machine"},
		},
		Run: command.Asking(runShow),
	}
}

func runShow(ctx context.Context, c *command.Call, cl *reach.Client) error {
	ref, err := task.ParseRef(c.Args[0])
	if err != nil {
		return c.Usage("%v", err)
	}
	modes := 0
	for _, name := range []string{"shards", "attempts", "dead", "outputs", "file", "why"} {
		if c.Flags.Bool(name) {
			modes++
		}
	}
	if modes > 1 {
		return c.Usage("--shards, --attempts, --dead, --outputs, --file and --why are views: choose one.")
	}
	if c.Flags.Bool("file") {
		return showFile(ctx, c, cl, theJobs.PathOf(string(ref.Job)))
	}
	return c.Screen.ShowOrWatch(ctx, func(ctx context.Context) (screen.Answer, error) {
		job, err := theJobs.Get(ctx, cl, ref.Job)
		if err != nil {
			return screen.Answer{}, err
		}
		ref, err := stageOf(job, ref)
		if err != nil {
			return screen.Answer{}, err
		}
		switch {
		case c.Flags.Bool("attempts"):
			return attemptAnswer(ctx, cl, job, ref)
		case c.Flags.Bool("dead"):
			return deadOfJob(ctx, cl, job)
		case c.Flags.Bool("outputs"):
			return outputAnswer(ctx, cl, job, ref)
		case c.Flags.Bool("why"):
			return whyAnswer(ctx, cl, job, ref)
		case c.Flags.Bool("shards"), ref.Stage != "":
			return shardAnswer(ctx, c, cl, job, ref)
		}
		return jobAnswer(c, job, resultsText(ctx, cl, job)), nil
	})
}

func jobAnswer(c *command.Call, j *task.JobView, results string) screen.Answer {
	now := c.Clock.Wall()
	a := screen.Answer{Value: j, Names: []string{string(j.ID)}, Head: []string{fmt.Sprintf("%s %s   %s", j.Name, j.ID, j.State)}, Foot: nextSteps(j)}
	submitted := screen.Stamp(j.Submitted, now)
	if j.By != "" {
		submitted += " by " + j.By
	}
	a.Fact("submitted", submitted)
	if j.Started != nil {
		a.Fact("started", screen.Stamp(*j.Started, now))
	}
	if j.Ended != nil {
		a.Fact("ended", screen.Stamp(*j.Ended, now)+" after "+duration.Long(follow.RunSeconds(j)))
	}
	if j.Schedule != "" {
		of := "run of " + j.Schedule
		if j.ScheduledFor != nil {
			of += " for " + screen.Stamp(*j.ScheduledFor, now)
		}
		a.Fact("schedule", of)
	}
	queue := fmt.Sprintf("%s, priority %d", j.Queue, j.Priority)
	if j.Ahead != nil && j.Beside != nil {
		queue += placeText(*j.Ahead, *j.Beside)
	}
	a.Fact("queue", queue)
	a.Fact("run time", runTimeText(j))
	a.Fact("results", results)
	a.Fact("key", j.Key)
	a.Fact("labels", screen.LabelText(j.Labels))
	a.Fact("reason", j.Reason)
	a.Fact("note", jobNote(j))
	t := screen.Table{Head: []string{"STAGE", "STATE", "DONE", "RUN", "WAIT", "RETRY", "DEAD", "NEEDS"}}
	timed := len(j.Stages) > 1 && j.P99Seconds != nil
	if timed {
		t.Head = slices.Insert(t.Head, 7, "P50", "P99", "TIMEOUT", "SUGGESTED")
	}
	for _, st := range j.Stages {
		n := st.Shards
		row := screen.Cells(st.Name, screen.State(st.State), fmt.Sprintf("%d/%d", n.Succeeded, n.Total), n.Running+n.Assigned, n.Pending+n.Waiting-n.Backoff, n.Backoff, n.Failed,
			strings.Join(st.Needs, ","))
		if timed {
			row = slices.Insert(row, 7, screen.Cells(screen.OrDash(duration.Long, st.P50Seconds), screen.OrDash(duration.Long, st.P99Seconds), timeoutText(st.TimeoutSeconds), screen.OrDash(duration.Long, st.SuggestedTimeout))...)
		}
		t.Rows = append(t.Rows, row)
	}
	a.Head, a.Table = append(a.Head, ""), t
	return a
}

func placeText(ahead, beside int) string {
	text := ""
	if ahead > 0 {
		text += fmt.Sprintf("; %s of higher priority %s first", task.Count(ahead, "job"), screen.Plural(ahead, "goes", "go"))
	}
	if beside > 0 {
		text += fmt.Sprintf("; shares with %s", screen.Plural(beside, "another job", strconv.Itoa(beside)+" other jobs"))
	}
	if text == "" {
		text = "; no other job goes first"
	}
	return text
}

// runTimeText says how long shards took, and for a job of one stage which timeout would fit.
func runTimeText(j *task.JobView) string {
	if j.P50Seconds == nil || j.P99Seconds == nil {
		return ""
	}
	text := fmt.Sprintf("P50 %s, P99 %s", duration.Long(*j.P50Seconds), duration.Long(*j.P99Seconds))
	if len(j.Stages) == 1 && j.SuggestedTimeout != nil {
		text += fmt.Sprintf("; timeout %s, suggested %s (2 to 3 times P99)", timeoutText(j.Stages[0].TimeoutSeconds), duration.Long(*j.SuggestedTimeout))
	}
	return text
}

func timeoutText(seconds float64) string {
	if seconds == 0 {
		return "none"
	}
	return duration.Long(seconds)
}

func nextSteps(j *task.JobView) []string {
	switch {
	case j.State == task.JobFailed:
		return []string{"", fmt.Sprintf("how it failed: lanjobs show %s --dead · again: lanjobs retry %s --dead", j.ID, j.ID)}
	case !j.State.Final() && j.Shards.Running+j.Shards.Assigned == 0:
		return []string{"", fmt.Sprintf("why it waits: lanjobs show %s --why", j.ID)}
	case !j.State.Final():
		return []string{"", fmt.Sprintf("its shards: lanjobs show %s --shards · its output: lanjobs logs %s -f", j.ID, j.ID)}
	}
	return nil
}

func attemptAnswer(ctx context.Context, cl *reach.Client, job *task.JobView, ref task.Ref) (screen.Answer, error) {
	q := shardQuery(ref)
	q.Set("attempts", "1")
	t := screen.Table{Head: []string{"SHARD", "ATTEMPT", "NODE", "STATE", "TIME", "FENCE", "COUNTS", "HOW IT ENDED"}}
	var items []task.AttemptView
	err := eachShard(ctx, cl, job.ID, q, func(v task.ShardView) error {
		for _, a := range v.History {
			if ref.Attempt > 0 && a.Attempt != ref.Attempt {
				continue
			}
			items = append(items, a)
			counts := "no"
			if a.Counted {
				counts = "yes"
			}
			t.Rows = append(t.Rows, screen.Cells(fmt.Sprintf("%s/%d", a.Stage, a.Shard), a.Attempt, cmp.Or(a.NodeName, "-"), screen.State(a.State), duration.Long(a.Seconds), a.Token, counts,
				a.Reason))
		}
		return nil
	})
	if err == nil && len(items) == 0 {
		err = noneOf(ctx, cl, job.ID, ref)
	}
	if err != nil {
		return screen.Answer{}, err
	}
	a := screen.Answer{Value: screen.List("AttemptList", 0, items), Table: t}
	for _, item := range items {
		a.Names = append(a.Names, fmt.Sprintf("%s/%s/%d#%d", job.ID, item.Stage, item.Shard, item.Attempt))
	}
	if len(items) == 0 {
		a.Foot = []string{"No attempt yet. Why: lanjobs show " + string(job.ID) + " --why"}
	}
	if n := len(items); n > 0 && n <= tailsShown {
		a.Foot = tails(items)
	}
	return a, nil
}

// tailsShown is the largest number of attempts for which the end of the output is shown.
const tailsShown = 3

func tails(items []task.AttemptView) (out []string) {
	for _, a := range items {
		if a.Tail != "" {
			out = append(out, tailLines(fmt.Sprintf("%s/%d#%d", a.Stage, a.Shard, a.Attempt), a.Tail)...)
		}
	}
	return out
}

func tailLines(of, tail string) []string {
	out := []string{"", "end of the output of " + of + ":"}
	for line := range strings.SplitSeq(strings.TrimRight(tail, "\n"), "\n") {
		out = append(out, "  "+screen.OneLine(line))
	}
	return out
}

func whyAnswer(ctx context.Context, cl *reach.Client, job *task.JobView, ref task.Ref) (screen.Answer, error) {
	var l task.List[transport.WhyView]
	if err := cl.Get(ctx, theJobs.PathOf(string(job.ID), "why"), shardQuery(ref), &l); err != nil {
		return screen.Answer{}, err
	}
	a := screen.Answer{Value: l, Table: screen.Table{Head: []string{"SHARDS", "NODE", "WHY", "WHAT WOULD CHANGE IT"}}}
	for _, w := range l.Items {
		shards := w.Stage
		if w.Shards != "" {
			shards += "/" + w.Shards
		}
		a.Table.Rows = append(a.Table.Rows, screen.Cells(shards, cmp.Or(w.Node, "-"), w.Why, w.Fix))
		a.Names = append(a.Names, w.Why)
	}
	if len(l.Items) == 0 {
		a.Foot = []string{fmt.Sprintf("Nothing of %s is kept from running.", job.ID)}
	}
	return a, nil
}
