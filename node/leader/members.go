package leader

import (
	"context"
	"errors"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/transport"
)

// Seats changes Raft's configuration: who has a log, and who votes.
type Seats interface {
	// Remove takes a machine out of Raft's configuration and then calls commit. No other change of members comes between the two.
	// task.ErrNoLeader means that this node no longer leads: ask the next leader.
	Remove(ctx context.Context, id task.NodeID, force bool, commit func(context.Context) (fsm.Result, error)) (fsm.Result, error)
	// Sleep takes the vote of a machine that is about to sleep. The machine keeps its log. task.ErrNoLeader has the same meaning as for
	// Remove.
	Sleep(ctx context.Context, id task.NodeID) error
	// Settle adjusts Raft's voters to match the ledger, as far as it can without waiting.
	Settle(ctx context.Context)
}

// settleWait is how long the reply to a node change waits for Raft's voters to be adjusted.
const settleWait = 2 * time.Second

// proposer commits commands. Changes of members go through Raft's configuration first.
type proposer struct {
	cfg   Config
	enter func(context.Context, fsm.Command) (fsm.Result, error) // queues a command and waits for its result
}

// propose commits a command and returns its result.
func (p *proposer) propose(ctx context.Context, c fsm.Command) (fsm.Result, error) {
	if n, is := c.(*fsm.SetNode); is && p.cfg.Seats != nil {
		return p.setNode(ctx, n)
	}
	return p.enter(ctx, c)
}

// commit proposes a command and returns its refusal as the error.
func (p *proposer) commit(ctx context.Context, c fsm.Command) (fsm.Result, error) {
	r, err := p.propose(ctx, c)
	if err == nil && r.Err != nil {
		err = r.Err
	}
	return r, err
}

// setNode commits a change of a machine. It returns when Raft's voters are adjusted: a machine that was demoted or drained may then be
// switched off.
func (p *proposer) setNode(ctx context.Context, c *fsm.SetNode) (fsm.Result, error) {
	switch c.Action {
	case fsm.NodeRemove, fsm.NodeLeave:
		return p.remove(ctx, c, false)
	case fsm.NodeDrain, fsm.NodePromote, fsm.NodeDemote:
		r, err := p.enter(ctx, c)
		if err == nil && r.Err == nil {
			bound, cancel := transport.WithTimeout(ctx, p.cfg.Clock, settleWait)
			defer cancel()
			p.cfg.Seats.Settle(bound)
		}
		return r, err
	}
	return p.enter(ctx, c)
}

// remove takes away the place of a machine in Raft and then commits that it is no longer a member. Repeating it is harmless.
func (p *proposer) remove(ctx context.Context, c *fsm.SetNode, force bool) (fsm.Result, error) {
	if p.cfg.Seats == nil {
		return p.enter(ctx, c)
	}
	return p.cfg.Seats.Remove(ctx, c.Node, force, func(ctx context.Context) (fsm.Result, error) {
		gone := false
		p.cfg.Log.Read(func(s *fsm.State) { n := s.Nodes.Get(c.Node); gone = n != nil && n.Gone != "" })
		if gone {
			return fsm.Result{}, nil // an earlier try removed it
		}
		return p.enter(ctx, c)
	})
}

// takeVote moves the vote of a machine that is about to sleep to another one, if there is one.
func (p *proposer) takeVote(ctx context.Context, from task.NodeID) error {
	if p.cfg.Seats == nil {
		return nil
	}
	err := p.cfg.Seats.Sleep(ctx, from)
	if errors.Is(err, task.ErrNoLeader) {
		return err // this node has handed over, so that it can sleep
	}
	if err != nil {
		p.cfg.Slog.Warn("a machine that goes to sleep keeps its vote", "node", from, "error", err)
	}
	return nil
}
