package api

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"runtime/debug"
	"time"

	"lanjobs/node/api/view"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/transport"
)

// status answers GET /v1/status.
func (a *API) status(ctx context.Context, q *request) (*apitype.ClusterView, error) {
	var out apitype.ClusterView
	var awayFromHome []view.ScheduleFiles
	online := 0
	a.views.Look(q.view, func(v *view.View) {
		out = v.ClusterView()
		if !q.flag("no_jobs") {
			out.Jobs = v.RecentJobs()
			awayFromHome, online = v.FilesAwayFromHome(), v.OnlineMembers()
		}
		out.Name = cmp.Or(out.Name, a.cfg.Cluster)
		out.Self = q.via
		out.SelfName = v.Nodes.NameOf(q.via)
		out.Version = a.cfg.Version
		out.Notices = append(v.DiskNotices(q.via), out.Notices...)
		if q.via == a.cfg.Self {
			out.SelfName = a.cfg.Name
		} else if n := v.Nodes.Get(q.via); n != nil && n.Info.Version != "" {
			out.Version = n.Info.Version
		}
	})
	out.Notices = append(out.Notices, a.lostFileNotices(ctx, awayFromHome, online)...)
	return &out, nil
}

// readStatus returns the cluster's status. A machine without a ledger answers its owner even if it reaches no leader, because commands such
// as stop and leave begin with this request. It cannot answer clients, because only a ledger says whether they still have access.
func (a *API) readStatus(ctx context.Context, q *request) (*reply, error) {
	rep, err := a.read(ctx, q, untyped(a.status))
	st := a.cfg.Ledger.Standing()
	reachesNoLeader := st.Out || errors.Is(err, task.ErrNoLeader)
	if !st.Copy && q.Client == "" && !q.current && reachesNoLeader {
		q.view.Leaderless = true
		return a.runLocally(ctx, q, untyped(a.status))
	}
	return rep, err
}

// answerBroken answers a request on a member whose ledger is broken. Status and alerts report the problem, and all else fails with it.
func (a *API) answerBroken(q *request, b *view.Broken) (*reply, error) {
	switch path := q.http.URL.Path; {
	case q.forwarded:
		return nil, errNotLeading
	case path == apitype.GetStatus.Path:
		return jsonReply(http.StatusOK, apitype.ClusterView{Name: a.cfg.Cluster, Health: apitype.Degraded, Sentence: "this machine cannot read the cluster's state", Broken: true,
			Version: a.cfg.Version, Self: a.cfg.Self, SelfName: a.cfg.Name, Nodes: []apitype.NodeView{}, Jobs: []apitype.JobView{},
			Notices: []string{b.Problem.Detail + " " + b.Problem.Hint}})
	case asksForOpenAlerts(q):
		return onlyAlert(b.Alert)
	}
	return nil, b.Problem
}

func asksForOpenAlerts(q *request) bool {
	return q.http.URL.Path == apitype.ListAlerts.Path && q.query.Get("state") != "ended"
}

// onlyAlert lists the alert about a member that can commit none.
func onlyAlert(alert task.Alert) (*reply, error) {
	return jsonReply(http.StatusOK, apitype.List[task.Alert]{Kind: "AlertList", Items: []task.Alert{view.Alert(alert)}})
}

// addNotices adds this machine's own notices and version to a status response. The response may have come from the leader, which learns of
// an upgrade only when the machine registers.
func (a *API) addNotices(rep *reply, err error) (*reply, error) {
	if err != nil || a.cfg.Notices == nil {
		return rep, err
	}
	var v apitype.ClusterView
	notices := a.cfg.Notices()
	var outage string
	if a.cfg.Outage != nil {
		outage = a.cfg.Outage.OutageNotice()
	}
	if outage != "" {
		notices = append(notices, outage)
	}
	isStatus := rep.status == http.StatusOK && rep.decode(&v) == nil
	if isStatus && (len(notices) > 0 || v.Version != a.cfg.Version) {
		v.Notices, v.Version = append(v.Notices, notices...), a.cfg.Version
		v.OutageNotice = outage
		rep.body, err = json.Marshal(&v)
		rep.body = append(rep.body, '\n')
	}
	return rep, err
}

