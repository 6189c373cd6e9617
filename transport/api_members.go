package transport

import (
	"time"

	"lanjobs/task"
	"lanjobs/task/apitype"
)

// DrainBody asks a node to accept no new work and to release its running shards to other machines.
type DrainBody struct {
	DeadlineSeconds float64 `json:"deadline_seconds"` // how long running attempts may take to finish
	Reason          string  `json:"reason,omitempty"`
}

// WakeView lists the machines that sent Wake-on-LAN packets. It does not say whether the target woke up.
type WakeView struct {
	Node apitype.NodeView `json:"node"` // the target's state before the packets were sent
	Sent int              `json:"sent"` // number of machines that sent packets
	From []WakeSender     `json:"from"`
}

// WakeSender is one machine that was asked to send Wake-on-LAN packets.
type WakeSender struct {
	ID       task.NodeID `json:"id"`
	Name     string      `json:"name"`
	Networks []string    `json:"networks,omitempty"` // the broadcast addresses to which the machine sent packets
	Problem  string      `json:"problem,omitempty"`  // why the machine could not send packets
}

// LabelBody sets labels of a node through the API; an empty value removes one.
type LabelBody struct {
	Set []task.KV `json:"set"`
}

// RoleBody sets whether a machine should be a Raft voter.
type RoleBody struct {
	Role string `json:"role"` // voter: preferred for voting; worker: never votes; auto: the leader chooses
}

// ClientView describes a person or program that has logged in.
type ClientView struct {
	ID      string     `json:"id"`
	Name    string     `json:"name"`
	Role    string     `json:"role"`
	By      string     `json:"created_by,omitempty"` // who created the client's login token
	Created *time.Time `json:"created,omitempty"`
}

// WhoView tells callers their own name and role.
type WhoView struct {
	By      string `json:"by"` // the caller's name in the audit log
	Role    string `json:"role"`
	Client  string `json:"client,omitempty"` // the caller's client id; empty for the owner of the responding node
	Cluster string `json:"cluster,omitempty"`
}

// TokenBody requests a token with which a machine can join. If Role is set, it requests a login token instead.
type TokenBody struct {
	Role       string  `json:"role,omitempty"` // the role that a login token grants: viewer, operator or admin
	TTLSeconds float64 `json:"ttl_seconds"`
	Uses       int     `json:"uses"`
	Worker     bool    `json:"worker"` // a machine that joins with this token never becomes a voter
}

// TokenView describes a join or login token. The token itself is returned only when it is created, because the cluster stores only its hash.
type TokenView struct {
	ID          string   `json:"id"`
	Token       string   `json:"token,omitempty"`
	Join        []string `json:"join,omitempty"` // join commands ready to paste, one for each address of this member
	LeftSeconds float64  `json:"left_seconds"`
	UsesLeft    int      `json:"uses_left"`
	Worker      bool     `json:"worker"`
	Role        string   `json:"role,omitempty"` // the role that a login token grants
	By          string   `json:"created_by,omitempty"`
}

// InitBody asks a standalone node to become the first member of a new cluster.
type InitBody struct {
	Cluster string `json:"cluster"`
	Listen  string `json:"listen"` // the address to listen on, as ADDR:PORT
}

// InitView describes a cluster that was just created.
type InitView struct {
	Cluster     string   `json:"cluster"`
	ClusterID   string   `json:"cluster_id"`
	Node        string   `json:"node"`
	Fingerprint string   `json:"ca_fingerprint"` // the fingerprint of the certificate authority, formatted as 3F9A-7C21-…
	Addresses   []string `json:"addresses"`
}

// LeaveBody asks this node to leave the cluster.
type LeaveBody struct {
	Force bool `json:"force"`
}

// DoctorBody requests checks of the named machines, or by default of the machine that receives it.
type DoctorBody struct {
	Nodes []task.NodeID `json:"nodes,omitempty"` // at most 64 machines
}

// PairCodeBody carries the pairing code that a user has typed.
type PairCodeBody struct {
	Code string `json:"code"`
}

