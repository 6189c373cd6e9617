package wake

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/leader/wakeplan"
	"lanjobs/task"
	"lanjobs/task/system/async"
	"lanjobs/transport"
	"lanjobs/transport/sleepers"
)

const (
	// lookEvery is how often a Caller looks for machines to wake. It wakes one for shards at the second look, so that a moment's backlog
	// wakes nobody.
	lookEvery   = 2 * time.Second
	callTimeout = time.Second
	// answerWithin is how long a Caller tries to tell a machine why it has woken.
	answerWithin = time.Minute
	answerEvery  = 250 * time.Millisecond
	maxByHand    = 256
)

// Caller sends Wake-on-LAN packets: as the leader to the machines that work needs, and without a leader to the voters.
type Caller struct {
	cfg     Config
	changes atomic.Bool      // a change has asked for a leader since the last look
	byHand  chan task.NodeID // the machines that a person has had woken; if it is full, more are dropped

	mu    sync.Mutex
	tries map[task.NodeID]int // of the voters, while there is no leader
	tried time.Duration       // when voters were last called (Clock.Awake)
}

// NewCaller returns a Caller.
func NewCaller(cfg Config) *Caller {
	return &Caller{cfg: cfg, byHand: make(chan task.NodeID, maxByHand), tries: map[task.NodeID]int{}}
}

// Run wakes machines until ctx ends.
func (c *Caller) Run(ctx context.Context) error {
	var calls sync.WaitGroup
	defer calls.Wait()
	calls.Go(func() {
		for {
			select {
			case id := <-c.byHand:
				calls.Go(func() { c.wakeFully(ctx, id) })
			case <-ctx.Done():
				return
			}
		}
	})
	var before []wakeplan.Call
	for async.Tick(ctx, c.cfg.Clock, lookEvery) {
		var wanted []wakeplan.Call
		c.cfg.Cluster.Look(func(w *wakeplan.Waking) {
			if !w.NotLeader && w.State.Nodes.UseWake() {
				wanted = w.Calls()
			}
		})
		for _, call := range wanted {
			if slices.Contains(before, call) && c.record(ctx, call) {
				calls.Go(func() { c.wake(ctx, call, answerWithin) })
			}
		}
		before = wanted
		for _, id := range c.votersDue(ctx) {
			calls.Go(func() { c.wake(ctx, wakeplan.Call{Node: id, Reason: "its vote is needed"}, answerWithin) })
		}
	}
	return nil
}

// WakeHeir wakes the machine that must take over this leader's vote, if there is one, and waits until it answers.
func (c *Caller) WakeHeir(ctx context.Context) {
	var heir wakeplan.Call
	found := false
	c.cfg.Cluster.Look(func(w *wakeplan.Waking) {
		if !w.NotLeader && w.State.Nodes.UseWake() {
			heir, found = w.Heir()
		}
	})
	if found && c.record(ctx, heir) {
		c.wake(ctx, heir, task.WakeWait.Duration())
	}
}

// WakeFully follows the packets that a person has had sent to a machine: when it answers, it is told to end its dark wake.
func (c *Caller) WakeFully(id task.NodeID) {
	select {
	case c.byHand <- id:
	default:
	}
}

func (c *Caller) wakeFully(ctx context.Context, id task.NodeID) {
	ctx, cancel := transport.WithTimeout(sleepers.ToWake(ctx), c.cfg.Clock, answerWithin)
	defer cancel()
	for async.Sleep(ctx, c.cfg.Clock, answerEvery) {
		if c.call(ctx, id, transport.MethodPing, &transport.PingRequest{}, &transport.PingReply{}) != nil {
			continue
		}
		err := c.cfg.Caller.Call(ctx, id, transport.MethodWakeFully, &struct{}{}, &transport.Ack{})
		if !errors.Is(err, task.ErrNoLeader) { // it has answered, and the person sees whether it wakes
			return
		}
	}
}

// NeedLeader asks for the voters to be woken, because a change waits. It reports whether there is hope that they come.
func (c *Caller) NeedLeader() bool {
	c.changes.Store(true)
	return c.CanWakeVoters()
}

