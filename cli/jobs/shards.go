package jobs

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/reach"
	"lanjobs/cli/screen"
	"lanjobs/task"
	"lanjobs/task/duration"
)

type outputView struct {
	Stage string `json:"stage"`
	Shard int    `json:"shard"`
	Item  string `json:"item,omitempty"`
	Name  string `json:"name"`
	Value string `json:"value"`
}

// outputAnswer lists what the tasks of a job have registered with "lanjobs task output".
func outputAnswer(ctx context.Context, cl *reach.Client, job *task.JobView, ref task.Ref) (screen.Answer, error) {
	a := screen.Answer{Table: screen.Table{Head: []string{"SHARD", "NAME", "VALUE"}}}
	var views []outputView
	err := eachShard(ctx, cl, job.ID, shardQuery(ref), func(v task.ShardView) error {
		for _, kv := range v.Outputs {
			views = append(views, outputView{v.Stage, v.Shard, v.Item, kv.Name, kv.Value})
			a.Names = append(a.Names, kv.Value)
			a.Table.Rows = append(a.Table.Rows, screen.Cells(fmt.Sprintf("%s/%d", v.Stage, v.Shard), kv.Name, screen.OneLine(kv.Value)))
		}
		return nil
	})
	if err == nil && len(views) == 0 {
		err = noneOf(ctx, cl, job.ID, ref)
	}
	if err != nil {
		return screen.Answer{}, err
	}
	if len(views) == 0 {
		a.Foot = []string{"No outputs. A task registers one with: lanjobs task output NAME VALUE"}
	}
	a.Value = screen.List("OutputList", 0, views)
	return a, nil
}

func shardQuery(ref task.Ref) url.Values {
	q := url.Values{}
	if ref.Stage != "" {
		q.Set("stage", ref.Stage)
	}
	if len(ref.Shards) > 0 {
		q.Set("shards", formatRanges(ref.Shards))
	}
	return q
}

func formatRanges(ranges []task.Range) string {
	var words []string
	for _, r := range ranges {
		if r.First == r.Last {
			words = append(words, strconv.Itoa(r.First))
		} else {
			words = append(words, strconv.Itoa(r.First)+"-"+strconv.Itoa(r.Last))
		}
	}
	return strings.Join(words, ",")
}

// eachShard calls do for all shards of a job. It reads them in pages, since a job may have a million.
func eachShard(ctx context.Context, cl *reach.Client, job task.JobID, q url.Values, do func(task.ShardView) error) error {
	_, err := reach.Pages(ctx, cl, theJobs.PathOf(string(job), "shards"), q, do)
	return err
}

// noneOf returns the error for a reference to shards that do not exist. It returns nil if they exist.
func noneOf(ctx context.Context, cl *reach.Client, job task.JobID, ref task.Ref) error {
	if len(ref.Shards) == 0 {
		return nil
	}
	var v task.ShardView
	return cl.Get(ctx, theJobs.PathOf(string(job), "shards", url.PathEscape(ref.Stage), strconv.Itoa(ref.Shards[0].First)), nil, &v)
}

// shardGroup is a set of shards that look the same.
type shardGroup struct {
	stage  string
	shards []int
	row    []screen.Cell
}

var shardHead = []string{"STAGE", "SHARDS", "STATE", "NODE", "ATTEMPT", "LEASE LEFT", "CHECKPOINT", "PROGRESS"}

// shardAnswer lists the shards of a job. People get one row for all shards that look the same, programs one entry per shard.
func shardAnswer(ctx context.Context, c *command.Call, cl *reach.Client, job *task.JobView, ref task.Ref) (screen.Answer, error) {
	var groups []*shardGroup
	byKey := map[string]*shardGroup{}
	var items []task.ShardView
	keep := c.Screen.ForPrograms() || c.Screen.Format == "name"
	wide := c.Screen.Wide()
	q := shardQuery(ref)
	q.Set("why", "1")
	err := eachShard(ctx, cl, job.ID, q, func(v task.ShardView) error {
		if keep {
			items = append(items, v)
			return nil
		}
		row := shardRow(v)
		if wide {
			row = append(row, screen.Cell{Text: pieceText(v)})
		}
		key := v.Stage + "\x00" + rowText(row)
		g := byKey[key]
		if g == nil {
			g = &shardGroup{stage: v.Stage, row: row}
			byKey[key] = g
			groups = append(groups, g)
		}
		g.shards = append(g.shards, v.Shard)
		return nil
	})
	if err == nil && len(groups)+len(items) == 0 {
		err = noneOf(ctx, cl, job.ID, ref)
	}
	if err != nil {
		return screen.Answer{}, err
	}
	a := screen.Answer{Value: screen.List("ShardList", 0, items), Table: screen.Table{Head: shardHead}}
	if wide {
		a.Table.Head = append(slices.Clone(shardHead), "PIECE")
	}
	for _, v := range items {
		a.Names = append(a.Names, fmt.Sprintf("%s/%s/%d", job.ID, v.Stage, v.Shard))
	}
	for _, g := range groups {
		slices.Sort(g.shards)
		a.Table.Rows = append(a.Table.Rows, append(screen.Cells(g.stage, task.FormatRanges(g.shards)), g.row...))
	}
	return a, nil
}

