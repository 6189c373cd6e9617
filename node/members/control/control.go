package control

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/async"
	"lanjobs/transport"
)

// Config holds what a Control needs to find and call the leader.
type Config struct {
	Self    task.NodeID
	Caller  transport.Caller
	Clock   task.Clock
	Known   func() task.NodeID   // returns the leader that the local Raft knows, or ""
	Members func() []task.NodeID // returns the nodes to ask if the local Raft knows no leader
	Out     func() error         // optional; returns an error once this node is excluded from its cluster
	Crashes Crashes              // if nil, crashes are not reported
	// CheckLeader is optional. It returns an error if a leader is too old for this node to work for it.
	CheckLeader func(task.NodeID) *task.Problem
}

// Crashes stores how often a node has crashed, and when its machine has restarted. Only ResetCrashes waits for the disk, and briefly.
type Crashes interface {
	Crashes() (unreported, inARow int)
	ResetCrashes() error
	FirstOfBoot() (incarnation uint64) // see transport.RegisterRequest
}

// Control finds the cluster's leader and sends calls to it.
type Control struct {
	Config

	learned atomic.Pointer[task.NodeID] // the leader that other members have named; nil if they must be asked again

	mu    sync.Mutex
	calls map[*call]struct{} // calls that are waiting for the leader's response
}

// New returns a Control that has not looked for the leader yet.
func New(c Config) *Control { return &Control{Config: c, calls: map[*call]struct{}{}} }

// call is a pending call to the node that was leader when the call began.
type call struct {
	to   task.NodeID
	stop context.CancelCauseFunc
}

// errOtherLeader cancels a pending call when another node becomes the leader.
var errOtherLeader = fmt.Errorf("%w: another machine leads now", task.ErrNoLeader)

// askTimeout limits how long members may take to say who the leader is.
const askTimeout = time.Second

// LeaderIs announces the current leader. It cancels pending calls to other nodes, so that their callers retry with the new leader.
func (c *Control) LeaderIs(leader task.NodeID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for waiting := range c.calls {
		if waiting.to != leader {
			waiting.stop(errOtherLeader)
		}
	}
}

// callLeader calls the leader, and cancels the call if another node becomes leader.
func (c *Control) callLeader(ctx context.Context, id task.NodeID, method transport.Method, request, reply any) error {
	bound, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	waiting := &call{to: id, stop: stop}
	c.mu.Lock()
	c.calls[waiting] = struct{}{}
	c.mu.Unlock()
	defer func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		delete(c.calls, waiting)
	}()
	if now := c.Known(); now != "" && now != id { // the leader changed before the call was registered
		return errOtherLeader
	}
	err := c.Caller.Call(bound, id, method, request, reply)
	if err != nil && errors.Is(context.Cause(bound), errOtherLeader) {
		return errOtherLeader
	}
	return err
}

// Forward sends a client's request to the leader, and sends it again if the leader changes. The request id prevents it from being executed
// twice.
func (c *Control) Forward(ctx context.Context, r *transport.APIRequest) (*transport.APIReply, error) {
	watching, stop := context.WithCancel(ctx)
	defer stop()
	if c.Known() == "" {
		go c.watch(watching)
	}
	for {
		reply, err := Ask[transport.APIReply](ctx, c, transport.MethodAPI, r)
		if !errors.Is(err, errOtherLeader) || ctx.Err() != nil {
			return reply, err
		}
	}
}

// watch polls the members for a change of leader until ctx ends. It is needed on machines that do not run Raft.
func (c *Control) watch(ctx context.Context) {
	for async.Sleep(ctx, c.Clock, askTimeout) {
		if id, _ := c.ask(ctx); id != "" && id != c.Learned() {
			c.learned.Store(&id)
			c.LeaderIs(id)
		}
	}
}

// find returns the leader's id, or "" if no member knows one. It returns an error if this node was removed from the cluster.
func (c *Control) find(ctx context.Context) (leader task.NodeID, removed error) {
	if id := cmp.Or(c.Known(), c.Learned()); id != "" {
		return id, nil
	}
	id, removed := c.ask(ctx)
	if id != "" {
		c.learned.Store(&id)
	}
	return id, removed
}

