package transport

import (
	"encoding/json"
	"time"

	"lanjobs/task"
)

// The HTTP API. A node serves it on a Unix socket to the owner of the data folder, and on the cluster port to clients with a certificate. Any
// member accepts requests. It forwards writes, and reads that must be current, to the leader.
//
//	GET    /v1/status?no_jobs                  task.ClusterView; no_jobs=1 leaves out its jobs, which is faster
//	POST   /v1/jobs?dry_run=1                  body: ContentTypeSpec (canonical JSON of a task.Spec) or YAML; task.SubmitReply, 201 or 200 if it existed
//	                                           body: ContentTypeSpecs, many jobs, a SubmitLine each: a SubmitAnswer a line, 200; without dry_run
//	GET    /v1/jobs?q,state,queue,name,label,dead,since,until,counts,limit,after   task.JobList, newest first; q = part of name, id, label value or submitter
//	POST   /v1/jobs/cancel?expect,q,state,queue,name,label,dead,since,until   cancel up to 200 matching jobs; ActReply
//	POST   /v1/jobs/retry?expect,q,state,queue,name,label,dead,since,until    run the dead shards of up to 200 matching jobs again
//	POST   /v1/jobs/pause?expect,q,state,queue,name,label,dead,since,until
//	POST   /v1/jobs/resume?expect,q,state,queue,name,label,dead,since,until
//	GET    /v1/jobs/{ref}                      task.JobView; ref = id, name (the newest of that name), or unique id prefix
//	DELETE /v1/jobs/{ref}?reason,grace         cancel; task.JobView
//	POST   /v1/jobs/{ref}/retry                RetryBody; task.JobView
//	POST   /v1/jobs/{ref}/pause                start no more shards, but let running ones finish; task.JobView
//	POST   /v1/jobs/{ref}/resume               task.JobView
//	POST   /v1/jobs/{ref}/priority             PriorityBody; task.JobView
//	GET    /v1/jobs/{ref}/spec?format=json     the job file as submitted, or the task.Spec; not for viewers: it has the values of env
//	GET    /v1/jobs/{ref}/shards?stage,shards,state,attempts,why,limit,after   task.List[task.ShardView]
//	GET    /v1/jobs/{ref}/shards/{stage}/{n}   task.ShardView, with its attempts and why it does not run
//	GET    /v1/jobs/{ref}/shards/{stage}/{n}/attempts/{k}/log?stream,from,tail,to,times,hold,limit   raw output; k = 0 the newest; see HeaderLog…
//	GET    /v1/jobs/{ref}/grep?q,stage,shards,limit   FoundOutput: the lines of the job's output that contain the text q
//	GET    /v1/jobs/{ref}/why?stage,shards     task.List[WhyView]
//	GET    /v1/jobs/{ref}/results?stage,shards,name,copies   task.List[task.ResultView]; without stage, the results that no later stage uses
//	GET    /v1/jobs/{ref}/results/{stage}/{n}/{name...}?check   the file, with Range; check = all machines read their copies first
//	POST   /v1/jobs/{ref}/results/fetched      the results of a job that has ended may be cleaned up; task.JobView
//	POST   /v1/files/missing                   FilesBody; MissingView: which files must be uploaded to this machine
//	PUT    /v1/files/{sum}?size,from           body: the bytes of the file, from an offset on
//	POST   /v1/files/copies                    FilesBody; CopyView, once a second machine has them
//	POST   /v1/files/offers                    OfferBody; task.Home. Only for the owner of this machine
//	GET    /v1/jobs/{ref}/timeline?rows,stage,shards   task.Timeline: which machine had which shard, and when; at most rows shards, 40 by default
//	GET    /v1/dead?q,queue,name,label,job,since,until,limit   task.List[task.DeadGroup]: dead shards, grouped by how they failed, newest jobs first
//	GET    /v1/schedules?next,limit,after      task.List[task.ScheduleView] by name; next = how many coming times of each, 1 by default
//	GET    /v1/schedules/{ref}?next            task.ScheduleView; next = 5 by default, 100 at most; ref = its name
//	GET    /v1/schedules/{ref}/spec?format=json   the schedule's job file as submitted, or as JSON
//	DELETE /v1/schedules/{ref}                 task.ScheduleView as it was before the deletion; its jobs stay
//	POST   /v1/schedules/{ref}/pause           task.ScheduleView
//	POST   /v1/schedules/{ref}/ack             acknowledge the missed runs; task.ScheduleView
//	POST   /v1/schedules/{ref}/resume          task.ScheduleView
//	POST   /v1/schedules/{ref}/trigger         TriggerBody: start a run now; task.SubmitReply, or 409 if the overlap rule forbids it
//	GET    /v1/queues                          task.List[task.QueueView] by name
//	GET    /v1/queues/{ref}                    task.QueueView; ref = its name
//	PATCH  /v1/queues/{ref}                    QueueBody: create the queue, or change the given fields; task.QueueView
//	DELETE /v1/queues/{ref}                    task.QueueView as it was before the deletion; 409 while unfinished jobs or schedules use it
//	POST   /v1/queues/{ref}/pause              start no more shards of the queue's jobs, but let running ones finish; task.QueueView
//	POST   /v1/queues/{ref}/resume             task.QueueView
//	GET    /v1/alerts?state,since              task.List[task.Alert]: open ones first, then those that have ended since then; state = open, ended
//	POST   /v1/alerts/{ref}/ack                stop the reminders for this alert; task.Alert
//	GET    /v1/silences                        task.List[task.Silence]
//	POST   /v1/silences                        SilenceBody: no messages about these alerts for a while; task.Silence
//	DELETE /v1/silences/{ref}                  end the silence
//	GET    /v1/rules                           task.List[task.AlertRule]: when an alert opens
//	PATCH  /v1/rules/{ref}                     RuleBody; task.AlertRule
//	GET    /v1/channels                        task.List[task.Channel] by name: where messages about alerts go; without the secrets of their URLs
//	GET    /v1/channels/{ref}                  task.Channel
//	PUT    /v1/channels/{ref}                  ChannelBody: create the channel, or change the given fields; task.Channel
//	DELETE /v1/channels/{ref}                  task.Channel as it was before the deletion
//	POST   /v1/channels/{ref}/test             sends a message now; task.Channel, or 409 if the service did not accept it
//	GET    /v1/nodes?all=1                     task.List[task.NodeView]; all=1 includes machines that have left
//	GET    /v1/nodes/{ref}                     task.NodeView; ref = name, UUID or unique prefix
//	GET    /v1/nodes/{ref}/leases              task.List[task.LeaseView]: the attempts that run on the machine
//	POST   /v1/nodes/{ref}/drain               DrainBody; task.NodeView
//	POST   /v1/nodes/{ref}/resume              task.NodeView
//	POST   /v1/nodes/{ref}/clear               forget the machine's crashes and clear its "unstable" state; task.NodeView
//	POST   /v1/nodes/{ref}/wake                have the others send Wake-on-LAN packets, also without a leader; WakeView
//	POST   /v1/nodes/{ref}/label               LabelBody; task.NodeView
//	POST   /v1/nodes/{ref}/role                RoleBody: whether the machine should vote; task.NodeView
//	DELETE /v1/nodes/{ref}?force               remove from the cluster; task.NodeView
//	GET    /v1/events?from,after,job,stage,shards,node,kind,since,until,tail,limit,follow=1   task.List[task.Event], or with follow a stream of JSON lines
//	GET    /v1/history?steps                   task.History: what waited, ran and ended during the last day; 48 steps by default
//	GET    /v1/metrics                         the cluster in the text format of Prometheus; from the leader only, so there are no old numbers
//	GET    /metrics                            this machine in the same format, and if it leads also the cluster
//	POST   /v1/tokens                          TokenBody; TokenView including the secret token, which is never shown again
//	GET    /v1/tokens                          task.List[TokenView]
//	DELETE /v1/tokens/{id}                     revoke a token
//	GET    /v1/pairings                        task.List[PairingView]: machines and people that wait for approval
//	POST   /v1/pairings                        PairCodeBody: find the applicant that shows this code; PairingView with its id, or 403
//	POST   /v1/pairings/{id}/approve           PairDecision: approve the applicant; PairingView
//	DELETE /v1/pairings/{id}                   refuse the applicant
//	GET    /v1/clients                         task.List[ClientView] in order of admission
//	DELETE /v1/clients/{ref}                   revoke a client's access immediately; ref = its id or unique name; ClientView as it was before the deletion
//	DELETE /v1/clients/self                    the asking client gives up its own access; ClientView
//	GET    /v1/openapi.json                    this list and its types as OpenAPI 3.1
//	GET    /v1/whoami                          WhoView: the caller's name and role
//	POST   /v1/init                            InitBody; InitView: a standalone node becomes the first member of a new cluster
//	POST   /v1/leave                           LeaveBody
//	POST   /v1/doctor                          DoctorBody: checks of machines and their network, of this one by default; task.List[task.DoctorView]
//	GET    /v1/process                         ProcessView
//	POST   /v1/process/stop                    StopBody; release this node's shards to other machines and stop the node; ProcessView
//	GET    /v1/backup                          the state as of one entry: a line of JSON, BackupHead, then a snapshot. It holds the cluster's key:
//	                                           only for the owner of this machine; SealBackup makes a file of it
//	GET    /v1/recover                         RecoverView: which machines are reachable, and whether a quorum is lost
//	POST   /v1/recover                         RecoverBody: continue the cluster with this machine as its only voter; RecoverView from before the recovery
//	POST   /v1/join                            on the cluster port, without a client certificate: see package join
//	POST   /v1/pair                            on the cluster port, without a client certificate: see package join
//	POST   /v1/login                           on the cluster port, without a client certificate: see package join
//	GET    /healthz                            succeeds while the process runs; needs no login
//	GET    /readyz                             succeeds if this member knows a leader; needs no role
//
// Roles. A client is a viewer, an operator or an admin. The role is looked up in the ledger for every request, and the owner of the socket is
// always an admin. Viewers may read. Operators may also manage jobs, schedules and queues, and drain, resume and label machines. Only admins
// may manage tokens and clients and remove machines. Only the machine's owner may call init and leave.
//
// Bodies are strict JSON: UTF-8, exact field names, no duplicate fields and no trailing data. A null field counts as absent. A request that
// needs no body accepts none or {}.
//
// Parameters. Unknown, empty and repeated parameters are refused. Flags are written name=1. Durations are seconds, or as in job files (90s,
// 1h30m). since and until take a duration before now, or RFC 3339. state, kind and label take comma-separated lists. kind=lease selects all
// lease events, and label is a condition as in placement.require. For events, job may be JOB/STAGE/SHARDS. limit is 1000 by default and at
// most 10,000. A page may be shorter; pass its next as ?after= to continue. Events come oldest first, and tail=N selects the newest N. A
// stream without from, after or since has only new events. consistency=stale lets this member answer from its own copy.
//
// Without a leader, reads are answered from this member's copy with HeaderStale, but never "not found", and writes wait as long as
// HeaderWait says. If an answer is lost, repeat the request with the same HeaderRequestID. A different action under the same id is executed
// as a new one, and a different job is refused with 409.
//
// Errors are application/problem+json of a task.Problem: 400 invalid, 401 unknown or removed client, 403 not_allowed, 404 not_found, 405,
// 409 conflict and stale_token, 412 If-Match (not supported), 413 too_large, 429 and 503 no_leader (with Retry-After), 500 internal.
const (
	ContentTypeSpec  = "application/vnd.lanjobs.spec+json"
	ContentTypeSpecs = "application/vnd.lanjobs.specs+x-ndjson"
	HeaderRequestID  = task.HeaderRequestID   // identifies a write request, so that retrying it is safe
	HeaderWait       = "Lanjobs-Wait-Seconds" // how long a write may wait for a leader, 0 to 60; 8 by default
	HeaderIndex      = "Lanjobs-Index"        // the last Raft index that the responding node has applied
	HeaderLeader     = "Lanjobs-Leader"       // the node id of the leader
	HeaderStale      = "Lanjobs-Stale-Seconds"
	HeaderLogFrom    = "Lanjobs-Log-From"    // the byte offset at which the returned output begins
	HeaderLogNext    = "Lanjobs-Log-Next"    // the byte offset from which to continue reading
	HeaderLogDone    = "Lanjobs-Log-Done"    // "true" if the attempt has ended and no more output follows
	HeaderLogAttempt = "Lanjobs-Log-Attempt" // execution id of the attempt shown
	HeaderLogCopy    = "Lanjobs-Log-Copy"    // set if the output is a backup copy; tells the user its source and what may be missing
)

