package consensus

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"lanjobs/node/boltfile"
	"lanjobs/node/raftstore"
	"lanjobs/task"
	"lanjobs/transport/raftnet"
)

// Raft's default timeouts. RaftConfig scales them all by the same factor.
const (
	raftHeartbeat = 500 * time.Millisecond
	raftElection  = 500 * time.Millisecond
	raftLease     = 400 * time.Millisecond
	raftCommit    = 100 * time.Millisecond

	raftMaxAppend    = 512 // the default of 64 is too slow under load; the transport limits the bytes
	raftLogCache     = 512
	raftTrailing     = 10_240 // with fewer, a node may install snapshots in an endless loop (raft#697)
	raftSnapshotAt   = 8192
	raftSnapshotEach = 2 * time.Minute
)

// RaftConfig returns Raft's settings for this machine: the default time-outs times tempo, or slower if the disk is slow. Heartbeats wait for
// the follower's disk writes here (see raftnet.Transport), so a leader's lease must last twice as long as the slowest sync.
func RaftConfig(self task.NodeID, tempo float64, worstSync time.Duration, log *slog.Logger) *raft.Config {
	if tempo <= 0 {
		tempo = 1
	}
	if slow := float64(2*worstSync) / float64(raftLease); slow > tempo {
		tempo = slow
	}
	scaled := func(d time.Duration) time.Duration { return time.Duration(float64(d) * tempo) }
	c := raft.DefaultConfig()
	c.LocalID = raft.ServerID(self)
	c.HeartbeatTimeout, c.ElectionTimeout, c.LeaderLeaseTimeout = scaled(raftHeartbeat), scaled(raftElection), scaled(raftLease)
	c.CommitTimeout = raftCommit
	c.MaxAppendEntries = raftMaxAppend
	c.TrailingLogs, c.SnapshotThreshold, c.SnapshotInterval = raftTrailing, raftSnapshotAt, raftSnapshotEach
	c.ShutdownOnRemove = false // the node decides what it does when it is removed
	c.NoLegacyTelemetry = true
	c.Logger = raftnet.Logger(log)
	return c
}

// Found writes the first entry of a new cluster, with this node as the only voter. It fails if the store holds anything. No other code
// starts a cluster.
func Found(cfg *raft.Config, stores *raftstore.Stores, trans raft.Transport) error {
	first := raft.Configuration{Servers: []raft.Server{{Suffrage: raft.Voter, ID: cfg.LocalID, Address: raft.ServerAddress(cfg.LocalID)}}}
	if err := raft.BootstrapCluster(cfg, stores.Store, stores.Store, stores.Snapshots, trans, first); err != nil {
		return fmt.Errorf("found the cluster: %w", err)
	}
	return nil
}

// Start starts Raft on the stores. Where Raft would panic because of their content, Start returns a raftstore.LostError.
func Start(cfg *raft.Config, machine raft.FSM, stores *raftstore.Stores, trans *raftnet.Transport) (r *raft.Raft, err error) {
	cached, err := raft.NewLogCache(raftLogCache, stores.Store)
	if err != nil {
		return nil, err
	}
	trans.Guard(func() task.NodeID { return "" }, stores.HasLog, func(task.NodeID) bool { return true })
	err = boltfile.Guard(func() (err error) {
		r, err = raft.NewRaft(cfg, machine, cached, stores.Store, stores.Snapshots, trans)
		return err
	})
	if errors.Is(err, boltfile.ErrDamaged) {
		return nil, stores.Damaged(err)
	}
	if err != nil {
		return nil, fmt.Errorf("start raft: %w", err)
	}
	Guard(trans, r, stores.HasLog)
	return r, nil
}

// Guard tells the transport what it needs to know about a running Raft; see raftnet.Transport.
func Guard(trans *raftnet.Transport, r *raft.Raft, hasLog func() bool) {
	trans.Guard(func() task.NodeID {
		_, id := r.LeaderWithID()
		return task.NodeID(id)
	}, hasLog, func(id task.NodeID) bool { return isVoter(r, id) })
}

// isVoter reports whether a node has a vote in the newest configuration that this node's log holds.
func isVoter(r *raft.Raft, id task.NodeID) bool {
	f := r.GetConfiguration()
	return f.Error() == nil && slices.ContainsFunc(f.Configuration().Servers, func(s raft.Server) bool {
		return s.ID == raft.ServerID(id) && s.Suffrage == raft.Voter
	})
}

// shutdownTimeout bounds the end of Raft: it waits for its goroutines, and one may hang in a write to the disk.
const shutdownTimeout = 5 * time.Second

// Stop ends Raft and records its progress in the stores. It closes the streams first, so that no request delays the end.
func Stop(ctx context.Context, r *raft.Raft, stores *raftstore.Stores, trans *raftnet.Transport, clock task.Clock) error {
	err := trans.Close()
	err = errors.Join(err, waitFuture(ctx, clock, r.Shutdown(), shutdownTimeout))
	return errors.Join(err, stores.Mark(r.CurrentTerm(), r.AppliedIndex()))
}

// waitFuture waits for one of Raft's futures, but never longer than timeout: some never end (raft#498). After an error of ctx or a time-out
// the outcome is unknown.
func waitFuture(ctx context.Context, clock task.Clock, f raft.Future, timeout time.Duration) error {
	done := make(chan error, 1)
	go func() { done <- f.Error() }()
	timer := clock.NewTimer(timeout)
	defer timer.Stop()
	select {
	case err := <-done:
		return err
	case <-timer.C():
		return fmt.Errorf("no answer of raft within %s: %w", timeout, context.DeadlineExceeded)
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// Tempo returns how many times slower than usual the settings are.
func Tempo(cfg *raft.Config) float64 { return float64(cfg.ElectionTimeout) / float64(raftElection) }
