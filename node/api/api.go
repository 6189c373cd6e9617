package api

import (
	"context"
	_ "embed"
	"encoding/json"
	"net/http"

	"lanjobs/fsm"
	"lanjobs/node/api/allowance"
	"lanjobs/node/api/logs"
	"lanjobs/node/api/view"
	"lanjobs/task"
)

// API serves the clients of this member (ServeHTTP) and the requests that other members forward to the leader (ServeForwarded).
type API struct {
	cfg     Config
	mux     *http.ServeMux
	origins http.CrossOriginProtection
	allowed *allowance.All
	views   *view.Source
}

// New returns the API of a node.
func New(cfg Config) (*API, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	a := &API{cfg: cfg, mux: http.NewServeMux(), allowed: allowance.New(),
		views: &view.Source{Self: cfg.Self, Clock: cfg.Clock, Ledger: cfg.Ledger, Sessions: cfg.Leader, Members: cfg.Peers.Members, Metrics: cfg.Metrics}}
	for _, r := range a.routes() {
		a.mux.Handle(r.pattern, a.serve(&r))
	}
	a.mux.HandleFunc("/", a.unknownRoute)
	return a, nil
}

// where says which cluster member handles the requests of an API route.
type where uint8

const (
	here   where = iota // the member that received the request handles it
	fresh               // the leader handles the request; without a leader, this member answers from its copy of the ledger
	commit              // only the leader can handle the request
)

// route describes one endpoint of the API.
type route struct {
	pattern string
	where   where
	role    fsm.Role // the lowest role that may call the route
	own     bool     // only this machine's owner may call the route; remote clients may not
	params  string   // allowed query parameters; "consistency" is always allowed
	body    int64    // size limit of the request body in bytes; 0 means that no body is allowed
	long    bool     // requests may stay open for a long time, so they count as streams
	failing bool     // the response says which machines fail tasks unusually often, which is slow to compute
	handle  handler
	check   func(*request) error                      // validates a request before it is forwarded; cannot use the ledger
	stream  func(http.ResponseWriter, *request) error // replaces handle if the request has follow=1
	raw     func(http.ResponseWriter, *request) error // replaces handle for routes that upload or download a file
	public  http.HandlerFunc                          // replaces handle for routes without authentication; does not read the body, so a slow sender blocks nothing
}

