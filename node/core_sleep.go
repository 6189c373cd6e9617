package node

import (
	"context"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/members/control"
	"lanjobs/task"
	"lanjobs/transport"
	"lanjobs/transport/sleepers"
)

// Sleeping holds the dependencies with which a Core leaves sleeping members alone, and is left alone itself.
type Sleeping struct {
	// Table is the gate through which Parts.Caller and Parts.Streams send.
	Table *sleepers.Table
	// The following fields are those of sleepers.Messenger.
	Addresses func() []netip.AddrPort
	Tunnels   func() []netip.AddrPort
	Connected func() []task.NodeID
	HangUp    func()
	Save      func(sleepers.Saved) error
	// WakeFully ends a dark wake of this machine, and does nothing at other times. It may be nil.
	WakeFully func()
}

// ownSleep is the state of a Core between Sleep and Woke.
type ownSleep struct {
	prepared atomic.Bool  // the node is prepared for the machine's sleep
	before   atomic.Int64 // task.TotalSleep when it began to prepare
	ended    atomic.Int64 // when it last went back to work (Clock.Awake)
}

func (c *Core) newMessenger() *sleepers.Messenger {
	p := &c.parts
	return &sleepers.Messenger{
		Table: p.Sleeping.Table, Caller: p.Caller,
		Answering: p.Answering, Contacts: p.Contacts, Informed: p.Informed, Connected: p.Sleeping.Connected, Sleepy: c.sleepy,
		HasLeader: func() bool { return c.knownLeader() != "" },
		Addresses: p.Sleeping.Addresses, Tunnels: p.Sleeping.Tunnels, HangUp: p.Sleeping.HangUp, Save: p.Sleeping.Save, MayBeWoken: p.Wake != nil,
	}
}

// Try dials a member at once, even a sleeper, and believes its answer. It returns nil if the member is awake, and an error that matches
// transport.ErrAsleep if the member answers that it sleeps.
func (c *Core) Try(ctx context.Context, id task.NodeID) error { return c.messenger.Try(ctx, id) }

// sleepy reports whether a member is of a kind that usually sleeps when nobody uses it.
func (c *Core) sleepy(id task.NodeID) (sleepy bool) {
	c.Ledger.Read(func(s *fsm.State) {
		n := s.Nodes.Get(id)
		sleepy = n != nil && (n.Info.Laptop || n.Info.OS != "linux")
	})
	return sleepy
}

// Sleep prepares this node for a system sleep that starts after budget. The node gives up leadership and its vote, stops or keeps each task
// according to on_sleep, and tells the members. Then it is silent.
func (c *Core) Sleep(ctx context.Context, budget time.Duration) {
	c.sleep.before.Store(int64(task.TotalSleep(c.parts.Clock)))
	c.sleep.prepared.Store(true)
	ctx, cancel := transport.WithTimeout(ctx, c.parts.Clock, budget)
	defer cancel()
	var hand sync.WaitGroup
	hand.Go(func() { c.sleeper.Prepare(ctx) }) // the rest may use up the budget
	hand.Go(func() {
		if budget >= heirBudget && !c.sleeper.WakesItself() {
			c.waker.WakeHeir(ctx)
		}
		c.giveUpVote(ctx)
	})
	if err := c.worker.Sleep(ctx, budget); err != nil {
		c.parts.Log.Warn("cannot tell the leader that this machine is going to sleep", "error", err)
	}
	hand.Wait()
	c.sleeper.Prepare(ctx) // a machine without a vote is needed for fewer runs
	c.messenger.Sleep(ctx)
}

// Woke undoes Sleep after the machine has woken fully, or the sleep was called off. Call it after a sleep without warning too.
func (c *Core) Woke() {
	c.messenger.Woke()
	c.sleeper.Woke()
	if c.sleep.prepared.Load() {
		c.sleep.ended.Store(int64(c.parts.Clock.Awake()))
		c.sleep.prepared.Store(false)
		c.worker.Woke()
	}
}

// listened returns how long this node has been able to hear its leader. A node that sleeps hears nothing, even in a dark wake.
func (c *Core) listened() time.Duration {
	if c.parts.Sleeping.Table.Asleep(c.parts.Self) {
		return 0
	}
	return c.parts.Clock.Awake() - time.Duration(c.sleep.ended.Load())
}

// wakeFully answers transport.MethodWakeFully.
func (c *Core) wakeFully(context.Context, task.NodeID, *struct{}) (*transport.Ack, error) {
	if c.parts.Sleeping.WakeFully != nil {
		c.parts.Sleeping.WakeFully()
	}
	return &transport.Ack{}, nil
}

// keptTasks is the worker's way to the leader. It lets the tasks with on_sleep: keep go on until the announced sleep really begins, because
// that may take long or never happen. In a dark wake they get no renewal, or they would hold their shards all night.
type keptTasks struct {
	*control.Control
	core *Core
}

func (k keptTasks) untilAsleep(ctx context.Context) context.Context {
	c := k.core
	hasSlept := task.TotalSleep(c.parts.Clock)-time.Duration(c.sleep.before.Load()) >= time.Second
	if !c.sleep.prepared.Load() || hasSlept {
		return ctx
	}
	return sleepers.ByRequest(ctx)
}

// Renew implements worker.Control.
func (k keptTasks) Renew(ctx context.Context, r *transport.RenewRequest) (*transport.RenewReply, error) {
	return k.Control.Renew(k.untilAsleep(ctx), r)
}

// Report implements worker.Control.
func (k keptTasks) Report(ctx context.Context, r *transport.ReportRequest) (*transport.ReportReply, error) {
	return k.Control.Report(k.untilAsleep(ctx), r)
}

// Do implements worker.Control.
func (k keptTasks) Do(ctx context.Context, method transport.Method, request, reply any) error {
	return k.Control.Do(k.untilAsleep(ctx), method, request, reply)
}
