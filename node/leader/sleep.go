package leader

import (
	"context"
	"encoding/json"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/text/duration"
	"lanjobs/transport"
)

// sleep marks a node as offline before it suspends. It releases the shards that were assigned to the node but never reached it.
func (c *calls) sleep(ctx context.Context, from task.NodeID, q *transport.SleepRequest) (*transport.Ack, error) {
	if registered, _ := c.status(from, q.Incarnation); !registered {
		return &transport.Ack{}, nil // ignore a delayed request from before the node restarted
	}
	if q.Stops {
		_, err := c.commit(ctx, &fsm.NoteStop{Node: from, Incarnation: q.Incarnation})
		return &transport.Ack{}, err
	}
	if err := c.takeVote(ctx, from); err != nil || q.Vote {
		return &transport.Ack{}, err
	}
	c.sessions.dismiss(from)
	if _, err := c.commit(ctx, &fsm.SetOnline{Node: from, Reason: task.ReasonAsleep}); err != nil {
		return nil, err
	}
	// Release the shards that never reached the node. Do this only after it is marked offline, when it can get no new shards.
	lost := &fsm.Report{Node: from}
	for _, a := range c.undelivered(from, q.Holding) {
		lost.Ended = append(lost.Ended, task.Report{Job: a.Job, Stage: a.Stage, Shard: a.Shard, Fence: a.Fence,
			Outcome: task.Outcome{End: task.EndDrained, Message: task.WentToSleep}})
	}
	if len(lost.Ended) > 0 {
		if _, err := c.commit(ctx, lost); err != nil {
			return nil, err
		}
	}
	return &transport.Ack{}, nil
}

// reconnect marks a node as online again after a sleep or network outage, and returns the node's leases that are still valid.
// handled is false if the node needs a full registration, for example because it has restarted.
func (c *calls) reconnect(ctx context.Context, from task.NodeID, q *transport.RegisterRequest) (keep []task.Fence, handled bool, err error) {
	if registered, online := c.status(from, q.Incarnation); !registered || online {
		return nil, false, nil
	}
	c.sessions.welcome(from, q.Load) // before the commit, or the writer's next entry would mark the node offline again
	back := &fsm.SetOnline{Node: from, Online: true}
	if q.Slept > 0 {
		back.Reason = task.ReasonSlept(duration.Long(q.Slept.Seconds()))
	}
	if _, err := c.commit(ctx, back); err != nil {
		return nil, false, err
	}
	c.cfg.Log.Read(func(s *fsm.State) {
		n := s.Nodes.Get(from)
		handled = n.Incarnation == q.Incarnation && sameInfo(n.Info, q.Info)
		keep = leasedTo(s, from, q.Held)
	})
	return keep, handled, nil
}

// leasedTo returns the given fences whose leases the node holds.
func leasedTo(s *fsm.State, id task.NodeID, fences []task.Fence) (leased []task.Fence) {
	for _, fence := range fences {
		if l := s.Leases.Get(fence); l != nil && l.Node == id {
			leased = append(leased, fence)
		}
	}
	return leased
}

// sameInfo reports whether two descriptions of a node are equal. It ignores the Voter flag, which the cluster may override.
func sameInfo(a, b task.NodeInfo) bool {
	b.Voter = a.Voter
	x, errX := json.Marshal(a)
	y, errY := json.Marshal(b)
	return errX == nil && errY == nil && string(x) == string(y)
}
