package transport

import (
	"lanjobs/task"
	"lanjobs/task/wire"
)

// This file defines the messages between workers and the leader. They are encoded as MessagePack with field names. Unknown fields are skipped
// and missing fields are zero, so that neighbouring versions can work together.

// RegisterRequest tells the leader that a node has started or reconnected. Held lists the leases of attempts that are still running or not
// yet reported. The leader frees the node's other leases.
type RegisterRequest struct {
	Info        task.NodeInfo
	Incarnation uint64 // increases each time the node starts
	Held        wire.Tokens
	Load        task.Load
	Crashes     int // crashes since the last registration
	// Slept is how long the machine has slept since its last contact with the leader.
	Slept task.Millis
}

// RegisterReply answers a RegisterRequest.
type RegisterReply struct {
	Keep []task.Token // the leases that are still valid; the node must kill its other attempts immediately
}

// PollRequest is a worker's long poll for work. The leader responds when it has assignments or stop orders for the node, or when the poll
// times out. For a node without leases, the poll also serves as a heartbeat.
type PollRequest struct {
	Incarnation uint64
	Want        int         // the number of free slots; with 0 the worker waits only for stop orders
	Hold        task.Millis // how long the leader may delay an empty response
	Holding     wire.Tokens // the leases that the node has received; the leader sends missing assignments again
	Load        task.Load
	LogBackup   task.NodeID // the node that currently keeps a copy of this node's task output
	LogsRefused bool        // the backup node refuses to store more task output
}

// PollReply is the leader's answer to a worker's poll: new assignments, and orders to stop running attempts.
type PollReply struct {
	Assignments wire.Assignments
	Orders      []StopOrder
	Specs       []DigestedSpec // specs of the assignments not yet sent to this node in this term
	LogBackup   task.NodeID    // the node to which the worker should copy its task output, if any
	// Unregistered means that the leader does not know this start of the node, so the worker must register first.
	Unregistered bool
}

// DigestedSpec is a job's spec together with its hash. Assignments refer to the spec by that hash.
type DigestedSpec struct{ Digest, JSON string }

// StopOrder tells a worker to stop an attempt.
type StopOrder struct {
	Token  task.Token
	Reason task.StopReason
	Grace  task.Millis
}

// RenewRequest asks the leader to extend leases. The worker counts the new lease time from before it sent the request.
type RenewRequest struct {
	Incarnation uint64
	Tokens      wire.Tokens
	Load        task.Load
	Most        task.Millis // a node that is stopping sets this to shorten its leases to at most this duration
	Took        task.Millis // the round-trip time of the previous renewal; 0 if none has completed since the last request
}

// RenewReply answers a RenewRequest after the renewal is committed.
type RenewReply struct {
	Renewed      []Renewal
	Lost         []task.Token // leases that are no longer valid; the worker must kill their attempts immediately
	Orders       []StopOrder
	Unregistered bool
}

// Renewal is one renewed lease. The leader counts TTL from the commit, and the worker from before it sent the request.
type Renewal struct {
	Token task.Token
	TTL   task.Millis
}

// ReportRequest sends the results of finished attempts from a worker to the leader.
type ReportRequest struct {
	Incarnation uint64
	Reports     wire.Reports
}

// ReportReply has one error code for each report, and is sent after the commit. The code is empty if the report was accepted, now or earlier.
type ReportReply struct {
	Codes []string
}

// CheckpointRequest saves a shard's checkpoint, if the sender still holds the lease.
type CheckpointRequest struct {
	Ref   task.ShardRef
	Token task.Token
	Seq   uint64 // increases with each checkpoint, so that the leader recognises a retried request
	Data  []byte
}

// OutputRequest stores a named output value of a shard, if the sender still holds the lease.
type OutputRequest struct {
	Ref       task.ShardRef
	Token     task.Token
	RequestID task.RequestID // prevents a delayed duplicate request from overwriting a newer value
	Output    task.KV
}

// InputsRequest asks for the outputs of another stage of the same job. The responding node must know the caller's lease, which proves that
// its ledger is recent enough.
type InputsRequest struct {
	Job     task.JobID
	Token   task.Token
	Stage   string
	Name    string // the output to return; empty means all outputs
	Missing bool   // list the shards that did not succeed, instead of outputs
}

// InputsReply answers an InputsRequest, in shard order.
type InputsReply struct{ Inputs []task.Input }

// StateGetRequest reads a key from the state that a job's shards share. The responding node must know the caller's lease.
type StateGetRequest struct {
	Job   task.JobID
	Token task.Token
	Key   string
}

// StateValue is the value and version of a key in a job's shared state. Version 0 means that the key does not exist.
type StateValue struct {
	Version uint64
	Value   []byte
}

