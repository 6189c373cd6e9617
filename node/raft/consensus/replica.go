package consensus

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"lanjobs/task"
	"lanjobs/transport/raftnet"
)

// Config holds the dependencies of a Replica.
type Config struct {
	Self  task.NodeID
	Clock task.Clock
	Log   *slog.Logger
	// Start starts Raft on the ledger and returns a function that stops it.
	Start func(raft.FSM) (r *raft.Raft, end func() error, err error)
	// Streams carries Raft's requests, and knows how they get on.
	Streams *raftnet.Layer
	// Late reports whether writes of Raft's log hang or fail.
	Late func() bool
	// LastIndex asks a voter for the last index of its log.
	LastIndex func(ctx context.Context, voter task.NodeID) (uint64, error)
}

// Replica wraps this node's Raft instance. On a machine that keeps no Raft log, it knows no leader and no members.
type Replica struct {
	Config
	Library  *raft.Raft
	end      func() error
	transfer *Transfer
	// leaderless is when the leader was lost (Clock.Awake). It holds the constant hasLeader while there is a leader.
	leaderless atomic.Int64
	knewLeader atomic.Bool                 // a leader was known at some time since the start
	former     atomic.Pointer[task.NodeID] // the leader that was lost last
	closed     atomic.Bool
}

const hasLeader = -1

// Open starts Raft.
func Open(cfg Config, ledger *Ledger) (*Replica, error) {
	library, end, err := cfg.Start(ledger)
	if err != nil {
		return nil, err
	}
	ledger.raft, ledger.waiters = library, &cfg.Streams.Waiters
	r := &Replica{Config: cfg, Library: library, end: sync.OnceValue(end),
		transfer: &Transfer{Self: cfg.Self, Raft: library, Clock: cfg.Clock, LastIndex: cfg.LastIndex}}
	r.leaderless.Store(int64(cfg.Clock.Awake()))
	return r, nil
}

// Close stops this node's Raft instance. It may be called more than once.
func (r *Replica) Close() error {
	r.closed.Store(true)
	return r.end()
}

// A stopping node takes a snapshot if at least longReplay Raft entries were applied since the last one.
const longReplay = 256

// PrepareRestart takes a snapshot if the next start would have to replay many log entries. Replaying is slow, because Raft reads
// each entry twice.
func (r *Replica) PrepareRestart(ctx context.Context, timeout time.Duration) error {
	last, _ := strconv.ParseUint(r.Library.Stats()["last_snapshot_index"], 10, 64) // the index is 0 if there is no snapshot
	if r.Ended() || r.Library.AppliedIndex() < last+longReplay {
		return nil
	}
	return r.Snapshot(ctx, timeout)
}

// Snapshot stores the applied state. After a start, a member knows only that state until it has found a leader.
func (r *Replica) Snapshot(ctx context.Context, timeout time.Duration) error {
	if err := waitFuture(ctx, r.Clock, lazySnapshot{r.Library}, timeout); !errors.Is(err, raft.ErrNothingNewToSnapshot) {
		return err
	}
	return nil
}

// lazySnapshot is a raft.Future that calls Raft.Snapshot only when it is awaited. That call can block, so the timeout must cover it too.
type lazySnapshot struct{ r *raft.Raft }

func (s lazySnapshot) Error() error { return s.r.Snapshot().Error() }

// Ended reports whether Close was called. Raft's own state does not show that: a request or election that is under way during the
// shutdown can set it to follower or leader permanently.
func (r *Replica) Ended() bool { return r.closed.Load() }

// Progress returns Raft's last log index, last applied index and current term.
func (r *Replica) Progress() (last, applied, term uint64) {
	return r.Library.LastIndex(), r.Library.AppliedIndex(), r.Library.CurrentTerm()
}

// Newest returns the term and index of the last log entry, even if it is not committed. It returns zeros for an empty log.
func (r *Replica) Newest() (term, index uint64) { return newestEntry(r.Library) }