// Limits for a request that submits many jobs at once.
const (
	MaxSubmitLines = 1000
	MaxSubmitBytes = 16 << 20
)

// SubmitLine is one line of a ContentTypeSpecs body: one job as JSON. Each job is accepted or refused independently. The answer has one
// line per job, in the same order, and comes when all are decided. Repeating the request with its HeaderRequestID, or with RequestID in
// every line, submits no job twice. Jobs are queued in line order, unless the request was repeated.
type SubmitLine struct {
	RequestID task.RequestID  `json:"request_id,omitempty"` // defaults to the id of the HTTP request plus the line number
	Spec      json.RawMessage `json:"spec"`                 // the job's spec in canonical JSON
}

// SubmitAnswer is the result for one job of a bulk submission. It holds either a reply or an error.
type SubmitAnswer struct {
	*task.SubmitReply
	Problem *task.Problem `json:"problem,omitempty"`
}

// RetryBody selects the shards of a job that should run again.
type RetryBody struct {
	Stage     string       `json:"stage,omitempty"`      // empty means all stages
	Shards    []task.Range `json:"shards,omitempty"`     // empty means all shards that can be retried
	Dead      bool         `json:"dead,omitempty"`       // retry only failed shards, which is the default
	All       bool         `json:"all,omitempty"`        // run the whole job again
	FromStart bool         `json:"from_start,omitempty"` // discard the shards' checkpoints
}

