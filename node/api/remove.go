package api

import (
	"context"

	"lanjobs/fsm"
	"lanjobs/node/api/view"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// remove answers POST /v1/jobs/{ref}/delete.
func (h *jobHandlers) remove(ctx context.Context, q *request) (*apitype.JobView, error) {
	// A repeated request must not look for its job again: that is gone, and its name may now mean an older job.
	var removed task.JobID
	h.views.Look(q.view, func(v *view.View) { removed = v.RemovedBy(q.id) })
	if removed != "" {
		return &apitype.JobView{ID: removed, Stages: []apitype.StageView{}}, nil
	}
	jobs := h.jobResource
	jobs.check = checkJobToDelete
	return jobs.delete(ctx, q, func(j *fsm.Job) fsm.Command { return &fsm.RemoveJob{Job: j.ID, By: q.By, RequestID: q.id} })
}
