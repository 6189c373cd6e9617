package api

import (
	"context"
	"strings"

	"lanjobs/fsm"
	"lanjobs/node/api/view"
	"lanjobs/task/format/apitype"
)

// listTied answers GET /v1/callers/{ref}/jobs. Each step of a build asks this, so it looks at no finished job.
func (h *jobHandlers) listTied(_ context.Context, q *request) (*apitype.List[apitype.TiedJob], error) {
	return h.look(q, func(v *view.View) (*apitype.List[apitype.TiedJob], error) {
		out := newList[apitype.TiedJob](v, "TiedJobList")
		for _, seq := range v.Jobs.Tied() {
			j := v.Jobs.BySeq(seq)
			if strings.HasPrefix(string(j.Request), q.ref) {
				out.Items = append(out.Items, tiedJob(v, j))
			}
		}
		return &out, nil
	})
}

// tiedJob describes a job that has one task.
func tiedJob(v *view.View, j *fsm.Job) apitype.TiedJob {
	out := apitype.TiedJob{ID: j.ID, Name: j.Spec.Name, Caller: j.Request, Workdir: j.Spec.Stages[0].Workdir, Cancelling: j.Cancelling}
	if j.Stages[0].Len() == 0 {
		return out
	}
	if lease := v.Leases.Get(j.Stages[0].At(0).Fence); lease != nil {
		out.Silent = !v.Nodes.Get(lease.Node).Online
	}
	return out
}