func newestEntry(r *raft.Raft) (term, index uint64) {
	s := r.Stats()
	number := func(key string) uint64 { n, _ := strconv.ParseUint(s[key], 10, 64); return n }
	if t, i := number("last_log_term"), number("last_log_index"); i > number("last_snapshot_index") {
		return t, i
	}
	return number("last_snapshot_term"), number("last_snapshot_index")
}

// Servers returns the voters and stand-bys in Raft's newest configuration.
func (r *Replica) Servers() []raft.Server {
	return slices.Clone(r.Library.GetConfiguration().Configuration().Servers)
}

// Part returns whether a node is a voter, a stand-by or neither in Raft's newest configuration.
func (r *Replica) Part(id task.NodeID) (member, votes bool) {
	for _, s := range r.Servers() {
		if s.ID == raft.ServerID(id) {
			return true, s.Suffrage == raft.Voter
		}
	}
	return false, false
}

// Voters returns the voters in Raft's newest configuration.
func (r *Replica) Voters() []task.NodeID { return votersIn(r.Library.GetConfiguration()) }

// OtherVoters returns all voters except this node.
func (r *Replica) OtherVoters() []task.NodeID {
	return slices.DeleteFunc(r.Voters(), func(id task.NodeID) bool { return id == r.Self })
}

// waitsForDisk reports whether Raft is blocked on its disk, so that its view of the leader may be stale. It is false for a sole voter,
// because no other node could take over.
func (r *Replica) waitsForDisk() bool { return r.Late() && len(r.OtherVoters()) > 0 }

// stale reports whether Raft's own view of the leader must not be used.
func (r *Replica) stale() bool { return r.Ended() || r.waitsForDisk() }

// HasCopy reports whether this node keeps a copy of the ledger and is not blocked by its disk.
func (r *Replica) HasCopy() bool {
	member, _ := r.Part(r.Self)
	return member && !r.waitsForDisk()
}

// LeaderID returns the leader that this node's Raft knows, "" if none.
func (r *Replica) LeaderID() task.NodeID {
	if r.stale() {
		return ""
	}
	_, id := r.Library.LeaderWithID()
	return task.NodeID(id)
}

// confirmTimeout is how long ConfirmedLeaderID waits for the voters. It exceeds the time after which a leader without them steps down.
const confirmTimeout = 2 * time.Second

// ConfirmedLeaderID returns the id of the leader, or "" if none is known. A leader asks its voters first. Otherwise it would name itself
// for a moment after their loss. If the voters are only slow, it stays the leader.
func (r *Replica) ConfirmedLeaderID(ctx context.Context) task.NodeID {
	if r.Leads() {
		r.Streams.Resume()
		_ = waitFuture(ctx, r.Clock, r.Library.VerifyLeader(), confirmTimeout) // a leader that fails this has stepped down
	}
	return r.LeaderID()
}

// Leads reports whether this node believes that it is the leader. The answer may be stale, so use it only for display and routing.
func (r *Replica) Leads() bool {
	return r.Library.State() == raft.Leader && !r.stale()
}

// Leaderless returns how long this node has known no leader, not counting sleep. It returns 0 if there is a leader.
func (r *Replica) Leaderless() time.Duration {
	since := r.leaderless.Load()
	if r.LeaderID() != "" || since == hasLeader { // WatchLeader may not have noticed the loss of the leader yet
		return 0
	}
	return r.Clock.Awake() - time.Duration(since)
}

// KnewLeader reports whether a leader was known since the start. Until then, the ledger may be as old as the last snapshot.
func (r *Replica) KnewLeader() bool { return r.knewLeader.Load() }

// FormerLeader returns the leader that this node has lost last, or "" if it has lost none.
func (r *Replica) FormerLeader() task.NodeID {
	if former := r.former.Load(); former != nil {
		return *former
	}
	return ""
}

