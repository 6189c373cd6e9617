package consensus

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"lanjobs/fsm"
	"lanjobs/node/raft/histories"
	"lanjobs/node/raft/raftstore"
	"lanjobs/task"
	"lanjobs/task/system/async"
	"lanjobs/transport"
)

// Ledger holds this member's copy of the cluster state and applies committed entries to it. It implements raft.FSM and leader.Log.
type Ledger struct {
	LedgerConfig

	mu       sync.RWMutex // protects the fields state, broken and brokenAt
	state    *fsm.State
	broken   error // set when an entry or a snapshot cannot be decoded; all later ones are skipped
	brokenAt time.Time
	breaks   chan struct{} // closed when broken is set

	changed async.Signal // wakes waiting goroutines after each applied Raft entry
	telling async.Turn   // is held from before an entry's changes can be read until Events has its events
	digest  pendingDigest
	raft    *raft.Raft         // set when Raft has started, before any entry is proposed
	waiters *transport.Waiters // likewise
}

// LedgerConfig holds the dependencies of a Ledger.
type LedgerConfig struct {
	Clock task.Clock
	Log   *slog.Logger
	// Events receives the audit events of committed Raft entries, in order. SyncEvents waits until the events are on disk. It is
	// called before a snapshot, because entries in a snapshot cannot be replayed.
	Events     func([]task.Event)
	SyncEvents func() error
	// Restored is called when the ledger was loaded from a snapshot that covers all Raft entries up to index.
	Restored func(index uint64)
	// Witness is optional. It is notified of everything that is applied, and is opened when Raft starts.
	Witness *histories.Witness
}

// NewLedger returns an empty ledger.
func NewLedger(cfg LedgerConfig) *Ledger {
	return &Ledger{LedgerConfig: cfg, state: fsm.New(), breaks: make(chan struct{})}
}

// Apply applies one committed Raft entry. It returns the results of the entry's commands, or an error.
func (l *Ledger) Apply(e *raft.Log) any {
	if e.Type != raft.LogCommand {
		return nil
	}
	if l.Witness != nil {
		l.Witness.NoteCommand(e)
	}
	l.mu.Lock()
	if l.broken != nil {
		l.mu.Unlock()
		return l.broken
	}
	if spare, ok := spareEvents.Get().(*[]task.Event); ok {
		l.state.SetEventBuffer(*spare)
	}
	results, events, err := l.state.Apply(e.Index, e.Data)
	if err != nil {
		l.fail(err)
		l.mu.Unlock()
		return err
	}
	l.digest.passed(l.state)
	l.telling.Lock()
	defer l.telling.Unlock()
	l.changed.Notify()
	l.mu.Unlock() // Events may read the state
	if len(events) > 0 {
		l.Events(events)
	}
	return results
}

// StoreConfiguration implements raft.ConfigurationStore. Without it, Raft refuses a snapshot between a change of voters and the next
// command, which a member that gives up its vote and stops may never see.
func (l *Ledger) StoreConfiguration(uint64, raft.Configuration) { l.changed.Notify() }

// AwaitEvents returns when Events has got the events of every change that could be read before the call.
func (l *Ledger) AwaitEvents() {
	l.telling.Lock()
	defer l.telling.Unlock()
}

// fail marks the ledger as broken. The caller holds mu.
func (l *Ledger) fail(err error) {
	if l.broken == nil {
		l.broken, l.brokenAt = err, l.Clock.Wall()
		close(l.breaks)
	}
}

// Read calls f with the applied state. f must not modify it.
func (l *Ledger) Read(f func(*fsm.State)) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	f(l.state)
}

// Changed returns a channel that is closed when the next Raft entry is applied.
func (l *Ledger) Changed() <-chan struct{} { return l.changed.Changed() }

