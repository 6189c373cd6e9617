package transport

import (
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/format/wire"
)

// This file defines the messages between workers and the leader. They are encoded as MessagePack with field names. Unknown fields are skipped
// and missing fields are zero, so that neighbouring versions can work together. A field that is renamed in Go keeps its
// released name in a codec tag.

// RegisterRequest tells the leader that a node has started or reconnected. Held lists the leases of attempts that are still running or not
// yet reported. The leader frees the node's other leases.
type RegisterRequest struct {
	Info        task.NodeInfo
	Incarnation uint64 // increases each time the node starts
	Held        wire.Fences
	Load        task.Load
	Crashes     int // crashes since the last registration
	// Slept is how long the machine has slept since its last contact with the leader.
	Slept task.Millis
	// CrashesInARow leaves out losses of power, and crashes before a clean stop or a calm time.
	CrashesInARow int `codec:",omitempty" wire:"later"`
	// FirstOfBoot is the node's first incarnation since its machine has started, or 0 if that is not known.
	FirstOfBoot uint64 `codec:",omitempty" wire:"later"`
}

// RegisterReply tells a node that has registered with the leader which leases it keeps.
type RegisterReply struct {
	Keep []task.Fence // the leases that are still valid; the node must kill its other attempts immediately
	// Yield has the node's rules for yielding. It is nil if the node never had any.
	Yield *YieldNews `codec:",omitempty" wire:"later"`
}

// PollRequest is a worker's long poll for work. The leader responds when the node should start or stop attempts, or when the poll
// times out. For a node without leases, the poll also serves as a heartbeat.
type PollRequest struct {
	Incarnation uint64
	Want        int         // how many more attempts the worker can run; with 0 it waits only for orders to stop attempts
	Hold        task.Millis // how long the leader may delay an empty response
	Holding     wire.Fences // the leases that the node has received; the leader resends any others that it has granted
	Load        task.Load
	LogBackup   task.NodeID // the node that currently keeps a copy of this node's task output
	LogsRefused bool        // the backup node refuses to store more task output
	// Yield is nil if the node has no rules for yielding.
	Yield *task.YieldReport `codec:",omitempty" wire:"later"`
	// Frozen means that the machine is stopped again and again without notice.
	Frozen bool `codec:",omitempty" wire:"later"`
}

// PollReply is the leader's answer to a worker's poll. It says which attempts to start and which to stop.
type PollReply struct {
	Assignments wire.Assignments
	Orders      []StopOrder
	Specs       []DigestedSpec // the job specs that the new attempts need, unless this leader has already sent them
	LogBackup   task.NodeID    // the node to which the worker should copy its task output, if any
	// Unregistered means that the leader has no registration for the node's current process, so the worker must register first.
	Unregistered bool
	// Yield is set if the node does not follow its latest rules for yielding.
	Yield *YieldNews `codec:",omitempty" wire:"later"`
	// Limits has the time limits of the attempts whose job was updated.
	Limits []AttemptLimits `codec:",omitempty" wire:"later"`
}

// AttemptLimits tells a worker how long an attempt may run. A limit that is shorter than the attempt's own has no effect.
type AttemptLimits struct {
	Fence  task.Fence
	Limits task.TimeLimits
}

// DigestedSpec is a job spec (the parsed job file) with its hash. When the leader assigns a shard, it names the spec by that
// hash.
type DigestedSpec struct{ Digest, JSON string }

// StopOrder tells a worker to stop an attempt.
type StopOrder struct {
	Fence  task.Fence `codec:"Token"`
	Reason task.StopReason
	Grace  task.Millis
}

// RenewRequest asks the leader to extend leases. The worker counts the new lease time from before it sent the request.
type RenewRequest struct {
	Incarnation uint64
	Fences      wire.Fences `codec:"Tokens"`
	Load        task.Load
	Most        task.Millis // an upper limit for the renewed lease time, set by a node that is shutting down
	Took        task.Millis // the round-trip time of the previous lease renewal; 0 if there is no new measurement
	// Full lists the leases with "ttl: auto" that are renewed for their longest time.
	Full wire.Fences `codec:",omitempty" wire:"later"`
}

