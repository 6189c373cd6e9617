package api

import (
	"context"
	_ "embed"
	"encoding/json"
	"log/slog"
	"net/http"

	"lanjobs/fsm"
	"lanjobs/node/api/allowance"
	"lanjobs/node/api/logs"
	"lanjobs/node/api/view"
	"lanjobs/task"
)

// API answers clients of this member (ServeHTTP) and requests that other members pass on to the leader (ServeForwarded).
type API struct {
	cfg     Config
	clock   task.Clock
	log     *slog.Logger
	mux     *http.ServeMux
	origins *http.CrossOriginProtection

	allowed *allowance.All
	views   *view.Source
}

// New makes the API of a node.
func New(cfg Config) (*API, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	a := &API{cfg: cfg, clock: cfg.Clock, log: cfg.Log, mux: http.NewServeMux(), origins: http.NewCrossOriginProtection(),
		allowed: allowance.New(), views: &view.Source{Self: cfg.Self, Clock: cfg.Clock, Ledger: cfg.Ledger, Sessions: cfg.Leader, Members: cfg.Peers.Members, Metrics: cfg.Metrics}}
	for _, r := range a.routes() {
		a.mux.Handle(r.pattern, a.serve(r))
	}
	a.mux.HandleFunc("/", a.nothingHere)
	return a, nil
}

// where tells which member answers a route.
type where uint8

const (
	here   where = iota // the member that received the request
	fresh               // the leader; without one, this member's copy
	commit              // the leader, and only it
)

// route describes one endpoint of the API.
type route struct {
	pattern string
	where   where
	role    fsm.Role // the lowest role that may call it; a test requires one for every route
	own     bool     // only the owner of the machine itself, not a client
	params  string   // allowed query parameters, besides consistency
	body    int64    // size limit in bytes; 0 = no body allowed
	long    bool     // may stay open for long, so it counts as a stream
	handle  handler
	check   func(*request) error                      // validation without the ledger, before forwarding
	stream  func(http.ResponseWriter, *request) error // instead of handle, with follow=1
	raw     func(http.ResponseWriter, *request) error // instead of handle: it reads or writes a file of any size
}

