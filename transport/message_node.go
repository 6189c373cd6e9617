package transport

import (
	"lanjobs/task"
	"lanjobs/task/wire"
	"lanjobs/transport/identity"
)

// Calls that are about a machine and its place in the cluster.
const (
	MethodTwin   Method = "twin"   // to any member: does another machine use the caller's id?
	MethodRejoin Method = "rejoin" // to the leader: a member that lost its log asks to go on as a new one
	MethodProbe  Method = "probe"  // to any member: can it reach the caller?
	MethodDoctor Method = "doctor" // to any member: check yourself
	// MethodHistory asks a member for its generation and the end of its log. Members of any generation may call it.
	MethodHistory Method = "history"
	// MethodDigest is from the leader to members that keep a copy: what is the digest of the state after an entry?
	MethodDigest Method = "digest"
	// MethodNotify is from the leader to members that keep a copy: send a message whose service the leader cannot reach.
	MethodNotify Method = "notify"
)

// NotifyRequest asks a member to deliver a notification, identified by its number in the ledger.
type NotifyRequest struct{ Number uint64 }

// DigestRequest asks for the digest of the ledger after the first command at or after Index. If Digest is set, the request instead delivers
// the leader's digest for exactly that entry.
type DigestRequest struct {
	Index  uint64
	Digest string
}

// DigestReply answers a DigestRequest. Digest is "" if the entry was already applied or did not arrive in time.
type DigestReply struct {
	Index  uint64
	Digest string
}

// HistoryRequest asks a member for its cluster generation and the position of its last Raft log entry.
type HistoryRequest struct{}

// HistoryReply answers a HistoryRequest.
type HistoryReply struct {
	Cluster identity.ClusterInfo
	Member  bool // the caller is a member in this history
	Leader  task.NodeID
	// The newest entry of the answering node's log or snapshot, committed or not; both 0 = it keeps no log.
	LastTerm, LastIndex uint64
	Gone                []task.NodeID // machines that were removed, or have left, by the answering node's state
}

// TwinRequest asks a member at which addresses it knows the calling node. If another machine is there, somebody has copied the data folder.
type TwinRequest struct {
	Addrs []string // of the caller
}

// TwinReply answers a TwinRequest.
type TwinReply struct {
	Addrs []string // of the caller's id, as gossip has them now; empty: it is not heard
	Same  bool     // the answering node has the caller's id
	Out   bool     // with Same: it takes no part in the cluster any more
}

// ProbeRequest asks a member to connect to the caller, at the addresses that it knows. The caller cannot name others.
type ProbeRequest struct{}

// ProbeReply answers a ProbeRequest.
type ProbeReply struct {
	TCP       []ProbedAddr
	Disk      task.DiskTrouble // tried just now
	Sent, Got int              // test datagrams sent to the caller, and answers; Sent is 0 if gossip does not know the caller
}

// ProbedAddr is one address of the caller. Err is empty where it answered.
type ProbedAddr struct{ Addr, Err string }

// DoctorRequest asks a member to check its machine and its connections to the others.
type DoctorRequest struct{}

// DoctorReply answers a DoctorRequest.
type DoctorReply struct{ View task.DoctorView }

// RejoinRequest asks to replace the caller's id because it has lost its Raft log. Under the old id, its votes could contradict entries that
// it had acknowledged.
type RejoinRequest struct {
	CSR   string        // PEM, of the new identity
	Info  task.NodeInfo // with the new id
	Addrs []string      // where the caller listens
	Why   string        // what is wrong with its store, for the audit log
}

// SleepRequest tells the leader that the calling node's machine goes to sleep. Nothing is placed there until it registers
// again.
type SleepRequest struct {
	Incarnation uint64
	// Vote means that the node only gives up its vote for now, because it is still stopping tasks.
	Vote bool
	// Holding are all leases whose attempts run on the node or whose reports wait. Others that were granted to it have not reached it, and
	// are freed.
	Holding wire.Tokens
}

// WakeRequest asks a member to send Wake-on-LAN packets on every network that it is in.
type WakeRequest struct{ MACs []string }

// WakeReply lists the broadcast addresses to which Wake-on-LAN packets were sent.
type WakeReply struct{ Sent []string }