// StatePutRequest writes a key in a job's shared state, if the sender still holds its lease.
type StatePutRequest struct {
	Ref       task.ShardRef
	Token     task.Token
	RequestID task.RequestID
	Key       string
	Value     []byte
	IfVersion *uint64 // if set, the write succeeds only while the key has this version
}

// ProgressRequest carries a task's progress text, which the leader keeps in memory only.
type ProgressRequest struct {
	Ref   task.ShardRef
	Token task.Token
	Text  string
}

// RangeRequest asks which range of items a running shard should process. It can also report a cursor, from which on the task has started no
// item. The leader may then move those items to a new shard.
type RangeRequest struct {
	Ref       task.ShardRef
	Token     task.Token
	Cursor    int64
	HasCursor bool
	RequestID task.RequestID // makes it safe to retry a request that reports a cursor
}

// RangeReply has the range of items that the shard should process from now on.
type RangeReply struct{ Range task.ShardRange }

// SpecRequest fetches a job's spec; workers cache it by job.
type SpecRequest struct{ Job task.JobID }

// SpecReply has the canonical JSON of a job's spec.
type SpecReply struct {
	Name string
	JSON []byte
}

// APIRequest is an HTTP request that a member has authenticated and forwards to the leader.
type APIRequest struct {
	HTTPMethod string
	Path       string // the URL path, including the query
	Header     map[string]string
	Body       []byte
	By         string // the caller's name, for the audit log
	// Role is the caller's role according to the forwarding member. Client is the client's id, or "" for that member's
	// owner. ClientKey is the hash of the client's key. The leader checks both against its own ledger.
	Role, Client string
	ClientKey    []byte
}

// APIReply is the leader's HTTP response to a forwarded request.
type APIReply struct {
	Status int
	Header map[string]string
	Body   []byte
}

// LogRequest reads an attempt's output from the node that ran it, or from one that has a copy.
type LogRequest struct {
	Node      task.NodeID // the node that ran the attempt
	Execution task.ExecutionID
	Stream    string // "stdout" or "stderr"; empty means both, interleaved
	From      int64  // the byte offset at which to start reading
	Limit     int
	Tail      int         // if positive, return this many lines from the end instead
	To        int64       // the byte offset at which the tail ends; 0 means the end of the log
	Times     string      // if set, prefix each line with its time in this zone, such as "Z" or "+01:00"
	Hold      task.Millis // how long to wait for new output if the attempt is still running
}

// LogReply is a piece of an attempt's output. Done means that the attempt has ended and no more output follows.
type LogReply struct {
	Data  []byte
	From  int64
	Next  int64
	Done  bool
	Ended bool  // the log file is marked as complete
	Until int64 // when the last returned byte was printed, as cluster time in Unix milliseconds
}

// CopyLogRequest carries new task output from the calling node to the node that keeps its copies. Repeating it is harmless.
type CopyLogRequest struct{ Parts []task.LogPart }

// CopyLogReply has, for each part, the number of bytes that the receiver now stores. The sender continues from there.
type CopyLogReply struct{ Sizes []int64 }

// SearchLogsRequest searches the output of some attempts of one node for a text, ignoring case.
type SearchLogsRequest struct {
	Node       task.NodeID // the node that ran the attempts
	Executions []task.ExecutionID
	Text       string
	Limit      int // the maximum number of lines to return
}

// SearchLogsReply has the matching lines, in the order of the requested attempts. Missing lists the attempts whose output the node does not
// have.
type SearchLogsReply struct {
	Found   []FoundLine
	Missing []task.ExecutionID
}

// FoundLine is a line of task output that matches a search.
type FoundLine struct {
	Execution task.ExecutionID
	Offset    int64
	Time      int64 // cluster time in Unix milliseconds
	Text      string
}

// Ack is the response to calls that only need an acknowledgement.
type Ack struct {
	Seq uint64 // number of the saved checkpoint
}

// LeaveRequest takes the calling node out of the cluster.
type LeaveRequest struct {
	By    string
	Force bool // leave even if too few other voters respond; unreachable voters then lose their vote
}

// WhoRequest asks a member which node is the leader.
type WhoRequest struct{}

// WhoReply names the leader that the member knows. The id is empty if it knows none.
type WhoReply struct {
	Leader task.NodeID
}

// PingRequest asks a member for the last index of its Raft log.
type PingRequest struct{}

// PingReply has the last index of a member's Raft log, or 0 if the member keeps no log.
type PingReply struct {
	LastIndex, Applied, Term uint64
	Disk                     task.DiskTrouble
	Wall                     int64       // the member's wall clock in Unix milliseconds
	NoLeader                 task.Millis // how long the current or latest period without a leader lasted, if it caused an alert
}
