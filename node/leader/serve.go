package leader

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"lanjobs/fsm"
	"lanjobs/node/plan"
	"lanjobs/task"
	"lanjobs/transport"
)

// calls answers the calls of workers in one term.
type calls struct {
	cfg      Config
	sessions *sessions
	proposer *proposer
}

// ServeCall answers the calls of workers. The transport has authenticated from, and a request cannot act for any other node.
func (l *Leader) ServeCall(ctx context.Context, from task.NodeID, method transport.Method, body []byte) (any, error) {
	t, err := l.soon(ctx)
	if err != nil {
		return nil, err
	}
	c := &calls{cfg: l.cfg, sessions: t.sessions, proposer: t.proposer}
	switch method {
	case transport.MethodRegister:
		return transport.Answer(ctx, c, from, body, (*calls).register)
	case transport.MethodPoll:
		return transport.Answer(ctx, c, from, body, (*calls).poll)
	case transport.MethodRenew:
		return transport.Answer(ctx, c, from, body, (*calls).renew)
	case transport.MethodReport:
		return transport.Answer(ctx, c, from, body, (*calls).report)
	case transport.MethodCheckpoint:
		return transport.Answer(ctx, c, from, body, (*calls).checkpoint)
	case transport.MethodOutput:
		return transport.Answer(ctx, c, from, body, (*calls).output)
	case transport.MethodInputs:
		return transport.Answer(ctx, c, from, body, (*calls).inputs)
	case transport.MethodStateGet:
		return transport.Answer(ctx, c, from, body, (*calls).stateGet)
	case transport.MethodStatePut:
		return transport.Answer(ctx, c, from, body, (*calls).statePut)
	case transport.MethodProgress:
		return transport.Answer(ctx, c, from, body, (*calls).setProgress)
	case transport.MethodRange:
		return transport.Answer(ctx, c, from, body, (*calls).cursor)
	case transport.MethodFileInputs:
		return transport.Answer(ctx, c, from, body, (*calls).fileInputs)
	case transport.MethodResults:
		return transport.Answer(ctx, c, from, body, (*calls).results)
	case transport.MethodKeepers:
		return transport.Answer(ctx, c, from, body, (*calls).keepers)
	case transport.MethodNeeded:
		return transport.Answer(ctx, c, from, body, (*calls).needed)
	case transport.MethodSpec:
		return transport.Answer(ctx, c, from, body, (*calls).spec)
	case transport.MethodLeave:
		return transport.Answer(ctx, c, from, body, (*calls).leave)
	case transport.MethodSleep:
		return transport.Answer(ctx, c, from, body, (*calls).sleep)
	}
	return nil, task.NewProblem(task.ErrInvalid, "unknown call "+string(method), "")
}

func (c *calls) register(ctx context.Context, from task.NodeID, q *transport.RegisterRequest) (*transport.RegisterReply, error) {
	if q.Info.ID != from {
		return nil, task.NewProblem(task.ErrNotAllowed, fmt.Sprintf("node %s registers as %s", from, q.Info.ID), "")
	}
	if err := c.tooOld(&q.Info); err != nil {
		return nil, err
	}
	c.sessions.touch(from, q.Load) // first, or the node would count as silent as soon as it is online
	keep, back, err := c.comeBack(ctx, from, q)
	if err == nil && !back {
		var r fsm.Result
		r, err = c.proposer.commit(ctx, &fsm.RegisterNode{Info: q.Info, Incarnation: q.Incarnation, Held: q.Held, Load: q.Load, Crashes: q.Crashes})
		keep = r.Tokens
	}
	if err != nil {
		return nil, err
	}
	c.sessions.restarted(from)
	return &transport.RegisterReply{Keep: keep}, nil
}

// registered reports whether the ledger knows the node's current incarnation.
func (c *calls) registered(from task.NodeID, incarnation uint64) (ok bool) {
	c.cfg.Log.Read(func(s *fsm.State) {
		n := s.Nodes.Get(from)
		ok = n != nil && n.Incarnation == incarnation && n.Gone == ""
	})
	return ok
}

// poll answers a node that asks for work, and says where copies of its output go.
func (c *calls) poll(ctx context.Context, from task.NodeID, q *transport.PollRequest) (*transport.PollReply, error) {
	r, err := c.awaitWork(ctx, from, q)
	if err == nil {
		c.cfg.Log.Read(func(s *fsm.State) { r.LogBackup = plan.LogBackup(s, c.load, from, q.LogBackup, q.LogsRefused) })
	}
	return r, err
}

// load returns the last heartbeat of a node.
func (c *calls) load(id task.NodeID) task.Load {
	seen, _ := c.sessions.seen(id)
	return seen.Load
}

