package transport

import (
	"lanjobs/task"
	"lanjobs/task/wire"
)

// The messages between worker and leader. MessagePack with field names: a field that the other side does not know is
// skipped, one that is missing is zero, so that neighbouring versions understand each other.

// RegisterRequest announces a node that has started or was away. Held are the leases whose attempts still run on it or whose reports wait;
// all others of this node are freed.
type RegisterRequest struct {
	Info        task.NodeInfo
	Incarnation uint64 // grows with every start of the agent on this node
	Held        wire.Tokens
	Load        task.Load
	Crashes     int // crashes since the last registration
	// Slept is for how long the machine has slept since it was last heard, 0 = it did not.
	Slept task.Millis
}

// RegisterReply answers a RegisterRequest.
type RegisterReply struct {
	Keep []task.Token // of Held, those still valid; the rest must stop at once, without grace
}

// PollRequest is a worker's request for work (long poll). The leader answers when it has an assignment or an order for the node, or after
// Hold with an empty reply. It doubles as the heartbeat of a node without leases.
type PollRequest struct {
	Incarnation uint64
	Want        int         // free slots; 0 = orders only
	Hold        task.Millis // how long to park at most
	Holding     wire.Tokens // leases the node knows: granted ones not in this list are sent again with MustRenew
	Load        task.Load
	LogBackup   task.NodeID // that gets copies of the node's output now
	LogsRefused bool        // LogBackup refuses the copies
}

// PollReply is the leader's answer to a worker's poll: new assignments, and orders to stop running attempts.
type PollReply struct {
	Assignments wire.Assignments
	Orders      []StopOrder
	Specs       []DigestedSpec // specs of the assignments not yet sent to this node in this term
	LogBackup   task.NodeID    // the node that is to get copies of the asking node's output; "" = none
	// Unregistered: the leader does not know this incarnation; register first.
	Unregistered bool
}

// DigestedSpec is a job's spec with the digest that assignments name it by.
type DigestedSpec struct{ Digest, JSON string }

// StopOrder tells the holder to stop an attempt.
type StopOrder struct {
	Token  task.Token
	Reason task.StopReason
	Grace  task.Millis
}

// RenewRequest renews leases. The sender has read its boot clock before writing it.
type RenewRequest struct {
	Incarnation uint64
	Tokens      wire.Tokens
	Load        task.Load
	Most        task.Millis // if > 0, the node is stopping, and the leases are shortened to this
	Took        task.Millis // how long the previous renewal took, from before it was written until its answer; 0 = there was none since the last request
}

