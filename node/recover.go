package node

import (
	"context"
	"fmt"
	"time"

	"lanjobs/node/recovery"
	"lanjobs/task"
	"lanjobs/transport"
)

// freshTimeout is how long a backup waits for this machine's ledger to catch up with the leader's.
const freshTimeout = 10 * time.Second

// Backup implements api.Machine. It returns the state as of one entry, and what a restore needs besides.
func (p peers) Backup(ctx context.Context) ([]byte, error) {
	m := p.m
	if !m.core.Raft.HasCopy() {
		return nil, task.NewProblem(task.ErrConflict, "this machine keeps no copy of the cluster's state.", "Make the backup on one that votes or stands by: lanjobs status")
	}
	if err := p.upToDate(ctx); err != nil {
		return nil, err
	}
	head := transport.BackupHead{Format: transport.BackupFormat, Cluster: m.identity.Cluster.Name, ClusterID: m.identity.Cluster.ID,
		Created: m.cfg.Clock.Wall().UTC().Truncate(time.Second), Node: m.identity.Name, Version: m.cfg.Version}
	if !m.net.Joined() {
		return nil, task.NewProblem(task.ErrConflict, "this machine belongs to no cluster: there is nothing to back up but its own data folder.", "Stop the node and copy "+m.cfg.DataDir+", or make a cluster of it: lanjobs init")
	}
	for _, o := range p.Members() {
		head.Seeds = append(head.Seeds, o.Addresses...)
	}
	return recovery.Pack(head, m.core.Ledger.Freeze(), m.identity.Cluster.Generation)
}

// upToDate waits until this machine's ledger has caught up with the leader's. Without a leader it returns at once.
func (p peers) upToDate(ctx context.Context) error {
	m := p.m
	leader := m.core.Raft.LeaderID()
	if leader == "" || leader == m.identity.NodeID {
		return nil
	}
	ctx, cancel := transport.WithTimeout(ctx, m.cfg.Clock, freshTimeout)
	defer cancel()
	var there transport.PingReply
	if err := m.net.Caller.Call(ctx, leader, transport.MethodPing, &transport.PingRequest{}, &there); err != nil {
		return nil // the leader has just gone; use the local copy
	}
	for {
		changed := m.core.Ledger.Changed()
		if m.core.Raft.Library.AppliedIndex() >= there.Applied {
			return nil
		}
		select {
		case <-changed:
		case <-m.cfg.Clock.After(backupPause): // entries that are not commands change nothing
		case <-ctx.Done():
			return task.NewProblem(task.ErrNoLeader, "this machine's copy is behind the leader's", "Make the backup on "+m.net.Name(leader)+".")
		}
	}
}

// backupPause is the interval at which a backup checks whether the ledger has caught up.
const backupPause = 20 * time.Millisecond

// Survey implements api.Machine.
func (p peers) Survey(ctx context.Context) (*transport.RecoverView, error) {
	m := p.m
	if !m.net.Joined() {
		return nil, task.NewProblem(task.ErrConflict, "this machine belongs to no cluster: there is no majority to lose.", "See it: lanjobs status")
	}
	var members []transport.Survivor
	for _, o := range p.Members() {
		s := transport.Survivor{ID: o.ID, Name: m.net.Name(o.ID), Role: string(o.Role), AwaySeconds: o.Away.Seconds(), Refusal: o.Refusal}
		if s.ID == m.identity.NodeID {
			s.Self, s.Leader = true, m.core.Raft.LeaderID()
			s.LastTerm, s.LastIndex = m.core.Raft.Newest()
		}
		members = append(members, s)
	}
	return recovery.Survey(ctx, m.identity.Cluster, members, m.net.Caller, m.cfg.Clock)
}

// Recover implements api.Machine. It checks the survivors again, and then restarts the node as the only voter of a new generation.
func (p peers) Recover(ctx context.Context, b transport.RecoverBody, by string) (*transport.RecoverView, error) {
	v, err := p.Survey(ctx)
	if err != nil {
		return nil, err
	}
	if b.Cluster != v.Cluster {
		return nil, task.NewProblem(task.ErrInvalid, fmt.Sprintf("the cluster here is called %q, not %q: nothing was changed.", v.Cluster, b.Cluster), "")
	}
	if v.Refusal != "" && !(v.Older && b.Older) {
		return nil, task.NewProblem(task.ErrConflict, v.Refusal, v.Hint)
	}
	m := p.m
	d := &recovery.Decision{By: by, Above: v.Above, Reason: fmt.Sprintf("lost quorum, recovered on %s: %d of %d voters answered", m.identity.Name, v.Answering, v.Voters)}
	m.life.end(answerFirst, outcome{restart: true, before: func() (string, error) {
		if err := recovery.Begin(m.cfg, d); err != nil { // the node goes on as it was
			return fmt.Sprintf("The recovery failed, and nothing was changed: %v", err), nil
		}
		return "", nil
	}})
	return v, nil
}
