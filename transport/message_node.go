package transport

import (
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/format/wire"
	"lanjobs/transport/identity"
)

// These calls concern the membership and health of machines.
const (
	MethodTwin   Method = "twin"   // asks a member whether another machine uses the caller's id
	MethodRejoin Method = "rejoin" // asks the leader for a new identity after the caller has lost its Raft log
	MethodProbe  Method = "probe"  // asks a member whether it can connect to the caller
	MethodDoctor Method = "doctor" // asks a member to run its health checks
	// MethodHistory asks a member for its cluster generation and last Raft entry. Even a node that missed a recovery may call it.
	MethodHistory Method = "history"
	// MethodDigest lets the leader compare a hash of its replicated state with that of another member.
	MethodDigest Method = "digest"
	// MethodNotify asks a member to send a notification to a service that the leader cannot reach.
	MethodNotify Method = "notify"
	MethodBroken Method = "broken" // to the leader: the caller cannot apply a committed entry
	// MethodRepaired tells the leader that the caller has repaired its damaged log.
	MethodRepaired Method = "repaired"
)

// NotifyRequest asks a member to deliver the notification with the given number.
type NotifyRequest struct{ Number uint64 }

// BrokenRequest tells the leader that the caller cannot apply a committed entry, and has stopped taking part.
type BrokenRequest struct{ Cause string }

// RepairedRequest is the request of MethodRepaired. The reply is an Ack, once the alert is committed.
type RepairedRequest struct{}

// DigestRequest asks a member to hash its replicated state once it has applied the first command at or after Raft index Index. If
// Digest is set, the request instead has the result of the comparison at that index.
type DigestRequest struct {
	Index    uint64
	Digest   string          // the hash that the member should have
	Verdicts []MemberVerdict `codec:",omitempty"`
}

// MemberVerdict is an element of a list, because the decoder lets the structs in a map share their slices.
type MemberVerdict struct {
	Node    task.NodeID
	Verdict task.CopyVerdict
}

// DigestReply has the hash of a member's state at a Raft index. Digest is "" if the member was past that index or did not reach
// it in time.
type DigestReply struct {
	Index  uint64
	Digest string
}

// HistoryRequest asks a member for its cluster generation and the position of its last Raft log entry.
type HistoryRequest struct {
	Confirm bool // a leader must hear from its voters before it names itself
}

// HistoryReply describes a member's cluster and the end of its Raft log.
type HistoryReply struct {
	Cluster identity.ClusterInfo
	Member  bool // the responding node knows the caller as a member
	Leader  task.NodeID
	// The term and index of the responding node's last Raft entry, which may be uncommitted. Both are 0 if the node has no log.
	LastTerm, LastIndex uint64
	Gone                []task.NodeID // the machines that have left or were removed, according to the responding node
	Votes               bool          // the caller is a voter in the responding node's log
}

// TwinRequest asks a member which addresses it has for the caller's node id. Another machine with that id reveals a copied data
// folder.
type TwinRequest struct {
	Addrs    []string  // the caller's own addresses
	Likeness *Likeness // of the caller

	// Accepted is the caller's incarnation, if the ledger has accepted it and the caller is about to stop for the responding node. That node
	// may then stop instead, and answer Out.
	Accepted uint64 `codec:",omitempty"`
}

// Likeness says how a machine resembles the one on which its node first ran. It distinguishes an original from a copy of its disk.
type Likeness struct {
	KnownCopy  bool // an earlier comparison has shown that the machine is a copy
	Hardware   bool // it has one of the MAC addresses
	Host       bool // it has the host name
	NamedAfter bool // its host name is the node's name
	Address    bool // it has one of the addresses of the cluster port
}

// TwinReply helps a node to find out whether another machine uses its id.
type TwinReply struct {
	Addrs []string // the addresses that gossip has for the caller's id; empty if that id is not alive
	Same  bool     // the responding node itself uses the caller's node id
	Out   bool     // the responding node shares the caller's id, but has stopped taking part in the cluster

	Likeness    *Likeness // of the responding node, if Same is set
	Incarnation uint64    // the latest start of the caller's id in the responding node's ledger
}

// ProbeRequest asks a member to test its connection to the caller. The member uses its own address book, so a caller cannot make it dial
// arbitrary addresses.
type ProbeRequest struct{}

// ProbeReply says whether a member can reach the caller over TCP and UDP.
type ProbeReply struct {
	TCP       []ProbedAddr
	Disk      task.DiskTrouble // the result of a disk check made for this request
	Sent, Got int              // UDP pings sent to the caller, and responses received; both 0 if gossip does not know the caller
	Detour    bool             `codec:",omitempty"` // no address has answered, but a detour leads to the caller
}

// ProbedAddr is the result of dialling one of the caller's addresses. Err is empty on success.
type ProbedAddr struct{ Addr, Err string }

// DoctorRequest asks a member to check its machine and its connections to the others.
type DoctorRequest struct {
	// EveryPeer asks it to test all other members. Otherwise, in a large cluster, it tests only its contacts.
	EveryPeer bool `codec:",omitempty"`
	// Tried has the members that are usually left alone, and that the asked node has dialled for this request. It lacks those that are awake.
	Tried map[task.NodeID]TryResult `codec:",omitempty"`
}

// HeaderAsker carries apitype.Request.Asker. It is a header, because older nodes refuse unknown fields and parameters.
const HeaderAsker = "Lanjobs-Asker"

// TryResult is what came of dialling a member that is usually left alone.
type TryResult uint8

// The values of TryResult.
const (
	NotTried TryResult = iota
	NoAnswer
	PortRefuses // its machine has answered that nothing listens on the port
	SaysAsleep
)

// DoctorReply has the results of a member's health checks.
type DoctorReply struct{ View apitype.DoctorView }

// RejoinRequest asks for a new node id for a caller that has lost its Raft log. Under the old id, the node could help to elect a
// leader that lacks entries which the node had acknowledged.
type RejoinRequest struct {
	CSR   string        // the certificate request for the new identity, in PEM format
	Info  task.NodeInfo // the node's description, with its new id
	Addrs []string      // where the caller listens
	Why   string        // what is wrong with the caller's Raft store, for the audit log
	// KeepOldID asks only for the new id and its certificate. A second request without it removes the old id.
	KeepOldID bool
}

// SleepRequest tells the leader that the caller's machine is going to sleep. The node gets no work until it registers again.
type SleepRequest struct {
	Incarnation uint64
	// Vote asks the leader only to take away the node's Raft vote. The node stays online, because it is still stopping tasks.
	Vote bool
	// Holding lists the leases of attempts that are still running or not yet reported. The leader frees any other leases that it
	// has granted to the node, because the node never received them.
	Holding wire.Fences
	// Stops says that the node ends now, and will not restart.
	Stops bool `codec:",omitempty" wire:"later"`
}

// WakeRequest asks a member to send Wake-on-LAN packets on every network that it is in.
type WakeRequest struct{ MACs []string }

// WakeReply lists the broadcast addresses to which Wake-on-LAN packets were sent.
type WakeReply struct{ Sent []string }
