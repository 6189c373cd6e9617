package node

import (
	"context"
	"errors"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/api/view"
	"lanjobs/node/machine/host"
	"lanjobs/node/members/control"
	"lanjobs/node/raft/recovery"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/system/async"
	"lanjobs/transport"
)

// Leave implements api.Machine. If leaving the cluster fails, this machine accepts work again.
func (m backend) Leave(ctx context.Context, b apitype.LeaveBody, by string) (err error) {
	if b.DryRun {
		return m.checkLeave(ctx)
	}
	if m.isStarting() && !b.Force { // the ledger may still lack the jobs and files that would be lost
		return view.StillStarting()
	}
	defer func() {
		if err != nil {
			m.core.Stay()
		}
	}()
	if !b.Force {
		if err := m.checkOnlyCopies(); err != nil {
			return err
		}
	}
	if !m.net.Joined() {
		m.depart(ctx, Departure{AllTasks: true})
		m.life.end(responseDelay, outcome{leave: true})
		return nil
	}
	if m.clones.IsCopy() { // the member is the original, so this node only stops
		m.depart(ctx, m.core.DepartureFor(host.StaysOff))
		m.life.end(responseDelay, outcome{leave: true})
		return nil
	}
	if err := m.clones.CheckOriginal(ctx); err != nil {
		return err
	}
	if !b.Force {
		if err := m.mayLeaveFiles(ctx); err != nil {
			return err
		}
	}
	if err := m.core.PrepareLeave(ctx); err != nil && !b.Force {
		return err
	}
	m.depart(ctx, Departure{AllTasks: true})
	if err := m.announceLeave(ctx, transport.LeaveRequest{By: by, Force: b.Force}); err != nil && !b.Force {
		return err
	}
	m.life.end(responseDelay, outcome{leave: true})
	return nil
}

// checkTimeout limits how long checkLeave asks other machines.
const checkTimeout = 15 * time.Second

// checkLeave returns an error if a leave would lose an only copy. It passes if
// the cluster does not answer, because a machine must be able to leave a broken cluster.
func (m backend) checkLeave(ctx context.Context) error {
	if m.isStarting() {
		return view.StillStarting()
	}
	if err := m.checkOnlyCopies(); err != nil || !m.net.Joined() || m.clones.IsCopy() {
		return err
	}
	ctx, cancel := transport.WithTimeout(ctx, m.cfg.Clock, checkTimeout)
	defer cancel()
	if err := m.mayLeaveFiles(ctx); errors.Is(err, task.ErrConflict) && ctx.Err() == nil {
		return err
	}
	return nil
}

// checkOnlyCopies returns an error if the cluster's schedules, jobs or results would end with this machine.
func (m backend) checkOnlyCopies() (err error) {
	if m.status.Excluded() || m.clones.IsCopy() { // the cluster lives on elsewhere
		return nil
	}
	answering := m.net.Answering()
	m.core.Ledger.Read(func(s *fsm.State) { err = recovery.CheckOnlyCopies(s, m.identity.NodeID, answering) })
	return err
}

// announceLeave asks the leader to record that this machine leaves the cluster. It retries during elections.
func (m backend) announceLeave(ctx context.Context, q transport.LeaveRequest) error {
	if m.status.Excluded() {
		return nil // this node is no longer a member
	}
	if len(m.core.othersWithLog()) == 0 && m.core.Raft.Leads() {
		return nil // the last machine is leaving, so there is nobody to notify
	}
	var last error
	pause := async.Backoff{First: firstLeavePause, Limit: time.Second}
	for range leaveTries {
		_, last = control.Ask[transport.Ack](ctx, m.core.control, transport.MethodLeave, &q)
		if m.core.control.RefusedAsRemoved(last) {
			return nil // an earlier try succeeded, but its answer was lost
		}
		if !errors.Is(last, task.ErrNoLeader) {
			return last
		}
		if !async.Sleep(ctx, m.cfg.Clock, pause.Next()) {
			return context.Cause(ctx)
		}
	}
	return last
}

const (
	leaveTries = 18
	// firstLeavePause is the first delay before a request to leave the cluster is retried. It is short, because the new leader
	// may be about to leave too.
	firstLeavePause = 100 * time.Millisecond
)
