package transport

import (
	"lanjobs/task"
	"lanjobs/task/wire"
	"lanjobs/transport/identity"
)

// These calls concern the membership and health of machines.
const (
	MethodTwin   Method = "twin"   // asks a member whether another machine uses the caller's id
	MethodRejoin Method = "rejoin" // asks the leader for a new identity after the caller has lost its Raft log
	MethodProbe  Method = "probe"  // asks a member whether it can connect to the caller
	MethodDoctor Method = "doctor" // asks a member to run its health checks
	// MethodHistory asks a member for its generation and the end of its log. Members of any generation may call it.
	MethodHistory Method = "history"
	// MethodDigest lets the leader compare the hash of its ledger with that of another member.
	MethodDigest Method = "digest"
	// MethodNotify asks a member to send a notification to a service that the leader cannot reach.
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
	Member  bool // the responding node knows the caller as a member
	Leader  task.NodeID
	// The term and index of the responding node's last Raft entry, which may be uncommitted. Both are 0 if the node has no log.
	LastTerm, LastIndex uint64
	Gone                []task.NodeID // the machines that have left or were removed, according to the responding node
}

// TwinRequest asks a member at which addresses it knows the calling node. If another machine is there, somebody has copied the data folder.
type TwinRequest struct {
	Addrs []string // the caller's own addresses
}

// TwinReply answers a TwinRequest.
type TwinReply struct {
	Addrs []string // the addresses that gossip has for the caller's id; empty if that id is not alive
	Same  bool     // the answering node has the caller's id
	Out   bool     // the responding duplicate has already stopped taking part in the cluster
}

// ProbeRequest asks a member to test its connection to the caller. The member uses its own address book, so a caller cannot make it dial
// arbitrary addresses.
type ProbeRequest struct{}

// ProbeReply answers a ProbeRequest.
type ProbeReply struct {
	TCP       []ProbedAddr
	Disk      task.DiskTrouble // the result of a disk check made for this request
	Sent, Got int              // the number of UDP pings sent to the caller and answered; 0 if gossip does not know the caller
}

// ProbedAddr is the result of dialling one of the caller's addresses. Err is empty on success.
type ProbedAddr struct{ Addr, Err string }

// DoctorRequest asks a member to check its machine and its connections to the others.
type DoctorRequest struct{}

// DoctorReply answers a DoctorRequest.
type DoctorReply struct{ View task.DoctorView }

// RejoinRequest asks to replace the caller's id because it has lost its Raft log. Under the old id, its votes could contradict entries that
// it had acknowledged.
type RejoinRequest struct {
	CSR   string        // the certificate request for the new identity, in PEM format
	Info  task.NodeInfo // the node's description, with its new id
	Addrs []string      // where the caller listens
	Why   string        // what is wrong with the caller's Raft store, for the audit log
}

// SleepRequest tells the leader that the caller's machine is going to sleep. The node gets no work until it registers again.
type SleepRequest struct {
	Incarnation uint64
	// Vote means that the node only gives up its vote for now, because it is still stopping tasks.
	Vote bool
	// Holding lists the leases of attempts that are still running or not yet reported. The leader frees the node's other leases, whose
	// assignments never arrived.
	Holding wire.Tokens
}

// WakeRequest asks a member to send Wake-on-LAN packets on every network that it is in.
type WakeRequest struct{ MACs []string }

// WakeReply lists the broadcast addresses to which Wake-on-LAN packets were sent.
type WakeReply struct{ Sent []string }
