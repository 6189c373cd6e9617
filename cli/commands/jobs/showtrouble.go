package jobs

import (
	"context"
	"fmt"
	"net/url"
	"slices"
	"time"

	"lanjobs/cli/client"
	"lanjobs/cli/command"
	"lanjobs/cli/jobwork/await"
	"lanjobs/cli/jobwork/follow"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/duration"
	"lanjobs/task/text/paste"
)

// This file chooses what lanjobs show JOB points out to a person: the failure, the slow task and the next step that matter most.

const (
	noticeableWait       = 5 * time.Second // a job that has started sooner needs no line for its start
	enoughForPercentiles = 3               // successful tasks

	// A task is slow if it has run for slowSeconds, and slowFactor times the P99 of at least slowPeers tasks of its stage.
	slowSeconds = 10
	slowFactor  = 5
	slowPeers   = 2
)

// withRealFailure returns a copy of a job whose Error is a task that has failed by itself, if the API names one that a person has
// cancelled. If there is none, or a request fails, it returns the job.
func withRealFailure(ctx context.Context, c *command.Call, j *apitype.JobView) *apitype.JobView {
	if j.Error == nil || j.Error.Job != j.ID || j.Shards.Failed < 2 {
		return j
	}
	named, err := c.API.Try(ctx, apitype.GetShard.At(j.ID, j.Error.Attempt.Stage, j.Error.Attempt.Shard))
	if err != nil || named.CancelledBy == "" {
		return j
	}
	groups, err := c.API.Try(ctx, apitype.ListDead.Where(url.Values{"job": {string(j.ID)}}))
	if err != nil {
		return j
	}
	for _, g := range groups.Items {
		v, err := c.API.Try(ctx, apitype.GetShard.At(j.ID, g.Stage, g.Example))
		if err != nil {
			return j
		}
		if v.CancelledBy != "" {
			continue
		}
		shown := *j
		shown.Error = &apitype.ErrorView{Job: j.ID, Item: v.Item, ShardState: v.State, Nodes: []string{g.Node},
			Attempt: apitype.AttemptView{Stage: g.Stage, Shard: g.Example, Attempt: v.Attempt, Reason: g.Error, Tail: g.Tail}}
		return &shown
	}
	return j
}

// slowestTask returns the oldest task of a job that runs far longer than the others of its stage took, or nil.
func slowestTask(ctx context.Context, c *command.Call, j *apitype.JobView) (slowest *apitype.LeaseView) {
	if j.Shards.Active() == 0 || j.Shards.Succeeded < slowPeers {
		return nil
	}
	leases, err := client.Gather(ctx, c.API, apitype.ListAllLeases)
	if err != nil { // the rest of the job is still worth showing
		return nil
	}
	for i := range leases.Items {
		l := &leases.Items[i]
		if isSlow(j, l) && (slowest == nil || *l.ElapsedSeconds > *slowest.ElapsedSeconds) {
			slowest = l
		}
	}
	return slowest
}

// isSlow reports whether a lease is that of a slow task of the job. The job's note already explains frozen tasks and silent machines.
func isSlow(j *apitype.JobView, l *apitype.LeaseView) bool {
	if l.Job != j.ID || l.Queued || l.ElapsedSeconds == nil {
		return false
	}
	isAbsent := slices.ContainsFunc(j.Absent, func(a apitype.Absence) bool { return a.Node == l.Node })
	if isAbsent || l.FrozenSeconds != nil {
		return false
	}
	stage := stageOf(j, l.Stage)
	if stage.P99Seconds == nil || stage.Shards.Succeeded < slowPeers {
		return false
	}
	return *l.ElapsedSeconds >= max(slowSeconds, *stage.P99Seconds*slowFactor)
}

func slowText(l *apitype.LeaseView) string {
	return fmt.Sprintf("%s has run for %s on %s, far longer than others", follow.Named(follow.ItemOf(&l.ShardView), l.Ref()), duration.Long(*l.ElapsedSeconds), l.NodeName)
}

// likeliestStep returns the one hint below a job, or "" if there is none or a fact above it has a remedy. slow may be nil.
func likeliestStep(j *apitype.JobView, slow *apitype.LeaseView, hasResults bool) string {
	hasTimedOut := slices.ContainsFunc(j.Stages, func(st apitype.StageView) bool { return st.TimedOut > 0 && st.TimeoutSeconds > 0 })
	noteHasRemedy := j.Paused || j.State == task.JobPartial && j.Shards.Failed > 0
	isOnlyFailureShown := j.State == task.JobFailed && j.Shards.Failed == 1 && j.Error != nil
	switch {
	case hasTimedOut, noteHasRemedy, j.IsExec && j.State.Final():
		return ""
	case isOnlyFailureShown && await.IsOverLimit(j):
		return ""
	case isOnlyFailureShown:
		return "try again: " + paste.Command("lanjobs retry %s", j.ID)
	case j.State == task.JobFailed && j.Shards.Failed > 0:
		return "why: " + paste.Command("lanjobs show %s --dead", j.ID)
	case j.State.Final() && hasResults:
		return "its results: " + paste.Command("lanjobs get %s", j.ID)
	case j.State.Final():
		return await.ReadError(j).String()
	case j.Shards.Active() == 0:
		return "why it waits: " + paste.Command("lanjobs show %s --why", j.ID)
	case slow != nil:
		return "the slow task: " + paste.Command("lanjobs show %s", taskRef(j, &slow.ShardView))
	}
	return "its output: " + paste.Command("lanjobs logs %s -f", j.ID)
}