// PairDecision approves a machine that wants to join or a person who wants to log in. It fails if it is meant for the other kind.
type PairDecision struct {
	Worker bool `json:"worker"` // the machine never becomes a voter, even if it asked to
	// Role is the role that a person gets; "" for a machine. It is required for a person, so that a program that expects only machines
	// cannot admit a person by mistake.
	Role string `json:"role,omitempty"`
}

// PairingView is a machine or person that waits for approval. It has no code, because only the waiting machine knows that.
type PairingView struct {
	ID           string      `json:"id,omitempty"` // needed to approve the request; set once the pairing code was typed
	Node         task.NodeID `json:"node_id"`      // empty if a person is logging in
	Name         string      `json:"name"`
	OS           string      `json:"os"`
	Arch         string      `json:"arch"`
	Version      string      `json:"version"`
	Address      string      `json:"address"`
	AskedSeconds float64     `json:"asked_seconds"` // how long the machine or person has been waiting for approval
	Worker       bool        `json:"worker"`        // the machine wants to run jobs but never vote
	// Role is the role that a person requests or was granted. It is empty for a machine.
	Role string `json:"role,omitempty"`
}

// Survivor describes one machine of a cluster that may need recovery.
type Survivor struct {
	ID          task.NodeID `json:"id"`
	Name        string      `json:"name"`
	Role        string      `json:"role"` // one of leader, voter, standby or worker
	Self        bool        `json:"self,omitempty"`
	Answers     bool        `json:"answers"` // the machine is reachable, and no recovery has separated it from this one
	AwaySeconds float64     `json:"away_seconds,omitempty"`
	Refusal     string      `json:"refusal,omitempty"`
	Generation  uint64      `json:"generation,omitempty"` // rises with each recovery of the cluster; 0 if unknown
	LastTerm    uint64      `json:"last_term"`
	LastIndex   uint64      `json:"last_index"` // the last index of the machine's Raft log; 0 if it has no log or did not respond
	Behind      int64       `json:"behind"`     // how many entries this Raft log lacks compared with the longest one
	Leader      task.NodeID `json:"leader,omitempty"`
}

// RecoverView lists the surviving machines of a cluster and says whether this machine may recover it.
type RecoverView struct {
	Cluster    string     `json:"cluster"`
	Generation uint64     `json:"generation"`
	Voters     int        `json:"voters"`
	Answering  int        `json:"answering"`
	Needed     int        `json:"needed"`
	Best       string     `json:"best"` // the machine with the newest Raft log
	Machines   []Survivor `json:"machines"`
	// Refusal says why this machine may not recover the cluster, and is empty if it may. Older is true if the only obstacle is
	// that another machine has a newer Raft log.
	Refusal string   `json:"refusal,omitempty"`
	Hint    string   `json:"hint,omitempty"`
	Older   bool     `json:"older,omitempty"`
	Above   []uint64 `json:"-"` // the cluster generation numbers in use; a recovery picks a higher one
}

// RecoveryFailed is the prefix of the status message that reports a failed cluster recovery. The reason follows it. It is
// frozen like the texts in task/frozen.go, because released commands search for it.
const RecoveryFailed = "The recovery failed, and nothing was changed: "

// RecoverBody asks this machine to recover the cluster as its only voter.
type RecoverBody struct {
	Cluster string `json:"cluster"` // the cluster's name, which the user types as confirmation
	Older   bool   `json:"older,omitempty"`
}

// ProcessView describes the node's process, so that a command can restart it as a service or with a newer binary.
type ProcessView struct {
	PID     int      `json:"pid"`
	Exe     string   `json:"program"`
	Version string   `json:"version"`
	DataDir string   `json:"data_dir"`        // an absolute path
	Service bool     `json:"service"`         // a service manager runs the node and starts it at boot
	Flags   []string `json:"flags"`           // the flags of the serve command, except addresses
	Wakes   bool     `json:"wakes,omitempty"` // the node runs with --wake auto
}