// RenewReply tells a worker which leases were renewed and which are lost. It is sent after Raft has committed the renewal.
type RenewReply struct {
	Renewed      []Renewal
	Lost         []task.Fence // leases that are no longer valid; the worker must kill their attempts immediately
	Orders       []StopOrder
	Unregistered bool
	// Limits has the time limits of the attempts whose job was updated.
	Limits []AttemptLimits `codec:",omitempty" wire:"later"`
}

// Renewal is one renewed lease. The worker counts TTL from before its request and the leader from the commit, so the worker's
// ends first.
type Renewal struct {
	Fence task.Fence `codec:"Token"`
	TTL   task.Millis
}

// ReportRequest sends the results of finished attempts from a worker to the leader.
type ReportRequest struct {
	Incarnation uint64
	Reports     wire.Reports
	// Unstarted is true if all reports are of attempts that waited too long for a slot.
	Unstarted bool `codec:",omitempty" wire:"later"`
	// Yields is true if the machine yields to its owner. The poll that says so may arrive later.
	Yields bool `codec:",omitempty" wire:"later"`
}

// ReportReply has an error code for each reported attempt, empty if the report was accepted now or earlier. It is sent after the
// commit.
type ReportReply struct {
	Codes []string
}

// CheckpointRequest saves a shard's checkpoint, if the sender still holds the lease.
type CheckpointRequest struct {
	Ref   task.ShardRef
	Fence task.Fence `codec:"Token"`
	Seq   uint64     // increases with each checkpoint, so that the leader recognises a retried request
	Data  []byte

	// These fields are those of task.CheckpointSave.
	Output  []byte                `codec:",omitempty"`
	Files   *task.CheckpointFiles `codec:",omitempty"`
	Unsaved task.Unsaved

	AfterStop bool `codec:",omitempty"`
}

// CheckpointFileRequest says that a task has written into the file LANJOBS_CHECKPOINT.
type CheckpointFileRequest struct {
	Ref   task.ShardRef
	Fence task.Fence
}

// ObstacleRequest says why checkpoint_every does not save a task's state.
type ObstacleRequest struct {
	Ref      task.ShardRef
	Fence    task.Fence
	Obstacle task.Obstacle
}

// OutputRequest stores a named output value of a shard, if the sender still holds the lease.
type OutputRequest struct {
	Ref       task.ShardRef
	Fence     task.Fence     `codec:"Token"`
	RequestID task.RequestID // prevents a delayed duplicate request from overwriting a newer value
	Output    task.KV
}

// InputsRequest asks for the outputs of another stage of the same job. A node answers only if it knows the caller's lease, which
// proves that its copy of the cluster's state is recent enough.
type InputsRequest struct {
	Job     task.JobID
	Fence   task.Fence `codec:"Token"`
	Stage   string
	Name    string // the output to return; empty means all outputs
	Missing bool   // list the shards that did not succeed, instead of outputs
}

// InputsReply lists the requested outputs of a stage, in shard order.
type InputsReply struct{ Inputs []task.Input }

// StateGetRequest reads a key from the state that a job's shards share. A node answers only if it knows the caller's lease.
type StateGetRequest struct {
	Job   task.JobID
	Fence task.Fence `codec:"Token"`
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
	Fence     task.Fence `codec:"Token"`
	RequestID task.RequestID
	Key       string
	Value     []byte
	IfVersion *uint64 // if set, the write succeeds only while the key has this version
}

// ProgressRequest carries a task's progress text, which the leader keeps in memory only.
type ProgressRequest struct {
	Ref   task.ShardRef
	Fence task.Fence `codec:"Token"`
	Text  string
	// Download is set while the attempt fetches the files that it needs to start, and once more when it has them.
	Download *task.Download `codec:",omitempty" wire:"later"`
}

// ProgressReply answers a ProgressRequest.
type ProgressReply struct {
	// Move asks the node to end the attempt with task.EndMoved, unless it has all its files by now.
	Move bool `codec:",omitempty"`
}

