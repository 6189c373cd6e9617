package leader

import (
	"context"
	"encoding/json"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/duration"
	"lanjobs/transport"
)

// sleep records that a node goes to sleep. Nothing is placed there until it registers again, and grants that never reached it are free at
// once.
func (c *calls) sleep(ctx context.Context, from task.NodeID, q *transport.SleepRequest) (*transport.Ack, error) {
	if !c.registered(from, q.Incarnation) {
		return &transport.Ack{}, nil // a delayed message from before the node restarted
	}
	if err := c.proposer.takeVote(ctx, from); err != nil || q.Vote {
		return &transport.Ack{}, err
	}
	c.sessions.dismiss(from)
	if _, err := c.proposer.commit(ctx, &fsm.SetOnline{Node: from, Reason: task.ReasonAsleep}); err != nil {
		return nil, err
	}
	// Do this after the commit: all earlier grants are in the ledger by then, and no new ones follow.
	lost := &fsm.Report{Node: from}
	for _, a := range c.unknownTo(from, q.Holding) {
		lost.Reports = append(lost.Reports, task.Report{Job: a.Job, Stage: a.Stage, Shard: a.Shard, Token: a.Token,
			Outcome: task.Outcome{End: task.EndDrained, Message: task.WentToSleep}})
	}
	if len(lost.Reports) > 0 {
		if _, err := c.proposer.commit(ctx, lost); err != nil {
			return nil, err
		}
	}
	return &transport.Ack{}, nil
}

// online reports whether the ledger has a node as online.
func (c *calls) online(id task.NodeID) (online bool) {
	c.cfg.Log.Read(func(s *fsm.State) {
		n := s.Nodes.Get(id)
		online = n != nil && n.Online
	})
	return online
}

// comeBack records that a node is back that was asleep or silent, and how long it slept. handled reports that no registration is needed,
// since the ledger already knows this start of the node and its info. keep is then what the node still holds.
func (c *calls) comeBack(ctx context.Context, from task.NodeID, q *transport.RegisterRequest) (keep []task.Token, handled bool, err error) {
	away, same := false, false
	c.cfg.Log.Read(func(s *fsm.State) {
		n := s.Nodes.Get(from)
		if n == nil || n.Gone != "" || n.Incarnation != q.Incarnation {
			return
		}
		away, same = !n.Online, sameInfo(n.Info, q.Info)
	})
	if !away {
		return nil, false, nil
	}
	back := &fsm.SetOnline{Node: from, Online: true}
	if q.Slept > 0 {
		back.Reason = "slept " + duration.Long(q.Slept.Seconds())
	}
	if _, err := c.proposer.commit(ctx, back); err != nil || !same {
		return nil, false, err
	}
	held := map[task.Token]bool{}
	c.cfg.Log.Read(func(s *fsm.State) {
		for _, l := range s.Leases.Of(from) {
			held[l.Token] = true
		}
	})
	for _, tok := range q.Held {
		if held[tok] {
			keep = append(keep, tok)
		}
	}
	return keep, true, nil
}

// sameInfo reports whether a node's info equals the info in the ledger. Whether it may vote is decided by the cluster and does not count.
func sameInfo(a, b task.NodeInfo) bool {
	b.Voter = a.Voter
	x, errX := json.Marshal(a)
	y, errY := json.Marshal(b)
	return errX == nil && errY == nil && string(x) == string(y)
}
