package jobs

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/task"
	"lanjobs/task/apitype"
)

// maxTwins is how many unfinished jobs of the same name run compares with its own.
const maxTwins = 3

// twinToFollow looks for an equal job that has not ended, as after Ctrl-C, arrow up and Enter. At a terminal it asks whether to follow that
// job, and returns it if so. Without a terminal it only names the job, because a script may want both.
func twinToFollow(ctx context.Context, c *command.Call, spec *task.Spec) *apitype.SubmitReply {
	var jobs apitype.List[apitype.JobView]
	query := url.Values{"name": {spec.Name}, "state": {"pending,running"}, "limit": {fmt.Sprint(maxTwins)}}
	if spec.IdempotencyKey != "" || c.API.Get(ctx, Jobs.Path, query, &jobs) != nil { // the submit reports what is wrong with the node
		return nil
	}
	i := slices.IndexFunc(jobs.Items, func(j apitype.JobView) bool {
		return !j.State.Final() && sameSize(&j, spec) && doesTheSame(ctx, c, &j, spec)
	})
	if i < 0 {
		return nil
	}
	twin := &jobs.Items[i]
	state := fmt.Sprintf("lanjobs: the same job is still %s as %s (%d/%d done).", twin.State, twin.ID, twin.Work().Succeeded, twin.Work().Total)
	if !c.Input.TTY || !c.Screen.ErrTTY {
		c.Screen.Say("%s This one runs as well. To stop the other: lanjobs cancel %s", state, twin.ID)
		return nil
	}
	c.Screen.Ask("%s Follow it instead of starting another? [Y/n]", state)
	if strings.HasPrefix(strings.ToLower(c.Input.Line(ctx)), "n") {
		return nil
	}
	return &apitype.SubmitReply{ID: twin.ID, Name: twin.Name}
}

// sameSize reports whether a job may have as many items as a spec. It saves the leader from hashing long lists that cannot be equal.
func sameSize(j *apitype.JobView, spec *task.Spec) bool {
	if len(j.Stages) != len(spec.Stages) {
		return false
	}
	for i := range spec.Stages {
		st := &spec.Stages[i]
		fixed := st.Shards > 0 && st.Range == nil
		if fixed && j.Stages[i].Work().Total != max(st.Shards, len(st.Items)) {
			return false
		}
	}
	return true
}

// doesTheSame reports whether a job does what a spec says.
func doesTheSame(ctx context.Context, c *command.Call, j *apitype.JobView, spec *task.Spec) bool {
	path := Jobs.PathOf(string(j.ID), "spec")
	var sum task.SpecSum
	err := c.API.Get(ctx, path, url.Values{"format": {"sum"}}, &sum)
	if errors.Is(err, task.ErrInvalid) && !mayHaveLongList(j) { // a leader of an earlier version can only send the whole spec
		theirs := &task.Spec{}
		err = c.API.Get(ctx, path, url.Values{"format": {"json"}}, theirs)
		sum.Work = theirs.WorkSum()
	}
	return err == nil && sum.Work == spec.WorkSum()
}

// mayHaveLongList reports whether the spec of a job may be too large to download for a mere hint.
func mayHaveLongList(j *apitype.JobView) bool { return j.Work().Total > 50_000 }
