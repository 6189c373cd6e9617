package transport

import (
	"time"

	"lanjobs/task"
)

// DrainBody asks a node to accept no new work and give back its running attempts.
type DrainBody struct {
	DeadlineSeconds float64 `json:"deadline_seconds"` // running attempts may finish until then
	Reason          string  `json:"reason,omitempty"`
}

// WakeView says who sent packets to wake a machine. Whether it wakes shows in its state.
type WakeView struct {
	Node task.NodeView `json:"node"` // before the wake-up
	Sent int           `json:"sent"` // number of machines that sent packets
	From []WakeSender  `json:"from"`
}

// WakeSender is one machine that was asked to send Wake-on-LAN packets.
type WakeSender struct {
	ID       task.NodeID `json:"id"`
	Name     string      `json:"name"`
	Networks []string    `json:"networks,omitempty"` // broadcast addresses that it sent to
	Problem  string      `json:"problem,omitempty"`  // why it sent nothing
}

// LabelBody sets labels of a node through the API; an empty value removes one.
type LabelBody struct {
	Set []task.KV `json:"set"`
}

// RoleBody says whether a machine should vote.
type RoleBody struct {
	Role string `json:"role"` // voter: preferred for voting; worker: never votes; auto: the leader chooses
}

// ClientView describes a person or program that has logged in.
type ClientView struct {
	ID      string     `json:"id"`
	Name    string     `json:"name"`
	Role    string     `json:"role"`
	By      string     `json:"created_by,omitempty"` // who created its login token
	Created *time.Time `json:"created,omitempty"`
}

// WhoView tells callers their own name and role.
type WhoView struct {
	By      string `json:"by"` // as the audit log names it
	Role    string `json:"role"`
	Client  string `json:"client,omitempty"` // id of the client; "" = the owner of the member that was asked
	Cluster string `json:"cluster,omitempty"`
}

// TokenBody makes a join token, or with Role a login token.
type TokenBody struct {
	Role       string  `json:"role,omitempty"` // viewer, operator or admin: it lets a client in, and no machine
	TTLSeconds float64 `json:"ttl_seconds"`
	Uses       int     `json:"uses"`
	Worker     bool    `json:"worker"` // whoever joins with it never becomes a voter
}

// TokenView is a join or login token; Token is given only when it is made, since only its hash is stored.
type TokenView struct {
	ID          string   `json:"id"`
	Token       string   `json:"token,omitempty"`
	Join        []string `json:"join,omitempty"` // complete join lines, one per address of this member
	LeftSeconds float64  `json:"left_seconds"`
	UsesLeft    int      `json:"uses_left"`
	Worker      bool     `json:"worker"`
	Role        string   `json:"role,omitempty"` // of a login token
	By          string   `json:"created_by,omitempty"`
}

// InitBody turns a this-machine-only node into the first member of a cluster.
type InitBody struct {
	Cluster string `json:"cluster"`
	Listen  string `json:"listen"` // ADDR:PORT
}

// InitView describes a cluster that was just created.
type InitView struct {
	Cluster     string   `json:"cluster"`
	ClusterID   string   `json:"cluster_id"`
	Node        string   `json:"node"`
	Fingerprint string   `json:"ca_fingerprint"` // as a person compares it: 3F9A-7C21-…
	Addresses   []string `json:"addresses"`
}

// LeaveBody asks this node to leave the cluster.
type LeaveBody struct {
	Force bool `json:"force"`
}

// DoctorBody requests checks of the named machines, or by default of the machine that receives it.
type DoctorBody struct {
	Nodes []task.NodeID `json:"nodes,omitempty"` // 64 at most
}

// PairCodeBody brings a code that a person has typed.
type PairCodeBody struct {
	Code string `json:"code"` // see ParsePairCode
}

// PairDecision approves a waiting machine or person. A decision for a machine is refused if a person is waiting, and the reverse.
type PairDecision struct {
	Worker bool `json:"worker"` // a machine never becomes a voter, whatever it asked for
	// Role is the role that a person gets; "" for a machine. It is required for a person, so that a program that expects only machines
	// cannot admit a person by mistake.
	Role string `json:"role,omitempty"`
}

// PairingView is a machine or person that waits for approval. It has no code, because only the waiting machine knows that.
type PairingView struct {
	ID           string      `json:"id,omitempty"` // once its code was typed: for approve
	Node         task.NodeID `json:"node_id"`      // "" for a person
	Name         string      `json:"name"`
	OS           string      `json:"os"`
	Arch         string      `json:"arch"`
	Version      string      `json:"version"`
	Address      string      `json:"address"`
	AskedSeconds float64     `json:"asked_seconds"` // time since its first request
	Worker       bool        `json:"worker"`        // it wants to run jobs only
	// Role is the role that a person asks for or, once let in, was given; "" = it is a machine.
	Role string `json:"role,omitempty"`
}

// Survivor is one machine as POST /v1/recover sees it.
type Survivor struct {
	ID          task.NodeID `json:"id"`
	Name        string      `json:"name"`
	Role        string      `json:"role"` // leader, voter, standby, worker
	Self        bool        `json:"self,omitempty"`
	Answers     bool        `json:"answers"` // it is reachable and has this machine's generation
	AwaySeconds float64     `json:"away_seconds,omitempty"`
	Refusal     string      `json:"refusal,omitempty"`
	Generation  uint64      `json:"generation,omitempty"` // number; 0 = it did not say
	LastTerm    uint64      `json:"last_term"`
	LastIndex   uint64      `json:"last_index"` // of its log; 0 = it keeps none, or did not answer
	Behind      int64       `json:"behind"`     // entries missing compared with the longest log
	Leader      task.NodeID `json:"leader,omitempty"`
}

// RecoverView lists the surviving machines of a cluster and says whether this machine may recover it.
type RecoverView struct {
	Cluster    string     `json:"cluster"`
	Generation uint64     `json:"generation"`
	Voters     int        `json:"voters"`
	Answering  int        `json:"answering"`
	Needed     int        `json:"needed"`
	Best       string     `json:"best"` // the machine whose log is furthest
	Machines   []Survivor `json:"machines"`
	// Refusal says why this machine may not recover the cluster; "" if it may. Older means that the only reason is another machine with a
	// newer log.
	Refusal string   `json:"refusal,omitempty"`
	Hint    string   `json:"hint,omitempty"`
	Older   bool     `json:"older,omitempty"`
	Above   []uint64 `json:"-"` // generation numbers seen
}

// RecoverBody asks this machine to recover the cluster as its only voter.
type RecoverBody struct {
	Cluster string `json:"cluster"` // its name, as a person has typed it
	Older   bool   `json:"older,omitempty"`
}

// ProcessView describes the node's process, so that a command can restart it as a service or with a newer binary.
type ProcessView struct {
	PID     int      `json:"pid"`
	Exe     string   `json:"program"`
	Version string   `json:"version"`
	DataDir string   `json:"data_dir"` // absolute
	Service bool     `json:"service"`  // a service manager runs it, and starts it again with the machine
	Flags   []string `json:"flags"`    // its serve flags, without addresses
}