func rowText(row []screen.Cell) string {
	words := make([]string, len(row))
	for i, c := range row {
		words[i] = c.Text
	}
	return strings.Join(words, "\x00")
}

// shardRow returns what distinguishes a shard from others. For a finished one that is only its state.
func shardRow(v task.ShardView) []screen.Cell {
	s := screen.State(v.State)
	switch v.State {
	case "succeeded", "cancelled", "waiting", "skipped":
		if v.Skipped != "" {
			return append([]screen.Cell{s}, screen.Cells("", "", "", "", "not run again: its key had succeeded in "+string(v.Skipped))...)
		}
		return append([]screen.Cell{s}, screen.Cells("", "", "", "", v.Why)...)
	case "pending":
		return append([]screen.Cell{s}, screen.Cells("-", "-", "-", checkpointText(v), v.Why)...)
	case "backoff":
		words := "retry"
		if v.RetrySeconds != nil {
			words = "retry in " + duration.Short(*v.RetrySeconds)
		}
		if v.Last != "" {
			words += ": " + v.Last
		}
		return append([]screen.Cell{s}, screen.Cells("-", attemptsText(v), "-", checkpointText(v), words)...)
	case "failed":
		return append([]screen.Cell{s}, screen.Cells(cmp.Or(v.NodeName, "-"), attemptsText(v), "", checkpointText(v), v.Last)...)
	}
	left := "-"
	if v.LeaseSeconds != nil {
		left = duration.Long(*v.LeaseSeconds)
	}
	return append([]screen.Cell{s}, screen.Cells(cmp.Or(v.NodeName, "-"), strconv.Itoa(v.Attempt), left, checkpointText(v), v.Progress)...)
}

// pieceText returns what a shard works on: its item, its range (without the end) or its machine.
func pieceText(v task.ShardView) string {
	switch {
	case v.Range != nil:
		return fmt.Sprintf("%d-%d", v.Range.Start, v.Range.End)
	case v.Item != "":
		return v.Item
	case v.Pinned != "":
		return "only on " + cmp.Or(v.NodeName, string(v.Pinned))
	}
	return ""
}

func attemptsText(v task.ShardView) string { return fmt.Sprintf("%d of %d", v.Failures, v.Attempts) }

func checkpointText(v task.ShardView) string {
	switch {
	case v.CheckpointSeq == 0:
		return "-"
	case v.CheckpointAge != nil:
		return fmt.Sprintf("%d (%s ago)", v.CheckpointSeq, duration.Short(*v.CheckpointAge))
	}
	return fmt.Sprint(v.CheckpointSeq)
}

func deadAnswer(ctx context.Context, cl *reach.Client, q url.Values) (screen.Answer, error) {
	var l task.List[task.DeadGroup]
	if err := cl.Get(ctx, "/v1/dead", q, &l); err != nil {
		return screen.Answer{}, err
	}
	a := screen.Answer{Value: l, Table: screen.Table{Head: []string{"JOB", "ID", "STAGE", "DEAD", "SHARDS", "ERROR", "ON", "AGAIN"}}}
	for _, g := range l.Items {
		a.Table.Rows = append(a.Table.Rows, screen.Cells(g.Name, g.Job, g.Stage, screen.Cell{Text: strconv.Itoa(g.Count), Style: screen.Red}, g.Shards, g.Error, g.Node, g.Retry))
		a.Names = append(a.Names, strings.TrimPrefix(g.Retry, "lanjobs retry "))
	}
	if len(l.Items) == 0 {
		a.Foot = []string{"No dead shards."}
	}
	return a, nil
}

// deadOfJob lists the dead shards of one job, with the end of the output of one shard per group.
func deadOfJob(ctx context.Context, cl *reach.Client, job *task.JobView) (screen.Answer, error) {
	a, err := deadAnswer(ctx, cl, url.Values{"job": {string(job.ID)}})
	if err != nil {
		return a, err
	}
	l := a.Value.(task.List[task.DeadGroup])
	for i, g := range l.Items {
		if len(g.Items) > 0 {
			text := fmt.Sprintf("items of %s/%s: %q", g.Stage, g.Shards, g.Items)
			if g.Count > len(g.Items) {
				text += fmt.Sprintf(" and %d more: lanjobs show %s --shards -o wide", g.Count-len(g.Items), job.ID)
			}
			a.Foot = append(a.Foot, "", text)
		}
		if g.Tail != "" && i < tailsShown {
			a.Foot = append(a.Foot, tailLines(fmt.Sprintf("%s/%d (%s)", g.Stage, g.Example, g.Error), g.Tail)...)
		}
	}
	if len(l.Items) > 0 {
		a.Foot = append(a.Foot, "", "all of them again, from their checkpoints: lanjobs retry "+string(job.ID)+" --dead")
	}
	return a, nil
}
