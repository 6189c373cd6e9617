package transport

import (
	"encoding/json"
	"time"

	"lanjobs/task"
)

// The HTTP API. A node serves it on a Unix socket to the owner of the data folder, and on the cluster port to clients with a certificate. Any
// member accepts requests. It forwards writes, and reads that must be current, to the leader.
//
//	GET    /v1/status?no_jobs                  Returns a task.ClusterView. no_jobs=1 omits the jobs, which is faster.
//	POST   /v1/jobs?dry_run=1                  Submits a job. Takes a task.Spec as ContentTypeSpec, or a YAML job file. Returns a task.SubmitReply with status
//	                                           201, or 200 if the job already existed. dry_run=1 only checks the job. To submit many jobs, send ContentTypeSpecs
//	                                           with one SubmitLine per job, without dry_run. The response then has status 200 and one SubmitAnswer per line.
//	GET    /v1/jobs?q,state,queue,name,label,dead,since,until,counts,limit,after   Returns a task.JobList, newest first. q matches part of a job's name, id,
//	                                           label values or submitter.
//	POST   /v1/jobs/cancel?expect,q,state,queue,name,label,dead,since,until   Cancels up to 200 matching jobs. Returns an ActReply.
//	POST   /v1/jobs/retry?expect,q,state,queue,name,label,dead,since,until   Retries the dead shards of up to 200 matching jobs. Returns an ActReply.
//	POST   /v1/jobs/pause?expect,q,state,queue,name,label,dead,since,until   Pauses up to 200 matching jobs. Returns an ActReply.
//	POST   /v1/jobs/resume?expect,q,state,queue,name,label,dead,since,until   Resumes up to 200 matching jobs. Returns an ActReply.
//	GET    /v1/jobs/{ref}                      Returns a task.JobView. ref is an id, a unique id prefix, or a name, which selects the newest such job.
//	DELETE /v1/jobs/{ref}?reason,grace         Cancels the job. Returns a task.JobView.
//	POST   /v1/jobs/{ref}/retry                Runs shards of the job again. Takes a RetryBody. Returns a task.JobView.
//	POST   /v1/jobs/{ref}/pause                Pauses the job: running shards finish, but no more start. Returns a task.JobView.
//	POST   /v1/jobs/{ref}/resume               Resumes a paused job. Returns a task.JobView.
//	POST   /v1/jobs/{ref}/priority             Changes the job's priority. Takes a PriorityBody. Returns a task.JobView.
//	GET    /v1/jobs/{ref}/spec?format=json     Returns a task.Spec with format=json, and otherwise the job file as submitted. Viewers may not read it, because it
//	                                           contains the values of environment variables.
//	GET    /v1/jobs/{ref}/shards?stage,shards,state,attempts,why,limit,after   Lists the job's shards. Returns a task.List[task.ShardView].
//	GET    /v1/jobs/{ref}/shards/{stage}/{n}   Returns a task.ShardView with the shard's attempts and the reason why it is not running.
//	GET    /v1/jobs/{ref}/shards/{stage}/{n}/attempts/{k}/log?stream,from,tail,to,times,hold,limit   Returns the raw output of attempt k, or of the newest
//	                                           attempt if k is 0. The Lanjobs-Log-* headers describe the returned part.
//	GET    /v1/jobs/{ref}/grep?q,stage,shards,limit   Finds the lines of the job's output that contain the text q. Returns a FoundOutput.
//	GET    /v1/jobs/{ref}/why?stage,shards     Explains why shards are not running. Returns a task.List[WhyView].
//	GET    /v1/jobs/{ref}/results?stage,shards,name,copies   Lists result files, by default those that no later stage uses. Returns a task.List[task.ResultView].
//	GET    /v1/jobs/{ref}/results/{stage}/{n}/{name...}?check   Downloads a result file, and supports the Range header. With check=1, all machines first verify
//	                                           their copies.
//	POST   /v1/jobs/{ref}/results/fetched      Allows the cluster to delete the results of a job that has ended. Returns a task.JobView.
//	POST   /v1/files/missing                   Finds out which files must be uploaded to this machine. Takes a FilesBody. Returns a MissingView.
//	PUT    /v1/files/{sum}?size,from           Uploads a file. The body is the file's content, starting at the byte offset given in from.
//	POST   /v1/files/copies                    Copies uploaded files to a second machine and waits for the copy. Takes a FilesBody. Returns a CopyView.
//	POST   /v1/files/offers                    Lets other machines read local files as job inputs. Only this machine's owner may call it. Takes an OfferBody.
//	                                           Returns a task.Home.
//	GET    /v1/jobs/{ref}/timeline?rows,stage,shards   Shows which machine ran which shard, and when. rows limits the number of shards (40 by default).
//	                                           Returns a task.Timeline.
//	GET    /v1/dead?q,queue,name,label,job,since,until,limit   Lists the permanently failed shards, grouped by how they failed, newest jobs first.
//	                                           Returns a task.List[task.DeadGroup].
//	GET    /v1/schedules?next,limit,after      Lists the schedules by name. next is the number of upcoming runs to show for each (1 by default).
//	                                           Returns a task.List[task.ScheduleView].
//	GET    /v1/schedules/{ref}?next            Returns a task.ScheduleView. ref is the schedule's name. next is the number of upcoming runs to show (5 by
//	                                           default, at most 100).
//	GET    /v1/schedules/{ref}/spec?format=json   Returns the schedule's job file as submitted, or as JSON.
//	DELETE /v1/schedules/{ref}                 Deletes the schedule but keeps its jobs. Returns a task.ScheduleView from before the deletion.
//	POST   /v1/schedules/{ref}/pause           Pauses the schedule. Returns a task.ScheduleView.
//	POST   /v1/schedules/{ref}/ack             Acknowledges the schedule's missed runs. Returns a task.ScheduleView.
//	POST   /v1/schedules/{ref}/resume          Resumes a paused schedule. Returns a task.ScheduleView.
//	POST   /v1/schedules/{ref}/trigger         Starts a run now. Takes a TriggerBody. Returns a task.SubmitReply, or status 409 if the schedule's overlap setting
//	                                           forbids another run.
//	GET    /v1/queues                          Lists the queues by name. Returns a task.List[task.QueueView].
//	GET    /v1/queues/{ref}                    Returns a task.QueueView. ref is the queue's name.
//	PATCH  /v1/queues/{ref}                    Creates the queue, or changes the given fields. Takes a QueueBody. Returns a task.QueueView.
//	DELETE /v1/queues/{ref}                    Deletes the queue. Returns a task.QueueView from before the deletion, or status 409 while unfinished jobs or
//	                                           schedules use the queue.
//	POST   /v1/queues/{ref}/pause              Pauses the queue: running shards finish, but no more start. Returns a task.QueueView.
//	POST   /v1/queues/{ref}/resume             Resumes a paused queue. Returns a task.QueueView.
//	GET    /v1/alerts?state,since              Lists the open alerts, then those that have ended since the given time. state may be open or ended.
//	                                           Returns a task.List[task.Alert].
//	POST   /v1/alerts/{ref}/ack                Stops the reminders for an alert. Returns a task.Alert.
//	GET    /v1/silences                        Lists the silences, which suppress alert messages. Returns a task.List[task.Silence].
//	POST   /v1/silences                        Suppresses the messages about some alerts for a while. Takes a SilenceBody. Returns a task.Silence.
//	DELETE /v1/silences/{ref}                  Ends a silence, so that its alerts are sent again.
//	GET    /v1/rules                           Lists the rules that open alerts. Returns a task.List[task.AlertRule].
//	PATCH  /v1/rules/{ref}                     Changes an alert rule. Takes a RuleBody. Returns a task.AlertRule.
//	GET    /v1/channels                        Lists the notification channels by name, with secrets hidden. Returns a task.List[task.Channel].
//	GET    /v1/channels/{ref}                  Shows one notification channel. Returns a task.Channel.
//	PUT    /v1/channels/{ref}                  Creates the channel, or changes the given fields. Takes a ChannelBody. Returns a task.Channel.
//	DELETE /v1/channels/{ref}                  Deletes the channel. Returns a task.Channel from before the deletion.
//	POST   /v1/channels/{ref}/test             Sends a test message. Returns a task.Channel, or status 409 if the receiver did not accept the message.
//	GET    /v1/nodes?all=1                     Lists the machines. all=1 includes those that have left. Returns a task.List[task.NodeView].
//	GET    /v1/nodes/{ref}                     Returns a task.NodeView. ref is the machine's name, its UUID or a unique prefix.
//	GET    /v1/nodes/{ref}/leases              Lists the attempts that run on the machine. Returns a task.List[task.LeaseView].
//	POST   /v1/nodes/{ref}/drain               Gives the machine no new work and moves its work away. Takes a DrainBody. Returns a task.NodeView.
//	POST   /v1/nodes/{ref}/resume              Lets a drained machine take work again. Returns a task.NodeView.
//	POST   /v1/nodes/{ref}/clear               Forgets the machine's crashes and clears its "unstable" state. Returns a task.NodeView.
//	POST   /v1/nodes/{ref}/wake                Makes the other machines send Wake-on-LAN packets, even without a leader. Returns a WakeView.
//	POST   /v1/nodes/{ref}/label               Sets or removes labels of the machine. Takes a LabelBody. Returns a task.NodeView.
//	POST   /v1/nodes/{ref}/role                Sets whether the machine should be a Raft voter. Takes a RoleBody. Returns a task.NodeView.
//	DELETE /v1/nodes/{ref}?force               Removes the machine from the cluster. Returns a task.NodeView.
//	GET    /v1/events?from,after,job,stage,shards,node,kind,since,until,tail,limit,follow=1   Reads the audit log. Returns a task.List[task.Event], or with
//	                                           follow=1 a stream of JSON lines.
//	GET    /v1/history?steps                   Shows the cluster's activity during the last day, in 48 steps by default. Returns a task.History.
//	GET    /v1/metrics                         Returns the cluster's metrics in the Prometheus text format. Only the leader supplies them, so they are current.
//	GET    /metrics                            Returns this machine's metrics in the Prometheus text format. The leader adds the cluster's metrics.
//	POST   /v1/tokens                          Creates a join or login token, which is shown only this once. Takes a TokenBody. Returns a TokenView.
//	GET    /v1/tokens                          Lists the tokens without their secrets. Returns a task.List[TokenView].
//	DELETE /v1/tokens/{id}                     Revokes a token.
//	GET    /v1/pairings                        Lists the machines and people that wait for approval. Returns a task.List[PairingView].
//	POST   /v1/pairings                        Finds the machine or person that shows a pairing code. Takes a PairCodeBody. Returns a PairingView with the id
//	                                           needed for approval, or status 403.
//	POST   /v1/pairings/{id}/approve           Admits the waiting machine or person. Takes a PairDecision. Returns a PairingView.
//	DELETE /v1/pairings/{id}                   Refuses the waiting machine or person.
//	GET    /v1/clients                         Lists the clients in the order of their admission. Returns a task.List[ClientView].
//	DELETE /v1/clients/{ref}                   Revokes a client's access immediately. ref is the client's id or unique name. Returns a ClientView from before the
//	                                           deletion.
//	DELETE /v1/clients/self                    Revokes the caller's own access. Returns a ClientView.
//	GET    /v1/openapi.json                    Returns the description of this API in OpenAPI 3.1.
//	GET    /v1/whoami                          Returns a WhoView with the caller's name and role.
//	POST   /v1/init                            Makes a standalone node the first member of a new cluster. Takes an InitBody. Returns an InitView.
//	POST   /v1/leave                           Makes this machine leave the cluster. Takes a LeaveBody.
//	POST   /v1/doctor                          Checks machines and their network, by default only this machine. Takes a DoctorBody.
//	                                           Returns a task.List[task.DoctorView].
//	GET    /v1/process                         Describes the node's process. Returns a ProcessView.
//	POST   /v1/process/stop                    Releases this node's shards to other machines and stops the node. Takes a StopBody. Returns a ProcessView.
//	GET    /v1/backup                          Returns one line of JSON (a BackupHead) and then a snapshot of the cluster's state. Only this machine's owner may
//	                                           call it, because the snapshot contains the cluster's key. SealBackup encrypts the response into a file.
//	GET    /v1/recover                         Shows which machines are reachable, and whether the quorum is lost. Returns a RecoverView.
//	POST   /v1/recover                         Recovers the cluster with this machine as its only voter. Takes a RecoverBody. Returns a RecoverView from before
//	                                           the recovery.
//	POST   /v1/join                            Admits a machine that has a join token. It is served on the cluster port and needs no certificate (package join).
//	POST   /v1/pair                            Requests access with a pairing code. It is served like /v1/join.
//	POST   /v1/login                           Admits a client that has a login token. It is served like /v1/join.
//	GET    /healthz                            Succeeds while the process runs. It needs no login.
//	GET    /readyz                             Succeeds if this member knows a leader. It needs no role.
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