// dismissOutage answers DELETE /v1/outage.
func (a *API) dismissOutage(context.Context, *request) (*apitype.None, error) {
	if a.cfg.Outage != nil {
		a.cfg.Outage.DismissOutage()
	}
	return &apitype.None{}, nil
}

// health answers GET /healthz. It always succeeds, which shows that the process is running.
func (a *API) health(w http.ResponseWriter, r *http.Request) {
	newReply(http.StatusOK, typeText, []byte("ok\n")).send(w, r)
}

// ready answers GET /readyz. It succeeds if this member knows a leader for which it can work, and its ledger is whole.
func (a *API) ready(w http.ResponseWriter, r *http.Request) {
	status, text := http.StatusOK, "ready\n"
	if st := a.cfg.Ledger.Standing(); st.Broken != nil {
		status, text = http.StatusServiceUnavailable, "cannot read the cluster's state\n"
	} else if st.Starting {
		status, text = http.StatusServiceUnavailable, "still starting\n"
	} else if st.LeaderFor(a.cfg.Self) == "" {
		status, text = http.StatusServiceUnavailable, "no leader\n"
	} else if st.Waits {
		status, text = http.StatusServiceUnavailable, "the leader's version is too old\n"
	}
	newReply(status, typeText, []byte(text)).send(w, r)
}

const (
	doctorWait = 30 * time.Second // how long another machine may take for the checks of "lanjobs doctor"
	maxDoctors = 64               // the most machines that one doctor request can check
)

// examineAll answers POST /v1/doctor. A machine that does not answer is in the list as silent.
func (a *API) examineAll(ctx context.Context, q *request, b apitype.DoctorBody) (*apitype.List[*apitype.DoctorView], error) {
	if a.cfg.Doctor == nil {
		return nil, errNoProcess
	}
	if len(b.Nodes) > maxDoctors {
		return nil, invalidf("the request names %d machines, but the doctor checks at most %d at once", len(b.Nodes), maxDoctors)
	}
	if len(b.Nodes) == 0 {
		b.Nodes = []task.NodeID{a.cfg.Self}
	}
	// Only the command lanjobs doctor has sleepers dialled, and only by this node. That comes first, so that one that is awake gets checked.
	var tried map[task.NodeID]transport.TryResult
	if asker := q.http.Header.Get(transport.HeaderAsker); asker != "" {
		tried = a.cfg.Doctor.TryAbsent(ctx, apitype.Asker(asker))
	}
	results := inParallel(b.Nodes, func(id task.NodeID) *apitype.DoctorView {
		// Only one machine tests all others. If each machine of a classroom did, the tests would fail for lack of CPU time.
		everyPeer := len(b.Nodes) == 1 || id == a.cfg.Self
		return a.examine(ctx, id, &transport.DoctorRequest{EveryPeer: everyPeer, Tried: tried})
	})
	return &apitype.List[*apitype.DoctorView]{Kind: "DoctorList", Items: results}, nil
}

func (a *API) examine(ctx context.Context, id task.NodeID, q *transport.DoctorRequest) (v *apitype.DoctorView) {
	defer func() { // net/http does not recover panics in this goroutine
		if p := recover(); p != nil {
			a.cfg.Log.Error("internal error while checking a machine", "node", id, "panic", p, "stack", string(debug.Stack()))
			v = &apitype.DoctorView{Node: id, Silent: true, Why: "internal error in lanjobs; the log of " + a.cfg.Name + " describes it", Findings: []apitype.Finding{}}
		}
	}()
	if id == a.cfg.Self {
		return a.cfg.Doctor.Doctor(ctx, q)
	}
	bound, cancel := transport.WithTimeout(ctx, a.cfg.Clock, doctorWait)
	defer cancel()
	var r transport.DoctorReply
	if err := a.cfg.Peers.Call(bound, id, transport.MethodDoctor, q, &r); err != nil {
		return &apitype.DoctorView{Node: id, Silent: true, Why: err.Error(), Findings: []apitype.Finding{}}
	}
	return &r.View
}