// ask asks Members for the leader in parallel. Many may be asleep, so asking one at a time could take longer than a lease.
func (c *Control) ask(ctx context.Context) (leader task.NodeID, removed error) {
	ctx, cancel := transport.WithTimeout(ctx, c.Clock, askTimeout)
	defer cancel()
	type answer struct {
		leader task.NodeID
		err    error
	}
	members := slices.DeleteFunc(slices.Clone(c.Members()), func(id task.NodeID) bool { return id == c.Self })
	answers := make(chan answer, len(members))
	for _, member := range members {
		go func() {
			var reply transport.WhoReply
			err := c.Caller.Call(ctx, member, transport.MethodWho, &transport.WhoRequest{}, &reply)
			answers <- answer{reply.Leader, err}
		}()
	}
	for range members {
		a := <-answers
		if a.err == nil && a.leader != "" {
			return a.leader, nil
		}
		if c.RefusedAsRemoved(a.err) {
			removed = a.err
		}
	}
	return "", removed
}

// RefusedAsRemoved reports whether err says that this node was removed from the cluster. It returns false if the error is about a
// removed peer.
func (c *Control) RefusedAsRemoved(err error) bool {
	refusal, ok := errors.AsType[*transport.Refusal](err)
	return ok && refusal.To == c.Self && errors.Is(refusal, transport.ErrRemoved)
}

// Learned returns the leader's id as other members last reported it, or "" if none is cached.
func (c *Control) Learned() task.NodeID { return *cmp.Or(c.learned.Load(), new(task.NodeID)) }

// Do calls the leader once. It returns task.ErrNoLeader if there is no leader or the leader does not respond.
func (c *Control) Do(ctx context.Context, method transport.Method, request, reply any) error {
	if c.Out != nil {
		if err := c.Out(); err != nil {
			return err
		}
	}
	id, removed := c.find(ctx)
	if removed != nil {
		return removed
	}
	if id == "" {
		return task.NewProblem(task.ErrNoLeader, "no leader is known now", "")
	}
	if p := c.checkLeader(id, method, request); p != nil {
		c.learned.Store(nil) // ask the members again, because another one may lead by the next call
		return p
	}
	err := c.callLeader(ctx, id, method, request, reply)
	if learned := c.learned.Load(); errors.Is(err, task.ErrNoLeader) && learned != nil && *learned == id {
		c.learned.CompareAndSwap(learned, nil)
	}
	return err
}

// checkLeader returns an error if a call would begin new work with a leader that is too old. Other calls may go to any leader, so that the
// node can show the status, finish its tasks, hand over its vote and leave.
func (c *Control) checkLeader(leader task.NodeID, method transport.Method, request any) *task.Problem {
	if c.CheckLeader == nil {
		return nil
	}
	switch method {
	case transport.MethodRegister, transport.MethodPoll, transport.MethodJoin, transport.MethodPair:
		return c.CheckLeader(leader)
	case transport.MethodAPI:
		r, _ := request.(*transport.APIRequest)
		if r == nil || !strings.HasPrefix(r.Path, apitype.GetStatus.Path) {
			return c.CheckLeader(leader)
		}
	}
	return nil
}

// Ask calls the leader once, like Control.Do, and returns the reply.
func Ask[R any](ctx context.Context, c *Control, method transport.Method, request any) (*R, error) {
	reply := new(R)
	if err := c.Do(ctx, method, request, reply); err != nil {
		return nil, err
	}
	return reply, nil
}

// Poll implements worker.Control.
func (c *Control) Poll(ctx context.Context, r *transport.PollRequest) (*transport.PollReply, error) {
	return Ask[transport.PollReply](ctx, c, transport.MethodPoll, r)
}

// Renew implements worker.Control.
func (c *Control) Renew(ctx context.Context, r *transport.RenewRequest) (*transport.RenewReply, error) {
	return Ask[transport.RenewReply](transport.Urgent(ctx), c, transport.MethodRenew, r)
}

// Report implements worker.Control.
func (c *Control) Report(ctx context.Context, r *transport.ReportRequest) (*transport.ReportReply, error) {
	return Ask[transport.ReportReply](ctx, c, transport.MethodReport, r)
}

// Register implements worker.Control. It adds this node's crash count to the request, and resets the count once the leader has accepted it.
// It ignores errors of the crash store, because a node that fails to register loses its leases.
func (c *Control) Register(ctx context.Context, r *transport.RegisterRequest) (*transport.RegisterReply, error) {
	told := *r
	if len(r.Held) > 0 {
		ctx = transport.Urgent(ctx)
	}
	if c.Crashes != nil {
		told.Crashes, told.CrashesInARow = c.Crashes.Crashes()
		told.FirstOfBoot = c.Crashes.FirstOfBoot()
	}
	reply, err := Ask[transport.RegisterReply](ctx, c, transport.MethodRegister, &told)
	if err == nil && told.Crashes > 0 {
		_ = c.Crashes.ResetCrashes() // a failed reset only makes the node report the same crashes again
	}
	return reply, err
}