// awaitWork waits until there is work or an order for the node, or until the time of the poll is over.
func (c *calls) awaitWork(ctx context.Context, from task.NodeID, q *transport.PollRequest) (*transport.PollReply, error) {
	if !c.registered(from, q.Incarnation) || !c.online(from) {
		return &transport.PollReply{Unregistered: true}, nil // an offline node must register first
	}
	c.sessions.touch(from, q.Load)
	if again := c.unknownTo(from, q.Holding); len(again) > 0 {
		return &transport.PollReply{Assignments: again}, nil
	}
	if orders := c.sessions.ordersFor(from, false); len(orders) > 0 {
		return &transport.PollReply{Orders: orders}, nil
	}
	p := c.sessions.park(from, q.Want)
	if p == nil {
		return nil, errTermOver()
	}
	hold := c.cfg.Clock.NewTimer(q.Hold.Duration())
	defer hold.Stop()
	select {
	case r, open := <-p.reply:
		return answered(r, open)
	case <-hold.C():
	case <-ctx.Done():
	}
	if c.sessions.unpark(p, false) {
		return &transport.PollReply{}, nil
	}
	// The poll was just answered, or grants for it are being committed. Wait for the result.
	select {
	case r, open := <-p.reply:
		return answered(r, open)
	case <-ctx.Done():
		return nil, ctx.Err()
	case <-c.cfg.Clock.After(lateGrant):
		if c.sessions.unpark(p, true) {
			return &transport.PollReply{}, nil
		}
		r, open := <-p.reply
		return answered(r, open)
	}
}

func answered(r *transport.PollReply, open bool) (*transport.PollReply, error) {
	if !open {
		return nil, errTermOver()
	}
	return r, nil
}

// unknownTo returns the leases that a node has in the ledger and does not know of, because an answer was lost. These leases started at the
// grant, so the node must renew them before it starts anything.
func (c *calls) unknownTo(from task.NodeID, holding []task.Token) []task.Assignment {
	if !slices.IsSorted(holding) { // a worker sorts them
		holding = slices.Sorted(slices.Values(holding))
	}
	var out []task.Assignment
	c.cfg.Log.Read(func(s *fsm.State) {
		for _, l := range s.Leases.Of(from) {
			if _, known := slices.BinarySearch(holding, l.Token); known {
				continue
			}
			if a, ok := assignment(s, l.Ref.Job, l.Ref.Stage, l.Ref.Shard, l.Token); ok {
				a.MustRenew = true
				out = append(out, a)
			}
		}
	})
	return fitting(out)
}

// fitting returns the oldest grants that fit into one answer, at least one. The node's next poll asks for the others.
func fitting(as []task.Assignment) []task.Assignment {
	slices.SortFunc(as, func(a, b task.Assignment) int { return cmp.Compare(a.Token, b.Token) })
	bytes := 0
	for i, a := range as {
		if bytes >= plan.MaxPollBytes {
			return as[:i]
		}
		if a.Checkpoint != nil {
			bytes += len(a.Checkpoint.Data)
		}
	}
	return as
}

func (c *calls) renew(ctx context.Context, from task.NodeID, q *transport.RenewRequest) (*transport.RenewReply, error) {
	if !c.registered(from, q.Incarnation) {
		return &transport.RenewReply{Unregistered: true}, nil
	}
	if c.online(from) { // else it has not registered yet since it was away
		c.sessions.touch(from, q.Load)
	}
	if q.Took > 0 && c.cfg.Renewed != nil {
		c.cfg.Renewed(from, q.Took.Duration())
	}
	reply := &transport.RenewReply{}
	if len(q.Tokens) > 0 {
		r, err := c.proposer.commit(ctx, &fsm.Renew{Node: from, Incarnation: q.Incarnation, Tokens: q.Tokens, Load: q.Load, Most: q.Most})
		if err != nil {
			return nil, err
		}
		for i, ttl := range r.TTLs {
			if ttl == 0 {
				reply.Lost = append(reply.Lost, q.Tokens[i])
			} else {
				reply.Renewed = append(reply.Renewed, transport.Renewal{Token: q.Tokens[i], TTL: ttl})
			}
		}
	}
	reply.Orders = c.sessions.ordersFor(from, true)
	return reply, nil
}

func (c *calls) report(ctx context.Context, from task.NodeID, q *transport.ReportRequest) (*transport.ReportReply, error) {
	if len(q.Reports) == 0 {
		return &transport.ReportReply{}, nil
	}
	r, err := c.proposer.commit(ctx, &fsm.Report{Node: from, Reports: q.Reports})
	if err != nil {
		return nil, err
	}
	return &transport.ReportReply{Codes: r.Codes}, nil
}

func (c *calls) spec(_ context.Context, _ task.NodeID, q *transport.SpecRequest) (*transport.SpecReply, error) {
	reply := &transport.SpecReply{}
	c.cfg.Log.Read(func(s *fsm.State) {
		if j := s.Jobs.Get(q.Job); j != nil {
			reply.Name, reply.JSON = j.Spec.Name, []byte(j.Spec.JSON)
		}
	})
	if reply.JSON == nil {
		return nil, task.NewProblem(task.ErrNotFound, "no job "+string(q.Job), "")
	}
	return reply, nil
}

func (c *calls) leave(ctx context.Context, from task.NodeID, q *transport.LeaveRequest) (*transport.Ack, error) {
	r, err := c.proposer.remove(ctx, &fsm.SetNode{Node: from, Action: fsm.NodeLeave, By: q.By}, q.Force)
	if err == nil && r.Err != nil {
		err = r.Err
	}
	return &transport.Ack{}, err
}