// ActReply is the result of an action on all jobs that match a filter. The request says how many jobs the user saw (expect), and is refused
// if clearly more match now. Repeat it while both Left and Changed are above 0.
type ActReply struct {
	Changed int           `json:"changed"`
	Left    int           `json:"left"`              // jobs that the action would still change
	Problem *task.Problem `json:"problem,omitempty"` // why the action failed for one of the jobs
}

// PriorityBody changes a job's priority.
type PriorityBody struct {
	Priority *int `json:"priority"` // 0 to 100; jobs with a higher priority start first
}

// TriggerBody starts an extra run of a schedule.
type TriggerBody struct {
	ScheduledFor string `json:"scheduled_for,omitempty"` // the run's planned date or time; the default is now
}

// QueueBody makes or changes a queue; absent fields keep their values.
type QueueBody struct {
	Max     *int          `json:"max,omitempty"` // how many shards may run at once; 0 means unlimited
	Balance *task.Balance `json:"balance,omitempty"`
	Paused  *bool         `json:"paused,omitempty"`
}

// ChannelBody creates or changes a notification channel. Absent fields keep their values.
type ChannelBody struct {
	URL  *string        `json:"url,omitempty"`
	Min  *task.Severity `json:"min,omitempty"`  // the lowest alert severity to send: high or low (the default)
	Only *task.Subject  `json:"only,omitempty"` // which alerts to send; empty means all
}

