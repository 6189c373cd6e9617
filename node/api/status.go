package api

import (
	"context"
	"encoding/json"
	"net/http"

	"lanjobs/node/api/view"
	"lanjobs/task"
)

// status answers GET /v1/status.
func (a *API) status(_ context.Context, q *request) (*reply, error) {
	noJobs, err := q.flag("no_jobs")
	if err != nil {
		return nil, err
	}
	var out task.ClusterView
	a.views.LookAtNodes(q.copy, func(v *view.View) {
		if out = v.ClusterView(); !noJobs {
			out.Jobs = v.RecentJobs()
		}
		out.Self, out.SelfName, out.Version = q.via, view.NameOf(v.State, q.via), a.cfg.Version
		out.Notices = append(v.DiskNotices(q.via), out.Notices...)
		if out.Name == "" {
			out.Name = a.cfg.Cluster
		}
		if q.via == a.cfg.Self {
			out.SelfName = a.cfg.Name
		} else if n := v.Nodes.Get(q.via); n != nil && n.Info.Version != "" {
			out.Version = n.Info.Version
		}
	})
	return ok(out, nil)
}

// health answers GET /healthz: the process lives and answers.
func (a *API) health(context.Context, *request) (*reply, error) {
	return textReply([]byte("ok\n")), nil
}

// ready answers GET /readyz: this member knows a leader.
func (a *API) ready(context.Context, *request) (*reply, error) {
	st := a.cfg.Ledger.Standing()
	if st.Leads || st.Leader != "" {
		return textReply([]byte("ready\n")), nil
	}
	rep := textReply([]byte("no leader\n"))
	rep.status = 503
	return rep, nil
}

// noticed adds this machine's own notices to a status, even if the status came from the leader.
func (a *API) noticed(q *request) func(*reply, error) (*reply, error) {
	return func(rep *reply, err error) (*reply, error) {
		if err != nil || q.forwarded || a.cfg.Notices == nil || q.http.URL.Path != "/v1/status" || rep.status != http.StatusOK {
			return rep, err
		}
		said := a.cfg.Notices()
		var v task.ClusterView
		if len(said) == 0 || json.Unmarshal(rep.body, &v) != nil {
			return rep, nil
		}
		v.Notices = append(v.Notices, said...)
		body, err := json.Marshal(&v)
		if err != nil {
			return nil, err
		}
		rep.body = append(body, '\n')
		return rep, nil
	}
}
