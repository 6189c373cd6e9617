package consensus

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"reflect"
	"slices"
	"strconv"
	"time"

	"github.com/hashicorp/raft"

	"lanjobs/node/raft/boltfile"
	"lanjobs/node/raft/histories"
	"lanjobs/node/raft/raftstore"
	"lanjobs/task"
	"lanjobs/transport/raftnet"
)

// Raft's default timeouts. RaftConfig scales them all by the same factor.
const (
	raftHeartbeat = 500 * time.Millisecond
	raftElection  = 500 * time.Millisecond
	// An idle follower answers at least every 200 ms, so the leader bears a delay of 300 ms, as on Wi-Fi.
	raftLease = 500 * time.Millisecond
	// raftSync is the slowest write to a disk that these timeouts allow for.
	raftSync = 200 * time.Millisecond

	raftMaxAppend    = 512    // Raft's default of 64 entries per request is too slow under load
	raftTrailing     = 65_536 // log entries kept after a snapshot, if logLimits allows, so that a member that was away needs no snapshot
	raftSnapshotAt   = 8192
	raftSnapshotEach = 2 * time.Minute
)

// TestTempoVariable names the environment variable with which tests set the lowest tempo of real nodes. Unlike --tempo, it also reaches the
// nodes that init, join and the installer start.
const TestTempoVariable = "LANJOBS_TEST_TEMPO"

// RaftConfig returns Raft's settings, with the default timeouts multiplied by tempo. On a slow disk it raises them until the
// leader lease is more than twice worstSync, because heartbeats wait for the follower's disk writes (see raftnet.Transport).
func RaftConfig(self task.NodeID, tempo float64, worstSync time.Duration, log *slog.Logger) *raft.Config {
	if tempo <= 0 {
		tempo = 1
	}
	testTempo, _ := strconv.Atoi(os.Getenv(TestTempoVariable)) // 0 outside tests
	tempo = max(tempo, float64(testTempo), float64(worstSync)/float64(raftSync))
	scaled := func(d time.Duration) time.Duration { return time.Duration(float64(d) * tempo) }
	c := raft.DefaultConfig()
	c.LocalID = raft.ServerID(self)
	c.HeartbeatTimeout = scaled(raftHeartbeat)
	c.ElectionTimeout = scaled(raftElection)
	c.LeaderLeaseTimeout = scaled(raftLease)
	c.CommitTimeout = raftnet.CommitTimeout
	c.MaxAppendEntries = raftMaxAppend
	c.TrailingLogs = raftTrailing
	c.SnapshotThreshold = raftSnapshotAt
	c.SnapshotInterval = raftSnapshotEach
	c.ShutdownOnRemove = false // lanjobs stops Raft itself when this node is removed
	c.NoLegacyTelemetry = true
	c.Logger = raftnet.Logger(log)
	return c
}

// Bootstrap creates a new Raft cluster with this node as the only voter. It fails if the store is not empty. No other code
// bootstraps a cluster.
func Bootstrap(cfg *raft.Config, stores *raftstore.Stores, trans raft.Transport) error {
	first := raft.Configuration{Servers: []raft.Server{{Suffrage: raft.Voter, ID: cfg.LocalID, Address: raft.ServerAddress(cfg.LocalID)}}}
	if err := raft.BootstrapCluster(cfg, stores.Store, stores.Store, stores.Snapshots, trans, first); err != nil {
		return fmt.Errorf("create the cluster: %w", err)
	}
	return nil
}

// Start starts Raft. The only voter of a cluster stands for election at once, because no other leader can call, unless Prepare holds it.
// Start returns a *raftstore.LostError if damaged stores make Raft panic.
func Start(cfg *raft.Config, machine raft.FSM, stores *raftstore.Stores, trans *raftnet.Transport) (*raft.Raft, error) {
	return start(cfg, machine, stores, trans, defaultLogLimits)
}

func start(cfg *raft.Config, machine raft.FSM, stores *raftstore.Stores, trans *raftnet.Transport, limits logLimits) (r *raft.Raft, err error) {
	usual := cfg
	cfg, outdated, err := Prepare(usual, machine, stores, trans)
	if err != nil {
		return nil, err
	}
	isHeld := cfg != usual
	log := newBoundedLog(stores, limits, cfg.Logger)
	trans.Guard(func() task.NodeID { return "" }, stores.HasLog, func(task.NodeID) bool { return true }, nil)
	err = boltfile.Guard(func() (err error) {
		r, err = raft.NewRaft(cfg, machine, trans.WatchLog(log, outdated), stores.Store, stores.Snapshots, trans)
		return err
	})
	if errors.Is(err, boltfile.ErrDamaged) {
		return nil, stores.Damaged(err)
	}
	if err != nil {
		return nil, fmt.Errorf("start raft: %w", err)
	}
	log.raft.Store(r)
	Guard(trans, r, stores.HasLog)
	if !isHeld && histories.VotesAlone(cfg.LocalID, r.GetConfiguration().Configuration().Servers) {
		trans.Stand()
	}
	return r, nil
}

