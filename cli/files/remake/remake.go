// Package remake suggests the retry that makes the lost output or the lost written files of tasks again.
package remake

import (
	"context"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"time"

	"lanjobs/cli/client"
	"lanjobs/cli/terminal/report"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/paste"
)

// maxShards keeps a suggested retry short enough for any shell. The next command that misses something names the other shards.
const maxShards = 500

// askTimeout limits each request, because the command is about to print an error.
const askTimeout = 2 * time.Second

// Retry runs some finished shards of one stage again.
type Retry struct {
	Job      task.JobID
	Stage    string
	Lost     []int
	Selected []task.Range // the shards that the user has asked for; none for all
}

// Hint suggests the retry. It also covers the stage's failed and cancelled shards and says so, because the user would otherwise need
// a second round. It has no --yes: retry first says which later stages it would repeat, and warns of a second pass in place.
func (r Retry) Hint(ctx context.Context, api *client.Client) string {
	lost := slices.Compact(slices.Sorted(slices.Values(r.Lost)))
	lost = lost[:min(len(lost), maxShards)]
	failed := r.failedShards(ctx, api)
	failed = failed[:min(len(failed), maxShards-len(lost))]
	all := slices.Compact(slices.Sorted(slices.Values(slices.Concat(lost, failed))))
	ref := fmt.Sprintf("%s/%s/%s", r.Job, r.Stage, task.FormatRanges(all))
	step := report.Typing(report.RemakeOutput, paste.Command("lanjobs retry %s --all", ref)).String()
	if len(failed) == 0 {
		return step
	}
	return fmt.Sprintf("%s\nThat also retries tasks that have not succeeded: %s/%s.", step, r.Stage, task.FormatRanges(failed))
}

// failedShards returns selected shards that have failed or were cancelled. It returns none if the stage has passed over them, or if the
// node does not answer in time.
func (r Retry) failedShards(ctx context.Context, api *client.Client) (shards []int) {
	job, err := api.Try(ctx, apitype.GetJob.At(r.Job), client.Limit(askTimeout))
	if err != nil || !slices.ContainsFunc(job.Stages, r.isUnsuccessfulStage) {
		return nil
	}
	states := task.ShardFailed.String() + "," + task.ShardCancelled.String()
	query := url.Values{"stage": {r.Stage}, "state": {states}, "limit": {strconv.Itoa(maxShards)}}
	list, err := api.Try(ctx, apitype.ListShards.At(r.Job).Where(query), client.Limit(askTimeout))
	if err != nil {
		return nil
	}
	for _, v := range list.Items {
		if r.selects(v.Shard) {
			shards = append(shards, v.Shard)
		}
	}
	return shards
}

func (r Retry) isUnsuccessfulStage(st apitype.StageView) bool {
	hasEndedBadly := st.State == task.StageFailed.String() || st.State == task.StageCancelled.String()
	return st.Name == r.Stage && hasEndedBadly
}

func (r Retry) selects(shard int) bool {
	hasShard := func(in task.Range) bool { return in.First <= shard && shard <= in.Last }
	return len(r.Selected) == 0 || slices.ContainsFunc(r.Selected, hasShard)
}