// RenewReply answers a RenewRequest after the renewal is committed.
type RenewReply struct {
	Renewed      []Renewal
	Lost         []task.Token // no longer valid: stop without grace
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

// ReportReply answers each report after commit: "" accepted (also when repeated), else the code of a task.Problem.
type ReportReply struct {
	Codes []string
}

// CheckpointRequest saves a checkpoint under the lease.
type CheckpointRequest struct {
	Ref   task.ShardRef
	Token task.Token
	Seq   uint64 // grows with each checkpoint, so that a repeat is recognised
	Data  []byte
}

// OutputRequest registers an output under the lease.
type OutputRequest struct {
	Ref       task.ShardRef
	Token     task.Token
	RequestID task.RequestID // so that a late repeat does not bring an older value back
	Output    task.KV
}

// InputsRequest asks for the outputs of another stage of the same job. The answering node must know the token, which proves that its ledger
// is at least as new as the grant.
type InputsRequest struct {
	Job     task.JobID
	Token   task.Token
	Stage   string
	Name    string // "" = all
	Missing bool   // the shards that did not succeed instead
}

// InputsReply answers an InputsRequest, in shard order.
type InputsReply struct{ Inputs []task.Input }

// StateGetRequest reads a job's shared key. Token as in InputsRequest.
type StateGetRequest struct {
	Job   task.JobID
	Token task.Token
	Key   string
}

// StateValue is a key with its version; version 0 = absent.
type StateValue struct {
	Version uint64
	Value   []byte
}

// StatePutRequest writes a key under the lease, if the version still is IfVersion.
type StatePutRequest struct {
	Ref       task.ShardRef
	Token     task.Token
	RequestID task.RequestID
	Key       string
	Value     []byte
	IfVersion *uint64 // nil = any version
}

// ProgressRequest carries a task's progress text, which the leader keeps in memory only.
type ProgressRequest struct {
	Ref   task.ShardRef
	Token task.Token
	Text  string
}

// RangeRequest asks for a running shard's range. With HasCursor it also reports that the task has not begun anything from Cursor on. The
// leader may then split that part, and the reply has the remaining range.
type RangeRequest struct {
	Ref       task.ShardRef
	Token     task.Token
	Cursor    int64
	HasCursor bool
	RequestID task.RequestID // of a cursor
}

// RangeReply answers a RangeRequest with the shard's range from now on.
type RangeReply struct{ Range task.ShardRange }

// SpecRequest fetches a job's spec; workers cache it by job.
type SpecRequest struct{ Job task.JobID }

// SpecReply has the canonical JSON of a job's spec.
type SpecReply struct {
	Name string
	JSON []byte
}

// APIRequest is a client's request that a member passes on to the leader, already authenticated there.
type APIRequest struct {
	HTTPMethod string
	Path       string // with query
	Header     map[string]string
	Body       []byte
	By         string // who asked, for the audit log
	Hops       int
	// Role is the caller's role according to the forwarding member; "" = unrestricted. Client is the client's id, or "" for that member's
	// owner. ClientKey is the hash of the client's key. The leader checks both against its own ledger.
	Role, Client string
	ClientKey    []byte
}

// APIReply is the leader's answer.
type APIReply struct {
	Status int
	Header map[string]string
	Body   []byte
}

// LogRequest reads an attempt's output from the node that ran it, or from one that has a copy.
type LogRequest struct {
	Node      task.NodeID // the node that ran the attempt
	Execution task.ExecutionID
	Stream    string // stdout, stderr, or "" = both as written
	From      int64  // byte offset
	Limit     int
	Tail      int         // last lines instead of From
	To        int64       // with Tail: the last lines before this byte offset; 0 = of all
	Times     string      // put the time before each line, in this zone: "Z", "+01:00"; "" = no times
	Hold      task.Millis // wait that long for more if the attempt still runs
}

// LogReply is a piece of an attempt's output. Done means that the attempt has ended and no more output follows.
type LogReply struct {
	Data  []byte
	From  int64
	Next  int64
	Done  bool
	Ended bool  // the log says that it is complete
	Until int64 // when the end of Data was printed: cluster time in Unix milliseconds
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
	Limit      int // lines
}

// SearchLogsReply has the lines in the order of the executions. Missing are those of which the node has no output.
type SearchLogsReply struct {
	Found   []FoundLine
	Missing []task.ExecutionID
}

// FoundLine is a line of output that has a searched text.
type FoundLine struct {
	Execution task.ExecutionID
	Offset    int64
	Time      int64 // cluster time in Unix milliseconds
	Text      string
}

// Ack answers calls that return nothing.
type Ack struct {
	Seq uint64 // number of the saved checkpoint
}

// LeaveRequest takes the calling node out of the cluster.
type LeaveRequest struct {
	By    string
	Force bool // also if too few of the other voters answer: those that are silent lose their votes
}

// WhoRequest asks a member who leads.
type WhoRequest struct{}

// WhoReply names the leader as far as the member knows; "" = none.
type WhoReply struct {
	Leader task.NodeID
}

// PingRequest asks a member for the last index of its Raft log.
type PingRequest struct{}

// PingReply has the last index of a member's Raft log, or 0 if the member keeps no log.
type PingReply struct {
	LastIndex, Applied, Term uint64
	Level                    int
	Disk                     task.DiskTrouble
	Wall                     int64       // what its wall clock shows, Unix milliseconds
	NoLeader                 task.Millis // length of the current or just ended time without a leader, if an alert was sent for it
}