// Await waits until the applied state satisfies a condition, or ctx ends.
func (l *Ledger) Await(ctx context.Context, condition func(*fsm.State) bool) {
	for ctx.Err() == nil {
		changed, done := l.Changed(), false
		l.Read(func(s *fsm.State) { done = condition(s) })
		if done {
			return
		}
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
}

// Broken returns why this member can no longer apply Raft entries, or nil if it can.
func (l *Ledger) Broken() error {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.broken
}

// Breaks returns a channel that is closed when the ledger breaks.
func (l *Ledger) Breaks() <-chan struct{} { return l.breaks }

// BrokenSince returns when the ledger broke.
func (l *Ledger) BrokenSince() time.Time {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.brokenAt
}

// Snapshot returns a copy of the ledger that can be saved while more Raft entries are applied.
func (l *Ledger) Snapshot() (raft.FSMSnapshot, error) {
	if err := l.SyncEvents(); err != nil {
		return nil, fmt.Errorf("sync the audit log before a snapshot: %w", err)
	}
	snapshot, err := l.TakeSnapshot()
	if err != nil {
		return nil, err
	}
	return raftstore.Snapshot{Snapshot: snapshot}, nil
}

// TakeSnapshot returns a snapshot of the ledger that can be encoded without holding a lock. It fails if the ledger is broken.
func (l *Ledger) TakeSnapshot() (*fsm.Snapshot, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.broken != nil {
		return nil, l.broken
	}
	return l.state.Snapshot(), nil
}

// Restore replaces the ledger with a snapshot. On error the state is unchanged. A snapshot that does not decode breaks the ledger,
// because the leader would send it for ever while this member shows an old state.
func (l *Ledger) Restore(r io.ReadCloser) error {
	defer r.Close()
	from := &notingReader{Reader: r}
	l.mu.Lock()
	old := l.state.Snapshot()
	l.mu.Unlock()
	s, err := old.ReadNext(from)
	if from.failure != nil {
		return fmt.Errorf("read snapshot: %w", from.failure)
	}
	if err != nil {
		l.mu.Lock()
		defer l.mu.Unlock()
		l.fail(err)
		return err
	}
	l.Restored(s.Index)
	if l.Witness != nil {
		l.Witness.NoteSnapshot(s.Index)
	}
	l.Replace(s)
	return nil
}

// Replace makes the ledger show another state. Except for Restore, it may be called only after Raft has stopped.
func (l *Ledger) Replace(s *fsm.State) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.state = s
	l.changed.Notify()
}

// notingReader remembers why a read has failed, so that a failing disk is not taken for a damaged snapshot.
type notingReader struct {
	io.Reader
	failure error
}

func (r *notingReader) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	if err != nil && err != io.EOF {
		r.failure = err
	}
	return n, err
}

// How long to wait for Raft to accept an entry, and to apply it. Raft's futures can otherwise hang for ever (hashicorp/raft#498).
const (
	proposeTimeout = 2 * time.Second
	applyTimeout   = 10 * time.Second // without progress
	longestCommit  = time.Hour
)

// Commit implements leader.Log.
func (l *Ledger) Commit(ctx context.Context, entry []byte) ([]fsm.Result, error) {
	f := l.raft.Apply(entry, proposeTimeout)
	ctx, cancel := transport.WithStallTimeout(ctx, l.Clock, applyTimeout) // a voter that is needed may be behind a slow link
	defer cancel()
	defer l.waiters.Add(ctx)()
	if err := waitFuture(ctx, l.Clock, f, longestCommit); err != nil {
		return nil, err
	}
	switch r := f.Response().(type) {
	case []fsm.Result:
		return r, nil
	case error:
		return nil, r
	default:
		return nil, fmt.Errorf("applying a log entry returned the unexpected type %T", r)
	}
}

// spareEvents is a pool of event slices for reuse. Without it, these slices would be most of what a busy ledger allocates.
var spareEvents sync.Pool

// ReuseEvents puts a slice that LedgerConfig.Events has received back into the pool. The caller must not use it afterwards.
func ReuseEvents(events []task.Event) { spareEvents.Put(&events) }