// Guard lets the transport look up the leader and the voters of a running Raft, so that it can filter unsafe vote requests and replace a
// dead leader early. It also allows rests, so Raft must write its log through trans.WatchLog.
func Guard(trans *raftnet.Transport, r *raft.Raft, hasLog func() bool) {
	leader := func() task.NodeID {
		_, id := r.LeaderWithID()
		return task.NodeID(id)
	}
	votes := func(id task.NodeID) bool { return slices.Contains(votersIn(r.GetConfiguration()), id) }
	trans.Guard(leader, hasLog, votes, func() (term, index uint64) { return newestEntry(r) })
	trans.WatchFollowers(func(follower task.NodeID, term uint64) bool { return leadsInTerm(r, follower, term) })
	trans.AllowRest(r)
	trans.ReplaceDeadLeaders(func() raftnet.Standing {
		s := raftnet.Standing{Leader: leader(), Term: r.CurrentTerm(), Voters: votersIn(r.GetConfiguration())}
		s.LastTerm, s.LastIndex = newestEntry(r)
		return s
	})
}

// leadsInTerm reports whether Raft leads in a term, and has that follower in its configuration.
func leadsInTerm(r *raft.Raft, follower task.NodeID, term uint64) bool {
	if r.State() != raft.Leader || r.CurrentTerm() != term {
		return false
	}
	isFollower := func(s raft.Server) bool { return task.NodeID(s.ID) == follower }
	return slices.ContainsFunc(r.GetConfiguration().Configuration().Servers, isFollower)
}

// votersIn returns the voters in a Raft configuration.
func votersIn(f raft.ConfigurationFuture) (ids []task.NodeID) {
	for _, s := range f.Configuration().Servers { // Raft answers GetConfiguration at once and without error
		if s.Suffrage == raft.Voter {
			ids = append(ids, task.NodeID(s.ID))
		}
	}
	return ids
}

// shutdownTimeout limits the wait for Raft to stop, because one of its goroutines may hang in a disk write.
const shutdownTimeout = 5 * time.Second

// Stop shuts Raft down and records its progress in raft.mark. It closes the connections first, so that no request delays the shutdown.
func Stop(ctx context.Context, r *raft.Raft, stores *raftstore.Stores, trans *raftnet.Transport, clock task.Clock) error {
	err := trans.Close()
	err = errors.Join(err, waitFuture(ctx, clock, r.Shutdown(), shutdownTimeout))
	return errors.Join(err, stores.Mark(r.CurrentTerm(), r.AppliedIndex()))
}

// waitFuture waits for a Raft future with a timeout, because some futures never complete (hashicorp/raft#498). After a timeout or
// cancellation the operation may still succeed.
func waitFuture(ctx context.Context, clock task.Clock, f raft.Future, timeout time.Duration) error {
	done, abandoned := make(chan error, 1), make(chan struct{})
	defer close(abandoned)
	endOnClose(f, abandoned)
	go func() { done <- f.Error() }()
	timer := clock.NewTimer(timeout)
	defer timer.Stop()
	select {
	case err := <-done:
		return err
	case <-timer.C():
		return fmt.Errorf("raft did not respond within %s: %w", timeout, context.DeadlineExceeded)
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// endOnClose makes f.Error return when a channel is closed. Raft never answers the requests that are in its queues at a shutdown, so each would
// leak a goroutine. Its futures have an exported field for this, but their types are not exported.
func endOnClose(f raft.Future, c chan struct{}) {
	future := reflect.Indirect(reflect.ValueOf(f))
	if future.Kind() != reflect.Struct {
		return
	}
	if field := future.FieldByName("ShutdownCh"); field.CanSet() {
		field.Set(reflect.ValueOf(c))
	}
}

// Tempo returns the factor by which a Raft configuration's timeouts exceed the defaults.
func Tempo(cfg *raft.Config) float64 { return float64(cfg.ElectionTimeout) / float64(raftElection) }
