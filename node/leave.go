package node

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/raft"

	"lanjobs/fsm"
	"lanjobs/node/control"
	"lanjobs/task"
	"lanjobs/transport"
)

// Leave implements api.Machine. If this machine cannot leave its cluster, it works on as before.
func (p peers) Leave(ctx context.Context, b transport.LeaveBody, by string) (err error) {
	m := p.m
	defer func() {
		if err != nil {
			m.core.Stay()
		}
	}()
	if !m.net.Joined() { // not in a cluster: a join may replace this node if no work is lost
		live := 0
		m.core.Ledger.Read(func(s *fsm.State) { live = s.Jobs.Live() })
		if live > 0 && !b.Force {
			return task.NewProblem(task.ErrConflict, "this machine has "+ownJobs(live), "Wait for them, cancel them, or put them aside: --force")
		}
		m.giveBack(ctx)
		m.life.end(answerFirst, outcome{leave: true})
		return nil
	}
	if !b.Force {
		if err := m.mayLeaveFiles(ctx); err != nil {
			return err
		}
	}
	if err := m.core.PrepareLeave(ctx); err != nil && !b.Force {
		return err
	}
	m.giveBack(ctx)
	if err := p.announceLeave(ctx, transport.LeaveRequest{By: by, Force: b.Force}); err != nil && !b.Force {
		return err
	}
	m.life.end(answerFirst, outcome{leave: true})
	return nil
}

func ownJobs(n int) string {
	if n == 1 {
		return "1 unfinished job of its own"
	}
	return fmt.Sprintf("%d unfinished jobs of its own", n)
}

// announceLeave has the leader record that this machine leaves. The lead was handed over first, so the leader is another node.
func (p peers) announceLeave(ctx context.Context, q transport.LeaveRequest) error {
	m := p.m
	if m.status.isOut() {
		return nil // it is no member any more
	}
	others := 0
	for _, s := range m.core.Raft.Servers() {
		if s.ID != raft.ServerID(m.identity.NodeID) {
			others++
		}
	}
	if others == 0 && m.core.Raft.Leads() {
		return nil // the cluster ends with it
	}
	var last error
	pause := firstLeavePause
	for range leaveTries {
		_, last = control.Ask[transport.Ack](ctx, m.core.control, transport.MethodLeave, &q)
		if m.core.control.SaysRemoved(last) {
			return nil // an earlier try succeeded, but its answer was lost
		}
		if !errors.Is(last, task.ErrNoLeader) {
			return last
		}
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-m.cfg.Clock.After(pause):
			pause = min(2*pause, time.Second)
		}
	}
	return last
}

const (
	leaveTries = 18
	// firstLeavePause is short: this machine may have led until now, and the next leader may be about to leave as well.
	firstLeavePause = 100 * time.Millisecond
)
