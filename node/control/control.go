package control

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"lanjobs/task"
	"lanjobs/task/bell"
	"lanjobs/transport"
)

// Config is what a Control needs.
type Config struct {
	Self    task.NodeID
	Caller  transport.Caller
	Clock   task.Clock
	Known   func() task.NodeID   // the leader by this node's own Raft, "" if it knows none
	Members func() []task.NodeID // the nodes to ask if Known returns ""
	Out     func() error         // why this node takes no part in the cluster; may be nil, like its result
	Crashes Crashes              // nil = not counted
}

// Crashes keeps the number of a node's crashes. It does not wait long for a disk that hangs.
type Crashes interface {
	Crashes() (int, error)
	Forgive() error
}

// Control calls the leader.
type Control struct {
	Config

	mu     sync.Mutex
	leader task.NodeID        // learned by asking; "" = ask again
	calls  map[*call]struct{} // pending calls
}

// New makes a Control.
func New(c Config) *Control { return &Control{Config: c, calls: map[*call]struct{}{}} }

// call is a pending call to the node that was leader when the call began.
type call struct {
	to   task.NodeID
	stop context.CancelCauseFunc
}

// errOtherLeader ends a call to an old leader.
var errOtherLeader = fmt.Errorf("%w: another machine leads now", task.ErrNoLeader)

// askTimeout bounds one question for the leader.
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

// Forward has the leader answer a client's request. If another machine takes over meanwhile, that one is asked: request ids make it harmless
// if both do what is asked.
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

// watch asks the others for the leader, on a machine whose own Raft does not know it, until ctx ends.
func (c *Control) watch(ctx context.Context) {
	for bell.Sleep(ctx, c.Clock, askTimeout) {
		if id, _ := c.ask(ctx); id != "" && id != c.Learned() {
			c.learn(id)
			c.LeaderIs(id)
		}
	}
}

// find returns the leader's id, "" if nobody knows one. removed is the reason if this node was removed from the cluster.
func (c *Control) find(ctx context.Context) (leader task.NodeID, removed error) {
	if id := c.Known(); id != "" {
		return id, nil
	}
	if id := c.Learned(); id != "" {
		return id, nil
	}
	id, removed := c.ask(ctx)
	if id != "" {
		c.learn(id)
	}
	return id, removed
}

// ask asks all members for the leader in parallel. Many may be asleep, so asking one at a time could take longer than a lease.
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
		if c.SaysRemoved(a.err) {
			removed = a.err
		}
	}
	return "", removed
}

// SaysRemoved reports whether another member refused this node because it was removed. It is false if this node refused a removed peer,
// which gives the same error.
func (c *Control) SaysRemoved(err error) bool {
	refusal, ok := errors.AsType[*transport.Refusal](err)
	return ok && refusal.To == c.Self && errors.Is(refusal, transport.ErrRemoved)
}

// Learned returns the leader that was found by asking and has answered since; "" if there is none.
func (c *Control) Learned() task.NodeID {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.leader
}

func (c *Control) learn(id task.NodeID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.leader = id
}

// forget drops the cached leader after a call to it has failed.
func (c *Control) forget(id task.NodeID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.leader == id {
		c.leader = ""
	}
}

// Do calls the leader once. task.ErrNoLeader means that there is none now or that it did not answer.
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
	err := c.callLeader(ctx, id, method, request, reply)
	if errors.Is(err, task.ErrNoLeader) {
		c.forget(id)
	}
	return err
}

// Ask is like Do, but allocates and returns the reply.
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
	return Ask[transport.RenewReply](ctx, c, transport.MethodRenew, r)
}

// Report implements worker.Control.
func (c *Control) Report(ctx context.Context, r *transport.ReportRequest) (*transport.ReportReply, error) {
	return Ask[transport.ReportReply](ctx, c, transport.MethodReport, r)
}

// Register implements worker.Control. It tells the leader how often this node has crashed, until a registration with that number is
// accepted. The leader ignores the number of a repeated registration. Errors of the crash store are ignored, because a node that fails to
// register loses its leases.
func (c *Control) Register(ctx context.Context, r *transport.RegisterRequest) (*transport.RegisterReply, error) {
	told := *r
	if c.Crashes != nil {
		told.Crashes, _ = c.Crashes.Crashes()
	}
	reply, err := Ask[transport.RegisterReply](ctx, c, transport.MethodRegister, &told)
	if err != nil {
		return nil, err
	}
	if told.Crashes > 0 {
		_ = c.Crashes.Forgive() // at worst the crashes are reported again
	}
	return reply, nil
}