// routes returns all endpoints of the API. A test checks that they match the list in transport/api.go.
func (a *API) routes() []route {
	c := &a.cfg
	ledger := ledgerAccess{views: a.views, leader: c.Leader}
	job := newResource(ledger, view.FindJob, (*view.View).JobView)
	submits := submitHandlers{ledger}
	jobs := jobHandlers{job, c.Audit}
	shards := shardHandlers{job, &logs.Reader{Clock: c.Clock, Peers: c.Peers}}
	files := fileHandlers{job, c.Files, c.Clock, a.read}
	schedules := scheduleHandlers{newResource(ledger, view.FindSchedule, scheduleView)}
	queues := queueHandlers{newResource(ledger, view.FindQueue, (*view.View).QueueView)}
	nodes := nodeHandlers{newResource(ledger, view.FindNode, (*view.View).NodeView), c.Clock, c.Peers}
	events := eventHandlers{ledger, c.Audit, c.Clock, c.Log, a}
	alerts := alertHandlers{ledger, c.Clock}
	channels := channelHandlers{newResource(ledger, findChannel, copyOf)}
	tokens := tokenHandlers{ledger}
	clients := clientHandlers{newResource(ledger, view.FindClient, clientView)}
	pairings := pairingHandlers{ledger, c.Pairing}
	machine := machineHandlers{c.Machine, c.Process}
	metrics := metricHandlers{ledger, c.Metrics, c.History}
	const page, filter = " limit after", " q state queue name label dead since until"
	return []route{
		{pattern: "GET /v1/status", where: fresh, role: fsm.RoleViewer, params: "no_jobs", failing: true, handle: a.status},
		{pattern: "POST /v1/jobs", where: commit, role: fsm.RoleOperator, params: "dry_run", body: maxJobBody, handle: submits.submit, check: readSpec},
		{pattern: "GET /v1/jobs", where: fresh, role: fsm.RoleViewer, params: "counts" + filter + page, handle: jobs.list},
		{pattern: "POST /v1/jobs/cancel", where: commit, role: fsm.RoleOperator, params: "expect" + filter, body: maxBody, handle: jobs.actOnAll(cancelAll), check: noFields},
		{pattern: "POST /v1/jobs/retry", where: commit, role: fsm.RoleOperator, params: "expect" + filter, body: maxBody, handle: jobs.actOnAll(retryAll), check: noFields},
		{pattern: "POST /v1/jobs/pause", where: commit, role: fsm.RoleOperator, params: "expect" + filter, body: maxBody, handle: jobs.actOnAll(pauseAll), check: noFields},
		{pattern: "POST /v1/jobs/resume", where: commit, role: fsm.RoleOperator, params: "expect" + filter, body: maxBody, handle: jobs.actOnAll(resumeAll), check: noFields},
		{pattern: "GET /v1/jobs/{ref}", where: fresh, role: fsm.RoleViewer, handle: jobs.details},
		{pattern: "DELETE /v1/jobs/{ref}", where: commit, role: fsm.RoleOperator, params: "reason grace", handle: jobs.cancel},
		{pattern: "POST /v1/jobs/{ref}/retry", where: commit, role: fsm.RoleOperator, body: maxBody, handle: files.beforeRetry(withBody(jobs.retry))},
		{pattern: "POST /v1/jobs/{ref}/pause", where: commit, role: fsm.RoleOperator, body: maxBody, handle: jobs.act(fsm.JobPause), check: noFields},
		{pattern: "POST /v1/jobs/{ref}/resume", where: commit, role: fsm.RoleOperator, body: maxBody, handle: jobs.act(fsm.JobResume), check: noFields},
		{pattern: "POST /v1/jobs/{ref}/priority", where: commit, role: fsm.RoleOperator, body: maxBody, handle: withBody(jobs.prioritize)},
		{pattern: "GET /v1/jobs/{ref}/spec", where: fresh, role: fsm.RoleOperator, params: "format", handle: jobs.spec},
		{pattern: "GET /v1/jobs/{ref}/shards", where: fresh, role: fsm.RoleViewer, params: "stage shards state attempts why" + page, handle: shards.list},
		{pattern: "GET /v1/jobs/{ref}/shards/{stage}/{n}", where: fresh, role: fsm.RoleViewer, handle: shards.get},
		{pattern: "GET /v1/jobs/{ref}/shards/{stage}/{n}/attempts/{k}/log", where: fresh, role: fsm.RoleViewer, params: "stream from tail to times hold limit", long: true, handle: shards.log},
		{pattern: "GET /v1/jobs/{ref}/grep", where: fresh, role: fsm.RoleViewer, params: "q stage shards limit", long: true, handle: shards.grep},
		{pattern: "GET /v1/jobs/{ref}/why", where: fresh, role: fsm.RoleViewer, params: "stage shards", handle: shards.why},
		{pattern: "GET /v1/jobs/{ref}/results", where: fresh, role: fsm.RoleViewer, params: "stage shards name copies", handle: files.list},
		{pattern: "GET /v1/jobs/{ref}/results/{stage}/{n}/{name...}", where: here, role: fsm.RoleViewer, params: "check", long: true, raw: files.download},
		{pattern: "POST /v1/jobs/{ref}/results/fetched", where: commit, role: fsm.RoleOperator, body: maxBody, handle: jobs.act(fsm.JobFetched), check: noFields},
		{pattern: "POST /v1/files/missing", where: here, role: fsm.RoleOperator, body: maxFilesBody, handle: withBody(files.missing)},
		{pattern: "PUT /v1/files/{sum}", where: here, role: fsm.RoleOperator, params: "size from", long: true, raw: files.upload},
		{pattern: "POST /v1/files/copies", where: here, role: fsm.RoleOperator, body: maxFilesBody, handle: withBody(files.copy)},
		{pattern: "POST /v1/files/offers", where: here, role: fsm.RoleAdmin, own: true, body: maxFilesBody, handle: withBody(files.offer)},
		{pattern: "GET /v1/jobs/{ref}/timeline", where: fresh, role: fsm.RoleViewer, params: "rows stage shards", handle: jobs.timeline},
		{pattern: "GET /v1/dead", where: fresh, role: fsm.RoleViewer, params: "q queue name label job since until limit", handle: jobs.listDead},
		{pattern: "GET /v1/schedules", where: fresh, role: fsm.RoleViewer, params: "next" + page, handle: schedules.list},
		{pattern: "GET /v1/schedules/{ref}", where: fresh, role: fsm.RoleViewer, params: "next", handle: schedules.details},
		{pattern: "GET /v1/schedules/{ref}/spec", where: fresh, role: fsm.RoleOperator, params: "format", handle: schedules.spec},
		{pattern: "DELETE /v1/schedules/{ref}", where: commit, role: fsm.RoleOperator, handle: schedules.remove},
		{pattern: "POST /v1/schedules/{ref}/pause", where: commit, role: fsm.RoleOperator, body: maxBody, handle: schedules.act(fsm.SchedulePause), check: noFields},
		{pattern: "POST /v1/schedules/{ref}/ack", where: commit, role: fsm.RoleOperator, body: maxBody, handle: schedules.act(fsm.ScheduleAck), check: noFields},
		{pattern: "POST /v1/schedules/{ref}/resume", where: commit, role: fsm.RoleOperator, body: maxBody, handle: schedules.act(fsm.ScheduleResume), check: noFields},
		{pattern: "POST /v1/schedules/{ref}/trigger", where: commit, role: fsm.RoleOperator, body: maxBody, handle: withBody(schedules.trigger)},
		{pattern: "GET /v1/queues", where: fresh, role: fsm.RoleViewer, handle: queues.list},
		{pattern: "GET /v1/queues/{ref}", where: fresh, role: fsm.RoleViewer, handle: queues.get},
		{pattern: "PATCH /v1/queues/{ref}", where: commit, role: fsm.RoleOperator, body: maxBody, handle: withBody(queues.set)},
		{pattern: "DELETE /v1/queues/{ref}", where: commit, role: fsm.RoleOperator, handle: queues.remove},
		{pattern: "POST /v1/queues/{ref}/pause", where: commit, role: fsm.RoleOperator, body: maxBody, handle: queues.pause(true), check: noFields},
		{pattern: "POST /v1/queues/{ref}/resume", where: commit, role: fsm.RoleOperator, body: maxBody, handle: queues.pause(false), check: noFields},
		{pattern: "GET /v1/nodes", where: fresh, role: fsm.RoleViewer, params: "all" + page, failing: true, handle: nodes.list},
		{pattern: "GET /v1/nodes/{ref}", where: fresh, role: fsm.RoleViewer, failing: true, handle: nodes.get},
		{pattern: "GET /v1/nodes/{ref}/leases", where: fresh, role: fsm.RoleViewer, handle: nodes.leases},
		{pattern: "POST /v1/nodes/{ref}/drain", where: commit, role: fsm.RoleOperator, body: maxBody, failing: true, handle: withBody(nodes.drain)},
		{pattern: "POST /v1/nodes/{ref}/resume", where: commit, role: fsm.RoleOperator, body: maxBody, failing: true, handle: nodes.act(fsm.NodeResume), check: noFields},
		{pattern: "POST /v1/nodes/{ref}/clear", where: commit, role: fsm.RoleOperator, body: maxBody, failing: true, handle: nodes.act(fsm.NodeClear), check: noFields},
		{pattern: "POST /v1/nodes/{ref}/wake", where: fresh, role: fsm.RoleOperator, body: maxBody, failing: true, handle: nodes.wake, check: noFields},
		{pattern: "POST /v1/nodes/{ref}/label", where: commit, role: fsm.RoleOperator, body: maxBody, failing: true, handle: withBody(nodes.label)},
		{pattern: "POST /v1/nodes/{ref}/role", where: commit, role: fsm.RoleAdmin, body: maxBody, failing: true, handle: withBody(nodes.setRole)},
		{pattern: "DELETE /v1/nodes/{ref}", where: commit, role: fsm.RoleAdmin, params: "force", failing: true, handle: nodes.remove},
		{pattern: "GET /v1/events", where: fresh, role: fsm.RoleViewer, params: "from job stage shards node kind since until tail follow" + page, handle: events.list, stream: events.stream},
		{pattern: "GET /v1/history", where: fresh, role: fsm.RoleViewer, params: "steps", handle: metrics.history},
		{pattern: "GET /v1/metrics", where: fresh, role: fsm.RoleViewer, handle: metrics.cluster},
		{pattern: "GET /metrics", where: here, role: fsm.RoleViewer, handle: metrics.here},
		{pattern: "GET /v1/alerts", where: fresh, role: fsm.RoleViewer, params: "state since", handle: alerts.list},
		{pattern: "POST /v1/alerts/{ref}/ack", where: commit, role: fsm.RoleOperator, body: maxBody, handle: alerts.ack, check: noFields},
		{pattern: "GET /v1/silences", where: fresh, role: fsm.RoleViewer, handle: alerts.silences},
		{pattern: "POST /v1/silences", where: commit, role: fsm.RoleOperator, body: maxBody, handle: withBody(alerts.silence)},
		{pattern: "DELETE /v1/silences/{ref}", where: commit, role: fsm.RoleOperator, handle: alerts.endSilence},
		{pattern: "GET /v1/rules", where: fresh, role: fsm.RoleViewer, handle: alerts.rules},
		{pattern: "PATCH /v1/rules/{ref}", where: commit, role: fsm.RoleAdmin, body: maxBody, handle: withBody(alerts.setRule)},
		{pattern: "GET /v1/channels", where: fresh, role: fsm.RoleViewer, handle: channels.list},
		{pattern: "GET /v1/channels/{ref}", where: fresh, role: fsm.RoleViewer, handle: channels.get},
		{pattern: "PUT /v1/channels/{ref}", where: commit, role: fsm.RoleAdmin, body: 2 * task.MaxJobFileBytes, handle: withBody(channels.set)},
		{pattern: "DELETE /v1/channels/{ref}", where: commit, role: fsm.RoleAdmin, handle: channels.remove},
		{pattern: "POST /v1/channels/{ref}/test", where: commit, role: fsm.RoleAdmin, body: maxBody, handle: channels.test, check: noFields},
		{pattern: "POST /v1/tokens", where: commit, role: fsm.RoleAdmin, body: maxBody, handle: withBody(tokens.create)},
		{pattern: "GET /v1/tokens", where: fresh, role: fsm.RoleAdmin, params: "limit after", handle: tokens.list},
		{pattern: "DELETE /v1/tokens/{id}", where: commit, role: fsm.RoleAdmin, handle: tokens.remove},
		{pattern: "GET /v1/clients", where: fresh, role: fsm.RoleAdmin, handle: clients.list},
		{pattern: "DELETE /v1/clients/{ref}", where: commit, role: fsm.RoleAdmin, handle: clients.remove},
		{pattern: "DELETE /v1/clients/self", where: commit, role: fsm.RoleViewer, handle: clients.removeSelf},
		{pattern: "GET " + pathWho, where: fresh, role: fsm.RoleViewer, handle: clients.whoAmI},
		{pattern: "GET /v1/pairings", where: commit, role: fsm.RoleAdmin, handle: pairings.list, check: pairings.inCluster}, // only the leader knows who waits for approval
		{pattern: "POST /v1/pairings", where: commit, role: fsm.RoleAdmin, body: maxBody, handle: withBody(pairings.check), check: pairings.inCluster},
		{pattern: "POST /v1/pairings/{id}/approve", where: commit, role: fsm.RoleAdmin, body: maxBody, handle: withBody(pairings.approve), check: pairings.inCluster},
		{pattern: "DELETE /v1/pairings/{id}", where: commit, role: fsm.RoleAdmin, handle: pairings.refuse, check: pairings.inCluster},
		{pattern: "POST /v1/init", where: here, role: fsm.RoleAdmin, own: true, body: maxBody, handle: withBody(machine.init)},
		{pattern: "POST /v1/leave", where: here, role: fsm.RoleAdmin, own: true, body: maxBody, handle: withBody(machine.leave)},
		{pattern: "GET /v1/backup", where: here, role: fsm.RoleAdmin, own: true, handle: machine.backup},
		{pattern: "GET /v1/recover", where: here, role: fsm.RoleAdmin, own: true, handle: machine.survey},
		{pattern: "POST /v1/recover", where: here, role: fsm.RoleAdmin, own: true, body: maxBody, handle: withBody(machine.recover)},
		{pattern: "POST /v1/doctor", where: here, role: fsm.RoleAdmin, body: maxBody, long: true, handle: withBody(a.examineAll)},
		{pattern: "GET /v1/process", where: here, role: fsm.RoleAdmin, own: true, handle: machine.showProcess},
		{pattern: "POST /v1/process/stop", where: here, role: fsm.RoleAdmin, own: true, body: maxBody, handle: withBody(machine.stop)},
		{pattern: "GET /v1/openapi.json", where: here, role: fsm.RoleViewer, handle: describe},
		{pattern: "GET /healthz", where: here, role: anyone, public: a.health},
		{pattern: "GET /readyz", where: here, role: anyone, public: a.ready},
	}
}

// openAPI is generated from transport/api.go by: go test ./node/api -run OpenAPI -update
//
//go:embed openapi.json
var openAPI []byte

func describe(context.Context, *request) (any, error) { return json.RawMessage(openAPI), nil }
