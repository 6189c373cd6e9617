package node

import (
	"context"
	"errors"
	"fmt"
	"runtime/debug"
	"slices"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/text/paste"
	"lanjobs/transport"
)

// Generation implements transport.GenerationChecker.
func (c *Core) Generation() uint64 { return c.parts.History.Generation }

// OtherGeneration implements transport.GenerationChecker.
func (c *Core) OtherGeneration(from task.NodeID, generation uint64) {
	c.parts.History.Other(from, generation)
}

// lastIndexOf asks a voter for the last index of its Raft log. It returns 0 if the voter's disk is failing, because that voter could not
// lead.
func (c *Core) lastIndexOf(ctx context.Context, voter task.NodeID) (uint64, error) {
	r, err := transport.Ping(ctx, c.parts.Caller, voter)
	if r.Disk != "" {
		return 0, err
	}
	return r.LastIndex, err
}

// ServeCall handles a call from a member or from this node itself. If the handler panics, the call fails and the node keeps running.
func (c *Core) ServeCall(ctx context.Context, from task.NodeID, method transport.Method, body []byte) (reply any, err error) {
	defer func() {
		if p := recover(); p != nil {
			c.parts.Log.Error("internal error while handling a request from a node", "call", string(method), "node", from, "panic", p, "stack", string(debug.Stack()))
			reply, err = nil, &task.Problem{Code: "internal", Detail: "internal error in lanjobs; see the log of the machine that handled the request"}
		}
	}()
	switch call := calls[method]; {
	case call.core != nil:
		return call.core(ctx, c, from, body)
	case call.instance != nil:
		if err := c.admits(from, call); err != nil {
			return nil, err
		}
		return c.parts.Local.ServeCall(ctx, from, method, body)
	case method == transport.MethodRegister:
		c.noteRegistration(from)
		c.broken.forget(from)
		defer c.Voters.Registered(from, c.wasStopped(from))
	}
	return c.leader.ServeCall(ctx, from, method, body)
}

// admits refuses member-only calls from a machine that has a valid certificate but is not in the ledger. That happens if it joined after
// the backup from which the cluster was restored. Only the leader checks this, because a follower may not yet know a new member.
func (c *Core) admits(from task.NodeID, call call) error {
	if from == c.parts.Self || call.strangers || !c.leader.Leading() {
		return nil
	}
	stranger, name := false, ""
	c.Ledger.Read(func(s *fsm.State) {
		n := s.Nodes.Get(from)
		stranger, name = s.Cluster.ID != "" && (n == nil || n.Gone != ""), s.Cluster.Name
	})
	if !stranger {
		return nil
	}
	return task.NewProblem(task.ErrNotAllowed, fmt.Sprintf("node %s is not a member of %q", from, name), "Join as a new member: "+paste.Command("lanjobs join MACHINE --replace"))
}

// who returns the leader that this node knows.
func (c *Core) who(context.Context, task.NodeID, *transport.WhoRequest) (*transport.WhoReply, error) {
	return &transport.WhoReply{Leader: c.Raft.LeaderID()}, nil
}

// ping returns the last index of this node's Raft log. It fails if Raft has stopped.
func (c *Core) ping(_ context.Context, from task.NodeID, _ *transport.PingRequest) (*transport.PingReply, error) {
	if c.Raft.Ended() {
		return nil, task.NewProblem(task.ErrConflict, "this machine is no longer part of its cluster", "To see why, run on that machine: "+paste.Command("lanjobs status"))
	}
	r := &transport.PingReply{Disk: c.parts.Disk.Trouble(), Wall: c.parts.Clock.Wall().UnixMilli(), NoLeader: c.noLeaderAlert.reported()}
	r.LastIndex, r.Applied, r.Term = c.Raft.Progress()
	r.Sleep = c.parts.Sleeping.Table.OwnSleep(from)
	r.Frozen = c.stalls.Frozen()
	r.Travels = c.travels()
	r.Level = c.parts.Info().Level
	r.Write = task.MillisOf(c.parts.Disk.WriteTime())
	return r, nil
}

// relay asks another member to send an alert message that the leader could not deliver. Each retry uses the next member.
func (c *Core) relay(ctx context.Context, number uint64, turn int) bool {
	answering := c.others()
	others := slices.DeleteFunc(c.othersWithLog(), func(id task.NodeID) bool { return !slices.Contains(answering, id) })
	return len(others) > 0 && c.parts.Caller.Call(ctx, others[turn%len(others)], transport.MethodNotify, &transport.NotifyRequest{Number: number}, nil) == nil
}

// sendForLeader sends an alert message on behalf of the leader. It reads the message from its own ledger, so it sends only committed
// messages.
func (c *Core) sendForLeader(ctx context.Context, from task.NodeID, q *transport.NotifyRequest) (*struct{}, error) {
	var ch task.Channel
	var n task.Notification
	c.Ledger.Read(func(s *fsm.State) {
		for _, m := range s.Alerts.Sending {
			if m.Number == q.Number && from == s.Cluster.Leader {
				ch, n = *s.Alerts.Channel(m.Channel), s.Notification(m)
			}
		}
	})
	if n.ID == "" || c.parts.Notifier == nil {
		return nil, task.ErrNotFound
	}
	n.Repeat = true
	return &struct{}{}, c.notifyOnce(ctx, ch, n)
}

// notifyOnce sends a message that another machine would try after a failure. That machine would repeat it to the recipients that have it,
// so a partial delivery counts as a success.
func (c *Core) notifyOnce(ctx context.Context, ch task.Channel, n task.Notification) error {
	err := c.parts.Notifier.Notify(ctx, ch, n)
	if _, isPartial := errors.AsType[*task.PartlyDeliveredError](err); isPartial {
		c.parts.Log.Warn("cannot deliver a notification", "channel", ch.Name, "message", n.ID, "error", err)
		return nil
	}
	return err
}