// SilenceBody keeps alerts from being sent for a while.
type SilenceBody struct {
	Only       task.Subject `json:"only"`
	ForSeconds float64      `json:"for_seconds"`
	Reason     string       `json:"reason,omitempty"`
}

// RuleBody changes an alert rule. Absent fields keep their values.
type RuleBody struct {
	Severity     *task.Severity `json:"severity,omitempty"`      // an empty string restores the default severity
	AfterSeconds *float64       `json:"after_seconds,omitempty"` // 0 restores the default delay
}

// WhyView gives one reason why shards are not running, and a possible fix.
type WhyView struct {
	Stage  string `json:"stage"`
	Shards string `json:"shards"`
	Node   string `json:"node,omitempty"` // empty if the reason does not concern a particular machine
	Why    string `json:"why"`
	Fix    string `json:"fix,omitempty"`
}

// FoundOutput is the result of a text search in a job's output.
type FoundOutput struct {
	Lines []OutputLine `json:"lines"`          // sorted by stage, shard and attempt
	More  bool         `json:"more,omitempty"` // the search stopped at the result limit
	Note  string       `json:"note,omitempty"` // tells the user which output could not be searched
}

// OutputLine is a line of an attempt's output.
type OutputLine struct {
	Stage   string    `json:"stage"`
	Shard   int       `json:"shard"`
	Attempt int       `json:"attempt"`
	Offset  int64     `json:"offset"` // the line's byte offset, usable as the from parameter of a log request
	Time    time.Time `json:"time"`
	Text    string    `json:"text"`
}

// LogProblem is the error for a log request if the machine with the log is unreachable. It includes the last lines of a failed attempt,
// which the ledger stores.
type LogProblem struct {
	task.Problem
	Tail string `json:"tail,omitempty"`
}

// StopBody is the body of POST /v1/process/stop.
type StopBody struct {
	StaysOff bool `json:"stays_off,omitempty"` // the node will not restart soon, so another machine should replace it as a voter
}
