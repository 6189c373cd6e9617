package node

import (
	"context"
	"time"

	"github.com/hashicorp/raft"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan"
	"lanjobs/node/leader/wakeplan"
	"lanjobs/node/machine/wake"
	"lanjobs/task"
	"lanjobs/transport"
)

// heirBudget is the least warning before a sleep within which another machine might wake and take the vote.
const heirBudget = 3 * time.Second

func (c *Core) wakeConfig() wake.Config {
	p := &c.parts
	return wake.Config{Self: p.Self, Incarnation: p.Incarnation, Clock: p.Clock, Log: p.Log, Cluster: wakeCluster{c}, Caller: p.Caller, Answering: c.others,
		Leaderless: c.leaderless, Battery: func() bool { return p.Work.Load().Battery }, Machine: p.Wake,
		Asleep: func() bool { return p.Sleeping.Table.Asleep(p.Self) }}
}

// NextAlarm returns this machine's alarm by its own clock, and the schedule for which it is set. at is zero if there is none.
func (c *Core) NextAlarm() (at time.Time, schedule string) { return c.sleeper.Alarm() }

// NeedLeader wakes sleeping voters, because a change waits for a leader. It reports whether they may come.
func (c *Core) NeedLeader() bool { return c.waker.NeedLeader() }

// WakeFully follows the packets that a person has had sent to a machine. It does not block.
func (c *Core) WakeFully(id task.NodeID) { c.waker.WakeFully(id) }

// servers returns the voters, and all machines that keep a copy of the ledger.
func (c *Core) servers() (voters, copies []task.NodeID) {
	for _, s := range c.Raft.Servers() {
		copies = append(copies, task.NodeID(s.ID))
		if s.Suffrage == raft.Voter {
			voters = append(voters, task.NodeID(s.ID))
		}
	}
	return voters, copies
}

// wakeCluster implements wake.Cluster.
type wakeCluster struct{ *Core }

// Look implements wake.Cluster.
func (c wakeCluster) Look(f func(*wakeplan.Waking)) {
	if !c.Raft.HasCopy() {
		return
	}
	c.Ledger.Read(func(s *fsm.State) {
		w := c.leader.Waking(s)
		if w == nil {
			w = &wakeplan.Waking{View: &plan.View{State: s, Now: s.Clock, Uptime: s.Uptime, NotLeader: true}, Wall: c.clocks.Common().Wall()}
			w.Voters, w.Copies = c.servers()
		}
		f(w)
	})
}

// AskLeader implements wake.Cluster.
func (c wakeCluster) AskLeader(ctx context.Context, method transport.Method, request, reply any) error {
	return c.control.Do(ctx, method, request, reply)
}

// Busy implements wake.Cluster.
func (c wakeCluster) Busy() bool { return len(c.worker.Status().Attempts) > 0 }
