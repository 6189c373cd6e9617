package jobs

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/exit"
	"lanjobs/cli/follow"
	"lanjobs/cli/reach"
	"lanjobs/cli/screen"
	"lanjobs/cli/travel"
	"lanjobs/task"
)

var forceFlag = command.Flag{Name: "force", Value: false, Usage: "overwrite existing files that differ from the job's results"}

func getCommand() *command.Command {
	return &command.Command{
		Name: "get", Operands: "JOB[/STAGE/N]", Min: 1, Max: 1, Short: "copy the results of a job into a folder",
		Long: `Without a stage it copies the final results, which no later stage uses. Run it again to resume an interrupted copy.
  lanjobs get render --into ~/Movies --wait     each file as soon as it is finished
  lanjobs get render -n                         only list them, with the machines that have them
The cluster keeps results until they were fetched, or until the job's "retain" time ends (default 30 days).`,
		Takes: command.TakesNode | command.TakesOutput | command.TakesWait | command.TakesDryRun,
		Flags: []command.Flag{{Name: "into", Usage: "write into `DIR` (default: the current directory)"}, forceFlag},
		Run:   runGet,
	}
}

func runGet(ctx context.Context, c *command.Call) error {
	if strings.Contains(c.Args[0], "#") {
		return c.Usage("%q: results belong to a shard, not to an attempt.", c.Args[0])
	}
	j, ref, err := findJob(ctx, c, c.Args[0])
	if err != nil {
		return err
	}
	if !j.HasResults {
		return &exit.Error{Code: exit.NotFound, Detail: j.Name + " has no result files, because its job file names none.", Hint: `In the job file: results: ["out/*"]`}
	}
	if c.Opt.DryRun {
		return showResults(ctx, c, j, ref)
	}
	r := &travel.Results{Call: c, Job: j.ID, Query: shardQuery(ref), Into: c.Input.Path(cmp.Or(c.Flags.String("into"), ".")), Force: c.Flags.Bool("force")}
	if c.Opt.Wait && !j.State.Final() {
		from, err := reach.Newest(ctx, c.API)
		if err != nil {
			return err
		}
		stop := r.Follow(ctx)
		ended, err := follow.Jobs(ctx, c.API, []task.JobID{j.ID}, from, follow.Lines(c.Screen, false))
		if stop(); err != nil {
			return stoppedWaiting(ctx, c, []task.JobID{j.ID}, err)
		}
		j = &ended[0]
	}
	if err := r.Finish(ctx); err != nil {
		return err
	}
	return reportFetched(c, j, r)
}

// reportFetched prints a summary of the downloaded result files and says whether any are missing.
func reportFetched(c *command.Call, j *task.JobView, r *travel.Results) error {
	if len(r.Done) == 0 {
		return noResults(j)
	}
	names := task.Map(r.Done, func(v task.ResultView) string { return v.Name })
	if err := c.Screen.Done(screen.List("ResultList", 0, r.Done), names, "%s of %s in %s", countResults(r.Done), j.Name, r.Into); err != nil {
		return err
	}
	if !j.State.Final() {
		c.Screen.Say("lanjobs: %d of %s are done. For the rest: lanjobs get %s --wait", j.Shards.Succeeded, task.Count(j.Shards.Total, "shard"), j.ID)
		return nil
	}
	return outcome(c, []task.JobView{*j}, true)
}

func noResults(j *task.JobView) error {
	if j.State.Final() {
		return &exit.Error{Code: exit.NotFound, Detail: fmt.Sprintf("%s has ended (%s) and has no matching result files.", j.Name, j.State),
			Hint: fmt.Sprintf("To get the results of an earlier stage: lanjobs get %s/STAGE", j.ID)}
	}
	return &exit.Error{Code: exit.NotFound, Detail: fmt.Sprintf("%s has no results yet: %d of %s are done.", j.Name, j.Shards.Succeeded, task.Count(j.Shards.Total, "shard")),
		Hint: fmt.Sprintf("lanjobs get %s --wait", j.ID)}
}

// listResults returns the result files of a job, each with the machines that hold a copy.
func listResults(ctx context.Context, c *command.Call, j *task.JobView, ref task.Ref) (list task.List[task.ResultView], err error) {
	q := shardQuery(ref)
	q.Set("copies", "1")
	err = c.API.Get(ctx, Jobs.PathOf(string(j.ID), "results"), q, &list)
	return list, err
}

func showResults(ctx context.Context, c *command.Call, j *task.JobView, ref task.Ref) error {
	list, err := listResults(ctx, c, j, ref)
	if err != nil || len(list.Items) == 0 {
		return cmp.Or(err, noResults(j))
	}
	a := screen.Answer{Value: list, Table: screen.NewTable("FILE", "SIZE", "SHARD", "COPIES")}
	for _, v := range list.Items {
		a.Add(v.Name, task.ShowFile(v.Name), task.Bytes(v.Size), fmt.Sprintf("%s/%d", v.Stage, v.Shard),
			cmp.Or(strings.Join(v.Copies, ", "), "not on any reachable machine"))
	}
	return c.Screen.Show(a)
}

// resultsText sums up the results of a job for lanjobs show; "" if it has none.
func resultsText(ctx context.Context, c *command.Call, j *task.JobView) string {
	if !j.HasResults {
		return ""
	}
	list, err := listResults(ctx, c, j, task.Ref{})
	if err != nil || len(list.Items) == 0 {
		return ""
	}
	var withCopies [3]int
	for _, v := range list.Items {
		withCopies[min(len(v.Copies), 2)]++
	}
	text := countResults(list.Items)
	text += screen.Optional(", %d not on any reachable machine", withCopies[0])
	text += screen.Optional(", %d on one machine only", withCopies[1])
	return text + ": lanjobs get " + string(j.ID)
}

func countResults(results []task.ResultView) string {
	var size int64
	for _, v := range results {
		size += v.Size
	}
	return fmt.Sprintf("%s (%s)", task.Count(len(results), "file"), task.Bytes(size))
}
