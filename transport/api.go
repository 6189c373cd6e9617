package transport

import (
	"encoding/json"
	"time"

	"lanjobs/task"
	"lanjobs/task/apitype"
)

// The HTTP API. A node serves it on a Unix socket to the owner of the data folder, and on the cluster port to clients with a certificate. Any
// member accepts requests. It forwards writes, and reads that must be current, to the leader.
//
// The table in node/api/routes.go declares the routes, and /v1/openapi.json describes them. Package join adds POST /v1/join, /v1/pair and
// /v1/login, which admit a machine or client. They are served on the cluster port and need no certificate.
//
// A client has the role viewer, operator or admin. The node looks up the role again for every request. The owner of the Unix socket is
// always an admin. Viewers may read. Operators may also manage jobs, schedules and queues, and drain, resume and label machines. Only admins
// may manage tokens and clients and remove machines. Only the machine's owner may call init and leave.
//
// Bodies are strict JSON: UTF-8, exact field names, no duplicate fields and no trailing data. A null field counts as absent. A request that
// needs no body accepts none or {}.
//
// Query parameters follow these rules:
//   - Unknown and repeated parameters are refused, and so are most empty ones. A flag is written as name=1.
//   - A duration is a number of seconds, or has units (90s, 1h30m). since and until take a duration before now, or an RFC 3339 time.
//   - state, kind and label take comma-separated lists. A label is a condition, as in placement.require of a job file.
//   - limit is 1000 by default and at most 10,000. A page may be shorter. To continue, pass the response's field next as after.
//   - expect is the number of jobs that the caller expects to match. The request is refused if over 10 % more jobs match.
//   - Events come oldest first, and tail=N selects the newest N. kind=lease selects all lease events, and job may be JOB/STAGE/SHARDS.
//     A stream without from, after or since has only new events.
//   - consistency=stale lets a member answer from its own copy of the cluster's state.
//   - consistency=leader accepts only the leader's answer, and waits for a leader as a write does.
//
// Without a leader, a member answers reads from its own copy and sets HeaderStale. It then never answers "not found". Writes wait for a
// leader as long as HeaderWait allows. If a response is lost, repeat the request with the same HeaderRequestID. A different action with
// that id is executed as a new request, but submitting a different job with it fails with status 409.
//
// An error is a task.Problem, sent as application/problem+json. The statuses are 400 (invalid), 401 (unknown or removed client),
// 403 (not_allowed), 404 (not_found), 405 (wrong method), 409 (conflict, stale_token), 412 (If-Match is not supported), 413 (too_large),
// 429 and 503 (no_leader, with Retry-After) and 500 (internal).
const (
	ContentTypeSpec  = "application/vnd.lanjobs.spec+json"
	ContentTypeSpecs = "application/vnd.lanjobs.specs+x-ndjson"
	HeaderRequestID  = task.HeaderRequestID   // identifies a write request, so that retrying it is safe
	HeaderWait       = "Lanjobs-Wait-Seconds" // seconds that a write may wait for a leader: 0 to 60, 8 by default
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

// SubmitLine is one job in a bulk submission, encoded as a line of JSON. Each job is accepted or refused independently. The
// response comes when all are decided, and has one line per job in the same order. A retry with the same request ids creates no
// duplicate jobs. Jobs are queued in line order, unless the request was retried.
type SubmitLine struct {
	RequestID task.RequestID  `json:"request_id,omitempty"` // defaults to the id of the HTTP request plus the line number
	Spec      json.RawMessage `json:"spec"`                 // the parsed job file in canonical JSON
}

// SubmitAnswer is the result for one job of a bulk submission. It holds either a reply or an error.
type SubmitAnswer struct {
	*apitype.SubmitReply
	Problem *task.Problem `json:"problem,omitempty"`
}

// RetryBody selects the shards of a job that should run again.
type RetryBody struct {
	Stage     string       `json:"stage,omitempty"`      // empty means all stages
	Shards    []task.Range `json:"shards,omitempty"`     // empty means all shards that can be retried
	Dead      bool         `json:"dead,omitempty"`       // retry only failed shards, which is the default
	All       bool         `json:"all,omitempty"`        // run the whole job again
	FromStart bool         `json:"from_start,omitempty"` // discard the shards' checkpoints
	// Spec is a corrected task.Spec with the same stages and items. All attempts that start from now on use it.
	Spec json.RawMessage `json:"spec,omitempty"`
}

// ActReply is the result of an action on all jobs that match a filter. One request changes a limited number of jobs, so repeat
// the request while both Left and Changed are above 0.
type ActReply struct {
	Changed int           `json:"changed"`
	Left    int           `json:"left"`              // the number of matching jobs that remain to be changed
	Problem *task.Problem `json:"problem,omitempty"` // why the action failed for one of the jobs
}

// PriorityBody changes a job's priority.
type PriorityBody struct {
	Priority *int `json:"priority"` // 0 to 100; jobs with a higher priority start first
}

// TriggerBody starts an extra run of a schedule.
type TriggerBody struct {
	ScheduledFor string `json:"scheduled_for,omitempty"` // the run's planned date or time; the default is now
	// Params has other values for the parameters of this run. They cannot be files or folders.
	Params map[string]ParamValue `json:"params,omitempty"`
}

// QueueBody makes or changes a queue; absent fields keep their values.
type QueueBody struct {
	Max     *int          `json:"max,omitempty"` // how many shards may run at once; 0 means unlimited
	Balance *task.Balance `json:"balance,omitempty"`
	Paused  *bool         `json:"paused,omitempty"`
	// PerMachine is how many shards may run at once on one machine; 0 means unlimited.
	PerMachine *int `json:"per_machine,omitempty"`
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
	Tail   string `json:"tail,omitempty"` // the end of the output of a setup script that has failed on the machine
	// Items are the first items of the shards, if they have any. ItemCount counts all of them.
	Items     []string `json:"items,omitempty"`
	ItemCount int      `json:"item_count,omitempty"`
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

// LogProblem is the error for a log request if the machine with the log is unreachable. For a failed attempt it includes the last
// lines of output, which the cluster stores separately.
type LogProblem struct {
	task.Problem
	Tail string `json:"tail,omitempty"`
}

// StopBody is the body of POST /v1/process/stop.
type StopBody struct {
	StaysOff bool `json:"stays_off,omitempty"` // the node will not restart soon, so another machine should replace it as a voter
}