// routes is the API as transport/api.go describes it; a test compares the two.
func (a *API) routes() []route {
	c := &a.cfg
	ledger := ledgerAccess{views: a.views, leader: c.Leader}
	submits := submitHandlers{ledger: ledger, leader: c.Leader}
	jobs := jobHandlers{ledger: ledger, audit: c.Audit}
	shards := shardHandlers{ledger: ledger, logs: &logs.Reader{Clock: c.Clock, Peers: c.Peers}}
	files := fileHandlers{ledger: ledger, files: c.Files, clock: c.Clock, read: a.read}
	schedules := scheduleHandlers{ledger: ledger}
	queues := queueHandlers{ledger: ledger}
	nodes := nodeHandlers{ledger: ledger, leader: c.Leader, clock: c.Clock, peers: c.Peers}
	events := eventHandlers{ledger: ledger, audit: c.Audit, clock: c.Clock, log: c.Log, api: a}
	alerts := alertHandlers{ledger: ledger, leader: c.Leader, clock: c.Clock}
	tokens := tokenHandlers{ledger: ledger, peers: c.Peers}
	clients := clientHandlers{ledger: ledger}
	pairings := pairingHandlers{ledger: ledger, pairing: c.Pairing}
	machine := machineHandlers{machine: c.Machine}
	doctor := doctorHandlers{local: c.Doctor, self: c.Self, name: c.Name, clock: c.Clock, log: c.Log, peers: c.Peers}
	process := processHandlers{process: c.Process}
	metrics := metricHandlers{ledger: ledger, metrics: c.Metrics, day: c.History, member: c.Ledger}
	const page, filter = " limit after", " q state queue name label dead since until"
	return []route{
		{pattern: "GET /v1/status", where: fresh, role: fsm.RoleViewer, params: "no_jobs", handle: a.status},
		{pattern: "POST /v1/jobs", where: commit, role: fsm.RoleOperator, params: "dry_run", body: maxJobBody, handle: submits.submit, check: readSpec},
		{pattern: "GET /v1/jobs", where: fresh, role: fsm.RoleViewer, params: "counts" + filter + page, handle: jobs.list},
		{pattern: "POST /v1/jobs/cancel", where: commit, role: fsm.RoleOperator, params: "expect" + filter, body: maxBody, handle: jobs.actOnAll(cancelAll), check: noFields},
		{pattern: "POST /v1/jobs/retry", where: commit, role: fsm.RoleOperator, params: "expect" + filter, body: maxBody, handle: jobs.actOnAll(retryAll), check: noFields},
		{pattern: "POST /v1/jobs/pause", where: commit, role: fsm.RoleOperator, params: "expect" + filter, body: maxBody, handle: jobs.actOnAll(pauseAll), check: noFields},
		{pattern: "POST /v1/jobs/resume", where: commit, role: fsm.RoleOperator, params: "expect" + filter, body: maxBody, handle: jobs.actOnAll(resumeAll), check: noFields},
		{pattern: "GET /v1/jobs/{ref}", where: fresh, role: fsm.RoleViewer, handle: jobs.get},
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
		{pattern: "GET /v1/schedules/{ref}", where: fresh, role: fsm.RoleViewer, params: "next", handle: schedules.get},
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
		{pattern: "GET /v1/nodes", where: fresh, role: fsm.RoleViewer, params: "all" + page, handle: nodes.list},
		{pattern: "GET /v1/nodes/{ref}", where: fresh, role: fsm.RoleViewer, handle: nodes.get},
		{pattern: "GET /v1/nodes/{ref}/leases", where: fresh, role: fsm.RoleViewer, handle: nodes.leases},
		{pattern: "POST /v1/nodes/{ref}/drain", where: commit, role: fsm.RoleOperator, body: maxBody, handle: withBody(nodes.drain)},
		{pattern: "POST /v1/nodes/{ref}/resume", where: commit, role: fsm.RoleOperator, body: maxBody, handle: nodes.act(fsm.NodeResume), check: noFields},
		{pattern: "POST /v1/nodes/{ref}/clear", where: commit, role: fsm.RoleOperator, body: maxBody, handle: nodes.act(fsm.NodeClear), check: noFields},
		{pattern: "POST /v1/nodes/{ref}/wake", where: fresh, role: fsm.RoleOperator, body: maxBody, handle: nodes.wake, check: noFields},
		{pattern: "POST /v1/nodes/{ref}/label", where: commit, role: fsm.RoleOperator, body: maxBody, handle: withBody(nodes.label)},
		{pattern: "POST /v1/nodes/{ref}/role", where: commit, role: fsm.RoleAdmin, body: maxBody, handle: withBody(nodes.setRole)},
		{pattern: "DELETE /v1/nodes/{ref}", where: commit, role: fsm.RoleAdmin, params: "force", handle: nodes.remove},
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
		{pattern: "GET /v1/channels", where: fresh, role: fsm.RoleViewer, handle: alerts.channels},
		{pattern: "GET /v1/channels/{ref}", where: fresh, role: fsm.RoleViewer, handle: alerts.channel},
		{pattern: "PUT /v1/channels/{ref}", where: commit, role: fsm.RoleAdmin, body: 2 * task.MaxJobFileBytes, handle: withBody(alerts.setChannel)},
		{pattern: "DELETE /v1/channels/{ref}", where: commit, role: fsm.RoleAdmin, handle: alerts.removeChannel},
		{pattern: "POST /v1/channels/{ref}/test", where: commit, role: fsm.RoleAdmin, body: maxBody, handle: alerts.testChannel, check: noFields},
		{pattern: "POST /v1/tokens", where: commit, role: fsm.RoleAdmin, body: maxBody, handle: withBody(tokens.create)},
		{pattern: "GET /v1/tokens", where: fresh, role: fsm.RoleAdmin, params: "limit after", handle: tokens.list},
		{pattern: "DELETE /v1/tokens/{id}", where: commit, role: fsm.RoleAdmin, handle: tokens.remove},
		{pattern: "GET /v1/clients", where: fresh, role: fsm.RoleAdmin, handle: clients.list},
		{pattern: "DELETE /v1/clients/{ref}", where: commit, role: fsm.RoleAdmin, handle: clients.remove},
		{pattern: "DELETE /v1/clients/self", where: commit, role: fsm.RoleViewer, handle: clients.removeSelf},
		{pattern: "GET " + pathWho, where: fresh, role: fsm.RoleViewer, handle: clients.whoAmI},
		{pattern: "GET /v1/pairings", where: commit, role: fsm.RoleAdmin, handle: pairings.list}, // in the leader's memory only
		{pattern: "POST /v1/pairings", where: commit, role: fsm.RoleAdmin, body: maxBody, handle: withBody(pairings.check)},
		{pattern: "POST /v1/pairings/{id}/approve", where: commit, role: fsm.RoleAdmin, body: maxBody, handle: withBody(pairings.approve)},
		{pattern: "DELETE /v1/pairings/{id}", where: commit, role: fsm.RoleAdmin, handle: pairings.refuse},
		{pattern: "POST /v1/init", where: here, role: fsm.RoleAdmin, own: true, body: maxBody, handle: withBody(machine.init)},
		{pattern: "POST /v1/leave", where: here, role: fsm.RoleAdmin, own: true, body: maxBody, handle: withBody(machine.leave)},
		{pattern: "GET /v1/backup", where: here, role: fsm.RoleAdmin, own: true, handle: machine.backup},
		{pattern: "GET /v1/recover", where: here, role: fsm.RoleAdmin, own: true, handle: machine.survey},
		{pattern: "POST /v1/recover", where: here, role: fsm.RoleAdmin, own: true, body: maxBody, handle: withBody(machine.recover)},
		{pattern: "POST /v1/doctor", where: here, role: fsm.RoleAdmin, body: maxBody, long: true, handle: withBody(doctor.examineAll)},
		{pattern: "GET /v1/process", where: here, role: fsm.RoleAdmin, own: true, handle: process.get},
		{pattern: "POST /v1/process/stop", where: here, role: fsm.RoleAdmin, own: true, body: maxBody, handle: withBody(process.stop)},
		{pattern: "GET /v1/openapi.json", where: here, role: fsm.RoleViewer, handle: describe},
		{pattern: "GET /healthz", where: here, role: anyone, handle: a.health},
		{pattern: "GET /readyz", where: here, role: anyone, handle: a.ready},
	}
}

// openAPI is generated from transport/api.go by: go test ./node/api -run OpenAPI -update
//
//go:embed openapi.json
var openAPI []byte

func describe(context.Context, *request) (*reply, error) { return ok(json.RawMessage(openAPI), nil) }