// CanWakeVoters reports whether sleeping voters could give the cluster a leader, and have not failed to wake.
func (c *Caller) CanWakeVoters() bool {
	voters := c.votersToWake(c.cfg.Answering())
	if len(voters) == 0 { // gossip may not have noticed a sleep yet
		voters = c.votersToWake(nil)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(voters) > 0 && !c.exhausted(voters)
}

func (c *Caller) votersToWake(answering []task.NodeID) (voters []task.NodeID) {
	c.mu.Lock()
	tries := maps.Clone(c.tries)
	c.mu.Unlock()
	c.cfg.Cluster.Look(func(w *wakeplan.Waking) {
		if w.State.Nodes.UseWake() {
			voters = w.VotersToWake(append(answering, c.cfg.Self), tries)
		}
	})
	return voters
}

// exhausted reports whether one of the given voters has answered none of its tries. The caller must hold c.mu.
func (c *Caller) exhausted(voters []task.NodeID) bool {
	w := fsm.Wake{Tried: task.MillisOf(c.tried)}
	return slices.ContainsFunc(voters, func(id task.NodeID) bool {
		w.Tries = c.tries[id]
		return w.Failed(task.MillisOf(c.cfg.Clock.Awake()))
	})
}

// votersDue returns the voters that get a packet now, because a change, a run or a task on this machine needs a leader. A change gets a
// try even if all earlier ones have failed, since a person has asked for it.
func (c *Caller) votersDue(ctx context.Context) []task.NodeID {
	changes, leaderless := c.changes.Swap(false), c.cfg.Leaderless()
	c.mu.Lock()
	since := task.MillisOf(c.cfg.Clock.Awake() - c.tried)
	if leaderless == 0 || since >= task.WakeAgain {
		clear(c.tries)
	}
	awaited := len(c.tries) > 0 && since < task.WakeWait
	c.mu.Unlock()
	if leaderless == 0 || awaited {
		return nil
	}
	var all []task.NodeID
	busy := c.cfg.Cluster.Busy()
	c.cfg.Cluster.Look(func(w *wakeplan.Waking) {
		needsLeader := changes || busy || w.RunNeedsLeader()
		if w.State.Nodes.UseWake() && needsLeader {
			all = w.Voters
		}
	})
	if len(all) == 0 {
		return nil
	}
	voters := c.votersToWake(slices.Collect(maps.Keys(transport.PingAll(ctx, c.cfg.Caller, c.cfg.Clock, callTimeout, all))))
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(voters) == 0 || c.exhausted(voters) && !changes {
		return nil
	}
	c.tried = c.cfg.Clock.Awake()
	for _, id := range voters {
		c.tries[id]++
	}
	return voters
}

// record counts a try in the ledger, and reports whether the machine still needs it.
func (c *Caller) record(ctx context.Context, call wakeplan.Call) bool {
	ctx, cancel := transport.WithTimeout(ctx, c.cfg.Clock, planTimeout)
	defer cancel()
	return fsm.ErrorOf(c.cfg.Cluster.Propose(ctx, &fsm.WakeNode{Node: call.Node, Reason: call.Reason})) == nil
}

// wake has packets sent to a machine, and tells the machine so when it answers. Every awake member sends them, because a packet reaches
// only the networks of its sender.
func (c *Caller) wake(ctx context.Context, call wakeplan.Call, within time.Duration) {
	request, name := &transport.WakeRequest{}, ""
	c.cfg.Cluster.Look(func(w *wakeplan.Waking) {
		n := w.State.Nodes.Get(call.Node)
		request.MACs, name = slices.Clone(n.Info.MACs), n.Name()
	})
	c.cfg.Log.Info("waking a machine", "machine", name, "why", call.Reason)
	ctx, cancel := transport.WithTimeout(ctx, c.cfg.Clock, within)
	defer cancel()
	sent := c.cfg.Clock.Boot()
	var senders sync.WaitGroup
	defer senders.Wait()
	for _, id := range append(c.cfg.Answering(), c.cfg.Self) {
		if id == call.Node {
			continue
		}
		senders.Go(func() {
			if err := c.call(ctx, id, transport.MethodWake, request, &transport.WakeReply{}); err != nil {
				c.cfg.Log.Debug("a member cannot send Wake-on-LAN packets", "member", id, "error", err)
			}
		})
	}
	toSleeper := sleepers.ToWake(ctx)
	for async.Sleep(ctx, c.cfg.Clock, answerEvery) {
		// Ping first. A request to a sleeping machine may wait in its connection, and arrive when a person wakes the machine much later.
		if c.call(toSleeper, call.Node, transport.MethodPing, &transport.PingRequest{}, &transport.PingReply{}) != nil {
			continue
		}
		ago := c.cfg.Clock.Boot().Sub(sent)
		if ago > within { // this machine has slept meanwhile
			return
		}
		if c.call(toSleeper, call.Node, transport.MethodCalled, &transport.CalledRequest{Ago: task.MillisOf(ago + callTimeout)}, &transport.Ack{}) == nil {
			return
		}
	}
}

func (c *Caller) call(ctx context.Context, to task.NodeID, method transport.Method, request, reply any) error {
	ctx, cancel := transport.WithTimeout(ctx, c.cfg.Clock, callTimeout)
	defer cancel()
	return c.cfg.Caller.Call(ctx, to, method, request, reply)
}
