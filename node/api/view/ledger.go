package view

import (
	"time"

	"lanjobs/fsm"
	"lanjobs/node/leader"
	"lanjobs/node/leader/plan"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// Ledger is this member's copy of the replicated state.
type Ledger interface {
	// Read calls f with the current state. f must be fast and must not keep references to it.
	Read(f func(*fsm.State))
	Standing() Standing
}

// Standing says what this member knows about the leader. It may be out of date: only a successful Raft commit proves who leads.
type Standing struct {
	Leads       bool          // this member is the leader and its ledger is up to date, so Sessions may be used
	Leader      task.NodeID   // the current leader, or "" if it is unknown
	Former      task.NodeID   // the leader that this member has lost last, or ""
	Silence     time.Duration // time since this member last knew a leader; 0 while it knows one
	Fresh       bool          // no leader was known since this member started, so Silence may understate the ledger's age
	Out         bool          // this machine is no longer part of its cluster; Notices says why
	ExistsTwice bool          // it is out because the cluster has two histories or two generations
	Waits       bool          // this member does not work for the leader, which is too old
	// Starting is set until the only voter has registered after its start. It may lead already, but its ledger does not describe it yet.
	Starting bool
	// Broken is set once this member cannot apply a committed entry. Its ledger is then incomplete, and must not be shown.
	Broken *Broken
	// Split is set once this member has stopped because the cluster has two histories. No leader is left to commit this alert.
	Split *task.Alert
	Copy  bool // this member has a copy of the ledger; false on a worker without one
}

// Broken describes a ledger that lacks a committed entry.
type Broken struct {
	Problem *task.Problem // the error of requests
	Alert   task.Alert
}

// Member is a machine as this member currently sees it.
type Member struct {
	ID        task.NodeID
	Name      string // from the address book
	Role      Role
	Addresses []string      // the machine's addresses as ip:port, the best first
	Away      time.Duration // how long the machine has not answered; 0 while it answers
	Refusal   string        // why the machine refused the last connection
	Disk      task.DiskTrouble
	Incoming  string // see apitype.NodeView
	Behind    uint64 // how many log entries the machine lacks, if it lags; only the leader knows
	VPN       apitype.VPNUse
	// CutOffFrom has the running members that the machine reaches only through a third one.
	CutOffFrom []task.NodeID
	// BehindCut is true if this member and the machine cannot dial each other, while another member dials the machine.
	BehindCut bool
	// VPNAdvice is set only for this member, while it has a VPN and has lost its cluster.
	VPNAdvice string
	// MayWorkAlone is true if the machine may vote and is no laptop. It is set only for this member, while it knows no leader.
	MayWorkAlone bool
}

// name returns the machine's name. The ledger may lack it after a start, until a leader has confirmed the log.
func (m Member) name(s *fsm.State) string {
	if s.Nodes.Get(m.ID) == nil && m.Name != "" {
		return m.Name
	}
	return s.Nodes.NameOf(m.ID)
}

// Role is the role of a machine in Raft.
type Role string

const (
	RoleLeader  Role = "leader"
	RoleVoter   Role = "voter"
	RoleStandby Role = "standby" // the machine has a copy of the ledger, but no vote
	RoleWorker  Role = "worker"  // the machine has no copy of the ledger
)

// LeaderFor returns the leader, as far as this member knows. self is the id of this member.
func (st Standing) LeaderFor(self task.NodeID) task.NodeID {
	if st.Leads {
		return self
	}
	return st.Leader
}

// Sessions is what only the leader knows about machines and running attempts. *leader.Leader implements it. All methods are called within
// Ledger.Read, so they must not call Read.
type Sessions interface {
	Seen(id task.NodeID) (leader.Seen, bool)
	Progress(t task.Fence) string
	// View returns the data that the leader plans with, to explain its decisions; nil while this member does not lead.
	View(s *fsm.State) *plan.View
}
