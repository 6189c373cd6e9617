package apitype

import "lanjobs/task"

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
	// DryRun changes nothing, and fails with 409 if this machine has an only copy that a leave would lose.
	DryRun bool `json:"dry_run,omitempty"`
}

// DoctorBody requests checks of the named machines, or by default of the machine that receives it.
type DoctorBody struct {
	Nodes []task.NodeID `json:"nodes,omitempty"` // at most 64 machines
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
	Refusal string `json:"refusal,omitempty"`
	Hint    string `json:"hint,omitempty"`
	Older   bool   `json:"older,omitempty"`
	// ExistsTwice is true if the cluster has stopped because it has two histories. A recovery then chooses this machine's.
	ExistsTwice   bool     `json:"exists_twice,omitempty"`
	LostSchedules []string `json:"lost_schedules,omitempty"` // the schedules that only the other history is known to have
	OtherLeader   string   `json:"other_leader,omitempty"`   // who led the other history when this machine alone stopped
	OnlyVoter     string   `json:"only_voter,omitempty"`     // the machine that a user has chosen to hold the only vote; a recovery ends that
	Above         []uint64 `json:"-"`                        // the cluster generation numbers in use; a recovery picks a higher one
}

// RecoveryFailed is the prefix of the status message that reports a failed cluster recovery. The reason follows it. It is
// a fixed text, because released commands search for it.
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
	DataDir string   `json:"data_dir"`         // an absolute path
	Service bool     `json:"service"`          // a service manager runs the node and starts it at boot
	Flags   []string `json:"flags"`            // the flags of the serve command, except addresses
	Wakes   bool     `json:"wakes,omitempty"`  // the node runs with --wake auto
	Origin  Origin   `json:"origin,omitempty"` // empty while a member runs on the machine on which it first ran

	FirstProcess bool `json:"first_process,omitempty"` // the node is the main program of a container, which ends with it
	KeptTasks    int  `json:"kept_tasks,omitempty"`    // how many tasks were running already when the node started
}

// Origin says how a member's data folder has come to another machine.
type Origin string

const (
	OriginCopied Origin = "copied" // the node has met its original, and does not leave the cluster in that one's name
	OriginMoved  Origin = "moved"  // the hardware is new; the original, if there is one, has not been seen
)

// ConnectBody is the body of POST /v1/connect.
type ConnectBody struct {
	Address string `json:"address"` // HOST or HOST:PORT of another member
}

// ConnectView is the result of POST /v1/connect.
type ConnectView struct {
	Node    task.NodeID `json:"node"`    // the member that has answered
	Address string      `json:"address"` // HOST:PORT
	// VPN is "allowed" if the member has answered through a VPN, and "withdrawn" if this machine no longer uses one.
	VPN VPNUse `json:"vpn,omitempty"`
}

// StopBody is the body of POST /v1/process/stop.
type StopBody struct {
	StaysOff bool `json:"stays_off,omitempty"` // the node will not restart soon, so another machine should replace it as a voter
	// KeepsTasks says that the caller starts the node again at once, and withdraws no right. A task that shows no sign of saving its work
	// then keeps running, even if it catches SIGTERM. It has no effect with StaysOff.
	KeepsTasks bool `json:"keeps_tasks,omitempty"`
}