// WatchLeader calls found with each new leader as soon as this node's Raft knows it, until ctx ends.
func (r *Replica) WatchLeader(ctx context.Context, found func(task.NodeID)) error {
	news := make(chan raft.Observation, 1) // dropped observations do no harm, because the loop reads the current leader
	o := raft.NewObserver(news, false, func(o *raft.Observation) bool {
		_, ok := o.Data.(raft.LeaderObservation)
		return ok
	})
	r.Library.RegisterObserver(o)
	defer r.Library.DeregisterObserver(o)
	var last task.NodeID
	for {
		leader := r.LeaderID()
		if last != "" && leader != last {
			r.former.Store(new(last))
		}
		last = leader
		if leader == "" {
			r.leaderless.CompareAndSwap(hasLeader, int64(r.Clock.Awake()))
		} else {
			r.leaderless.Store(hasLeader)
			r.knewLeader.Store(true)
			found(leader)
		}
		select {
		case <-news:
		case <-ctx.Done():
			return nil
		}
	}
}

// RunTerms calls lead once for each term in which this node is the leader, until ctx ends.
func (r *Replica) RunTerms(ctx context.Context, lead func(ctx context.Context, term uint64)) error {
	terms := &Terms{Raft: guardedRaft{r.Library, r.stale}, Clock: r.Clock, Lead: lead, Stuck: func(_ uint64, err error) {
		if len(r.Streams.Lagging()) > 0 {
			r.Log.Warn("this node is the leader, and waits for a voter to catch up")
			return
		}
		r.Log.Error("this node is the leader but cannot commit anything; restart it if this continues", "error", err)
	}}
	return terms.Run(ctx)
}

// guardedRaft wraps Raft to report "not leader" while it is stale. It would not notice then that another leader was elected.
type guardedRaft struct {
	*raft.Raft
	stale func() bool
}

// State implements termRaft.
func (r guardedRaft) State() raft.RaftState {
	if r.stale() {
		return raft.Follower
	}
	return r.Raft.State()
}

// HandOver transfers leadership to the given voter, or to any voter if the id is empty.
func (r *Replica) HandOver(ctx context.Context, to task.NodeID) error { return r.transfer.Do(ctx, to) }

// changeTimeout limits how long one change of Raft's configuration may take.
const changeTimeout = 5 * time.Second

// settleTimeout is how long waitChange waits for a Raft configuration change before it appends a log entry to force the commit.
const settleTimeout = 500 * time.Millisecond

// SetPart makes a node a voter or stand-by, or removes it from Raft. This node must lead. The node's id serves as its Raft address.
func (r *Replica) SetPart(ctx context.Context, id task.NodeID, member, votes bool) error {
	server, addr := raft.ServerID(id), raft.ServerAddress(id)
	was, _ := r.Part(id)
	var f raft.Future
	switch {
	case !member:
		f = r.Library.RemoveServer(server, 0, changeTimeout)
	case votes:
		f = r.Library.AddVoter(server, addr, 0, changeTimeout)
	case was:
		f = r.Library.DemoteVoter(server, 0, changeTimeout)
	default:
		f = r.Library.AddNonvoter(server, addr, 0, changeTimeout)
	}
	return waitChange(ctx, r.Clock, r.Library, f, changeTimeout)
}

// waitChange waits for a Raft configuration change to commit. Raft may ignore a new voter's acknowledgement that arrives too
// early. The change then commits only with the next log entry, so waitChange appends one if the change is slow.
func waitChange(ctx context.Context, clock task.Clock, r *raft.Raft, f raft.Future, timeout time.Duration) error {
	done := make(chan error, 1)
	go func() { done <- waitFuture(ctx, clock, f, timeout) }()
	select {
	case err := <-done:
		return err
	case <-clock.After(settleTimeout):
		r.Barrier(timeout)
		return <-done
	}
}
