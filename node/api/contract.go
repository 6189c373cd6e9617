package api

import (
	"context"
	"errors"
	"fmt"
	"log/slog"

	"lanjobs/fsm"
	"lanjobs/node/api/view"
	"lanjobs/node/leader"
	"lanjobs/node/observe"
	"lanjobs/task"
	"lanjobs/transport"
	"lanjobs/transport/identity"
)

// The interfaces through which the API uses the ledger and the other machines.
type (
	Ledger   = view.Ledger
	Standing = view.Standing
	Member   = view.Member
	Role     = view.Role
)

// The parts that a machine can have in Raft.
const (
	RoleLeader  = view.RoleLeader
	RoleVoter   = view.RoleVoter
	RoleStandby = view.RoleStandby
	RoleWorker  = view.RoleWorker
)

// Leader commits commands and knows the workers' sessions while this member leads. *leader.Leader implements it. Seen, Progress and View
// are called within Ledger.Read, so they must not call it.
type Leader interface {
	Propose(ctx context.Context, c fsm.Command) (fsm.Result, error)
	// Remove is like Propose for the removal of a machine. With force it proceeds even if too few other voters answer.
	Remove(ctx context.Context, c *fsm.SetNode, force bool) (fsm.Result, error)
	// SubmitAll commits jobs in order under new ids. It returns one result and one error per job.
	SubmitAll(ctx context.Context, jobs []fsm.SubmitJob) ([]fsm.Result, []error)
	// TestChannel sends a message without alerts to a channel; the error says why the service did not accept it.
	TestChannel(ctx context.Context, channel string, id task.RequestID) error
	view.Sessions
}

// Peers are the other members.
type Peers interface {
	// Forward sends a request to the leader. It returns task.ErrNoLeader if no leader answered in time; the request may have been executed
	// anyway.
	Forward(ctx context.Context, r *transport.APIRequest) (*transport.APIReply, error)
	// Call implements transport.Caller.
	Call(ctx context.Context, to task.NodeID, method transport.Method, request, reply any) error
	// Members lists the machines by Raft's configuration and the address book, this one included. It is not called within
	// Ledger.Read.
	Members() []Member
}

// Audit is this member's audit log; *observe.Audit is one.
type Audit interface {
	Query(ctx context.Context, f observe.Filter) (events []task.Event, more bool, err error)
	Follow(ctx context.Context, f observe.Filter, use func([]task.Event) error) error
	Last() observe.Position
}

// Machine has the operations on this machine itself, such as init and leave.
type Machine interface {
	// Init makes a this-machine-only node the first member of a cluster.
	Init(ctx context.Context, b transport.InitBody, by string) (*transport.InitView, error)
	// Leave takes this machine out of its cluster. It returns once that is decided, before the machine has stopped.
	Leave(ctx context.Context, b transport.LeaveBody, by string) error
	// Backup returns a consistent copy of the ledger, as the body for GET /v1/backup.
	Backup(ctx context.Context) ([]byte, error)
	// Survey tells who is left of the cluster.
	Survey(ctx context.Context) (*transport.RecoverView, error)
	// Recover makes this machine the only voter after a majority was lost. It returns once that is decided.
	Recover(ctx context.Context, b transport.RecoverBody, by string) (*transport.RecoverView, error)
}

// Pairing is the leader's list of machines and people that wait to be let in by their code.
type Pairing interface {
	Waiting() []transport.PairingView
	// Check finds the waiting machine that has a code, and returns it with an id for the approval.
	Check(ctx context.Context, code identity.PairCode, id task.RequestID) (*transport.PairingView, error)
	Approve(ctx context.Context, pairing string, b transport.PairDecision, by string) (*transport.PairingView, error)
	Refuse(pairing, by string) error
}

// Config is what an API is built from.
type Config struct {
	Self    task.NodeID
	Name    string // of this machine, for people
	Cluster string // "" = none; needed because the ledger may still be empty after a start
	Version string
	Clock   task.Clock
	Log     *slog.Logger
	Ledger  Ledger
	Leader  Leader
	Peers   Peers
	Machine Machine
	Files   Files
	Doctor  Doctor          // nil = no checks
	Process Process         // nil if the node is embedded in a command
	Pairing Pairing         // nil if this machine is in no cluster
	Notices func() []string // what status says about this machine itself; may be nil
	Audit   Audit           // nil where Standing.Copy is false
	Metrics *observe.Metrics
	History *observe.History
	// NewID makes a request id for a write that has none: random, different at every call.
	NewID func() task.RequestID
}

// Validate returns all faults at once.
func (c *Config) Validate() error {
	var faults []error
	for _, f := range []struct {
		bad  bool
		what string
	}{
		{c.Self == "", "Self"}, {c.Clock == nil, "Clock"}, {c.Log == nil, "Log"}, {c.Ledger == nil, "Ledger"},
		{c.Leader == nil, "Leader"}, {c.Peers == nil, "Peers"}, {c.Machine == nil, "Machine"}, {c.NewID == nil, "NewID"},
		{c.Metrics == nil, "Metrics"}, {c.History == nil, "History"},
	} {
		if f.bad {
			faults = append(faults, fmt.Errorf("api: %s is missing", f.what))
		}
	}
	return errors.Join(faults...)
}

var (
	_ Leader = (*leader.Leader)(nil)
	_ Audit  = (*observe.Audit)(nil)
)
