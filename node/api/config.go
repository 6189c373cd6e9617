package api

import (
	"context"
	"errors"
	"fmt"
	"log/slog"

	"lanjobs/fsm"
	"lanjobs/node/api/view"
	"lanjobs/node/monitor/observe"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/transport"
	"lanjobs/transport/identity"
)

// Leader is what the API needs from this member while it is the leader. *leader.Leader implements it. The methods Seen, Progress
// and View are called within Ledger.Read, so they must not call Ledger.Read themselves.
type Leader interface {
	Propose(ctx context.Context, c fsm.Command) (fsm.Result, error)
	// Remove commits the removal of a machine. With force it proceeds even if too few other voters answer.
	Remove(ctx context.Context, c *fsm.SetNode, force bool) (fsm.Result, error)
	// SubmitAll commits jobs in order under new ids. It returns one result and one error per job.
	SubmitAll(ctx context.Context, jobs []fsm.SubmitJob) ([]fsm.Result, []error)
	// TestChannel sends a test message to an alert channel. It returns the start of a webhook's answer, or an error if the receiving service
	// does not accept the message. A url other than "" is tested instead of the channel's own.
	TestChannel(ctx context.Context, channel string, url task.SecretURL, id task.RequestID) (answer string, err error)
	view.Sessions
}

// Peers lets the API reach the other members.
type Peers interface {
	// Forward sends a request to the leader. It returns task.ErrNoLeader if no leader answered in time; the request may have been executed
	// anyway.
	Forward(ctx context.Context, r *transport.APIRequest) (*transport.APIReply, error)
	// Call implements transport.Caller.
	Call(ctx context.Context, to task.NodeID, method transport.Method, request, reply any) error
	// Members lists all machines of the cluster, including this one. It must not be called within Ledger.Read.
	Members() []view.Member
}

// Audit reads this member's audit log. *observe.Audit implements it.
type Audit interface {
	Query(ctx context.Context, f observe.Filter) (events []task.Event, more bool, err error)
	Follow(ctx context.Context, f observe.Filter, use func([]task.Event) error) error
	Last() observe.Position
}

// Machine has the operations on this machine itself, such as init and leave.
type Machine interface {
	// Init creates a cluster with this standalone node as its first member.
	Init(ctx context.Context, b apitype.InitBody, by string) (*apitype.InitView, error)
	// Leave removes this machine from its cluster. It returns as soon as the request is accepted, before the node has stopped.
	Leave(ctx context.Context, b apitype.LeaveBody, by string) error
	// Connect looks for a member of this machine's cluster at an address.
	Connect(ctx context.Context, b apitype.ConnectBody) (*apitype.ConnectView, error)
	// Backup returns a consistent copy of the ledger, as the body for GET /v1/backup.
	Backup(ctx context.Context) ([]byte, error)
	// Survey reports which members can still be reached, to prepare a recovery.
	Survey(ctx context.Context) (*apitype.RecoverView, error)
	// Recover makes this machine the only voter after a majority of the voters was lost. It returns as soon as the request is
	// accepted.
	Recover(ctx context.Context, b apitype.RecoverBody, by string) (*apitype.RecoverView, error)
}

// Pairing is the leader's list of machines and people that wait for their pairing code to be typed.
type Pairing interface {
	Waiting() []apitype.PairingView
	// Check finds the waiting machine that has a code, and returns it with an id for the approval.
	Check(ctx context.Context, code identity.PairCode, id task.RequestID) (*apitype.PairingView, error)
	Approve(ctx context.Context, pairing string, b apitype.PairDecision, by string) (*apitype.PairingView, error)
	Refuse(pairing, by string) error
}

// Process describes and stops the operating system process of this node.
type Process interface {
	Process() apitype.ProcessView
	// HandOver gives the node's vote away before a stop. The error says why the cluster cannot take over from this node.
	HandOver(ctx context.Context) error
	// Stop returns at once and then shuts the node down gracefully. how says what follows, and thereby what the node hands over.
	Stop(how apitype.StopBody)
}

// Doctor checks this machine and its connections to the others. It may take some seconds.
type Doctor interface {
	Doctor(ctx context.Context, q *transport.DoctorRequest) *apitype.DoctorView
	// TryAbsent dials the members that sleep or have vanished, and returns the value for DoctorRequest.Tried.
	TryAbsent(ctx context.Context, asker apitype.Asker) map[task.NodeID]transport.TryResult
}

// Outage is this member's notice about a past outage of the cluster.
type Outage interface {
	// OutageNotice returns the notice, or "" if there is none.
	OutageNotice() string
	// DismissOutage removes the notice until the next outage.
	DismissOutage()
}

// Config has the dependencies of an API.
type Config struct {
	Self    task.NodeID
	Name    string // the name of this machine
	Cluster string // the cluster's name, or ""; used while the ledger is still empty after a start
	Version string
	Clock   task.Clock
	Log     *slog.Logger
	Ledger  view.Ledger
	Leader  Leader
	Peers   Peers
	Machine Machine
	Files   Files
	Doctor  Doctor          // if nil, POST /v1/doctor is not available
	Process Process         // describes and stops the node's process; nil in the temporary node of `lanjobs run`
	Pairing Pairing         // nil if this machine is in no cluster
	Notices func() []string // returns the warnings about this machine that "lanjobs status" shows; may be nil
	Outage  Outage          // may be nil
	// NeedLeader wakes sleeping voters for a change, and reports whether they may come. It may be nil.
	NeedLeader func() bool
	// WakeFully follows the packets that a person has had sent to a machine with a call. The packets give a Mac only a dark wake, and
	// any machine may be unable to say that it is awake. It may be nil.
	WakeFully func(task.NodeID)
	Audit     Audit // stays empty on a member without a copy of the ledger
	Metrics   *observe.Metrics
	History   *observe.History
	// Installer is nil if this machine is in no cluster.
	Installer Installer
	// NewID returns a new random request id. It is called for write requests that have none.
	NewID func() task.RequestID
}

// Validate returns an error that names all missing fields.
func (c *Config) Validate() (err error) {
	for field, missing := range map[string]bool{
		"Self": c.Self == "", "Clock": c.Clock == nil, "Log": c.Log == nil, "Ledger": c.Ledger == nil, "Leader": c.Leader == nil, "Audit": c.Audit == nil,
		"Peers": c.Peers == nil, "Machine": c.Machine == nil, "NewID": c.NewID == nil, "Metrics": c.Metrics == nil, "History": c.History == nil,
	} {
		if missing {
			err = errors.Join(err, fmt.Errorf("api: Config.%s is missing", field))
		}
	}
	return err
}