// RangeRequest asks which range of items a running shard should process. The optional Cursor says that the task has not started
// that item or any later one. The leader may then move those items to a new shard.
type RangeRequest struct {
	Ref       task.ShardRef
	Fence     task.Fence `codec:"Token"`
	Cursor    int64
	HasCursor bool
	RequestID task.RequestID // makes it safe to retry a request that reports a cursor
}

// RangeReply has the range of items that the shard should process from now on.
type RangeReply struct{ Range task.ShardRange }

// NextRequest finishes the item that a task is working on, and asks for another.
type NextRequest struct {
	Ref   task.ShardRef
	Fence task.Fence
	Step  task.Step
}

// NextReply answers a NextRequest.
type NextReply struct{ task.Handout }

// SpecRequest fetches a job spec (the parsed job file). Workers cache the result for each job.
type SpecRequest struct{ Job task.JobID }

// SpecReply has a parsed job file in canonical JSON.
type SpecReply struct {
	Name string
	JSON []byte
	// Digest is the hash of this spec. It differs from that of an assignment if the job was updated since.
	Digest string `codec:",omitempty" wire:"later"`
}

// APIRequest is an HTTP request that a member has authenticated and forwards to the leader.
type APIRequest struct {
	HTTPMethod string
	Path       string // the URL path, including the query
	Header     map[string]string
	Body       []byte
	By         string // the caller's name, for the audit log
	// These fields identify the caller of a forwarded request. Client is the client's id, or "" for the owner of the forwarding machine.
	// ClientKey is the hash of the client's public key. For a client, the leader checks the key and looks up the role again.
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
	Stream    string      `codec:",omitempty"` // "stdout" or "stderr"; empty means both, interleaved
	From      int64       `codec:",omitempty"` // the byte offset at which to start reading
	Limit     int         `codec:",omitempty"`
	Tail      int         `codec:",omitempty"` // if positive, return this many lines from the end of the log
	To        int64       `codec:",omitempty"` // with Tail, the byte offset to treat as the end of the log; 0 means the real end
	Times     string      `codec:",omitempty"` // if set, prefix each line with its time in this zone, such as "Z" or "+01:00"
	Hold      task.Millis `codec:",omitempty"` // how long to wait for new output if the attempt is still running
	Keep      bool        `codec:",omitempty"` // the reader needs all output from From on, so the task must wait for it
	Typed     bool        `codec:",omitempty"` // the reader wants a gap as LogReply.Dropped, and not as a line
	// Find asks for the lines that contain this text, in upper or lower case, instead of Data. Limit then counts these lines.
	Find string `codec:",omitempty"`
}

// LogReply is a piece of an attempt's output. Done means that the attempt has ended and no more output follows.
type LogReply struct {
	Data  []byte `codec:",omitempty"`
	From  int64  `codec:",omitempty"`
	Next  int64  `codec:",omitempty"`
	Done  bool   `codec:",omitempty"`
	Ended bool   `codec:",omitempty"` // the log file is marked as complete
	Until int64  `codec:",omitempty"` // when the last returned byte was printed, as cluster time in Unix milliseconds
	// Typed confirms LogRequest.Typed. Dropped bytes are then missing before Data.
	Typed   bool  `codec:",omitempty"`
	Dropped int64 `codec:",omitempty"`
	// Searched confirms LogRequest.Find.
	Searched bool                `codec:",omitempty"`
	Found    []apitype.FoundLine `codec:",omitempty"`
}

// CopyLogRequest carries new task output from the calling node to the node that keeps its copies. Repeating it is harmless.
type CopyLogRequest struct{ Parts []task.LogPart }

// CopyLogReply has, for each part, the number of bytes that the receiver now stores. The sender continues from there.
type CopyLogReply struct{ Sizes []int64 }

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
	Write                    task.Millis `codec:",omitempty"` // how long a write of its Raft log usually takes
	Sleep                    SleepCount  `codec:",omitempty"` // set if the member counts as asleep, and answers in a dark wake
	Frozen                   bool        `codec:",omitempty"` // as in PollRequest
	Travels                  bool        `codec:",omitempty"` // the member has left its LAN, and has worked through a VPN for a while
	Level                    int         `codec:",omitempty"` // the level of the running program; 0.13.0 and older leave it out
}
