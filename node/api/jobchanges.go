package api

import (
	"context"
	"crypto/sha256"
	"fmt"

	"lanjobs/fsm"
	"lanjobs/node/api/view"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// listChanges answers GET /v1/changes. It needs no pages: an item is small, and the ledger bounds the number of jobs.
func (h *jobHandlers) listChanges(_ context.Context, q *request) (*apitype.List[apitype.JobChange], error) {
	return h.look(q, func(v *view.View) (*apitype.List[apitype.JobChange], error) {
		out := newList[apitype.JobChange](v, "JobChangeList")
		for j := range v.Jobs.NewestFirst {
			if j.WasActedOn() {
				out.Items = append(out.Items, apitype.JobChange{Job: j.ID, Version: successVersion(j), Edits: j.Edits})
			}
		}
		return &out, nil
	})
}

// successVersion returns apitype.JobChange.Version. A retry begins a new round, and within a round the number of successes only grows.
func successVersion(j *fsm.Job) string {
	successes := 0
	for i := range j.Stages {
		successes += int(j.Stages[i].Counts[task.ShardSucceeded])
	}
	return fmt.Sprintf("%.8x", sha256.Sum256(fmt.Append(nil, j.Round(), " ", successes)))
}
