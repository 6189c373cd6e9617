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
	"lanjobs/node/leader"
	"lanjobs/node/raftstore"
	"lanjobs/task"
)

// Ledger is the state that this member has applied. It implements raft.FSM and leader.Log, and passes events on; it makes no decision.
type Ledger struct {
	LedgerConfig

	mu      sync.RWMutex // guards state, broken and changed
	state   *fsm.State
	broken  error         // an entry that this version cannot apply: it applies nothing after it
	changed chan struct{} // closed and replaced at each entry

	digest frozenState
	raft   *raft.Raft // set before the first Propose
}

// LedgerConfig is what a Ledger is built from.
type LedgerConfig struct {
	Clock task.Clock
	Log   *slog.Logger
	// Events receives the events of committed entries, in order. SyncEvents waits until they are on disk. It is called before a snapshot,
	// because the entries cannot be replayed afterwards.
	Events     func([]task.Event)
	SyncEvents func() error
	// Restored is called when a snapshot takes the place of all entries up to index.
	Restored func(index uint64)
}

// NewLedger returns an empty ledger.
func NewLedger(cfg LedgerConfig) *Ledger {
	return &Ledger{LedgerConfig: cfg, state: fsm.New(), changed: make(chan struct{})}
}

// Apply applies one committed entry. The leader's Future returns what Apply returns.
func (l *Ledger) Apply(e *raft.Log) any {
	if e.Type != raft.LogCommand {
		return nil
	}
	l.mu.Lock()
	if l.broken != nil {
		l.mu.Unlock()
		return l.broken
	}
	results, events, err := l.state.Apply(e.Index, e.Data)
	if err != nil {
		l.broken = err
		l.mu.Unlock()
		l.Log.Error("cannot apply a committed entry: this machine stops taking part until it runs a newer version", "index", e.Index, "error", err)
		return err
	}
	l.digest.passed(l.state)
	close(l.changed)
	l.changed = make(chan struct{})
	l.mu.Unlock()
	if len(events) > 0 {
		l.Events(events)
	}
	return results
}

// Read calls f with the applied state; f must only read.
func (l *Ledger) Read(f func(*fsm.State)) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	f(l.state)
}

// Changed is closed at the next applied entry.
func (l *Ledger) Changed() <-chan struct{} {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.changed
}

// Broken returns why this member can no longer apply entries, nil if it can.
func (l *Ledger) Broken() error {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.broken
}

// Snapshot returns a copy of the state that can be written while more entries are applied.
func (l *Ledger) Snapshot() (raft.FSMSnapshot, error) {
	if err := l.SyncEvents(); err != nil {
		return nil, fmt.Errorf("audit log before snapshot: %w", err)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.broken != nil {
		return nil, l.broken
	}
	return raftstore.Snapshot{Snapshot: l.state.Snapshot()}, nil
}

// Freeze returns a copy of the state. Writing it out takes no lock.
func (l *Ledger) Freeze() *fsm.Snapshot {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.state.Snapshot()
}

// Restore replaces the state. After an error the state is as it was.
func (l *Ledger) Restore(r io.ReadCloser) error {
	defer r.Close()
	s, err := fsm.Read(r)
	if err != nil {
		return err
	}
	l.Restored(s.Index)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.state = s
	close(l.changed)
	l.changed = make(chan struct{})
	return nil
}

// proposeTimeout bounds how long an entry may wait until Raft accepts it, applyTimeout how long for its result: Raft's futures can hang for
// ever (hashicorp/raft#498).
const (
	proposeTimeout = 2 * time.Second
	applyTimeout   = 10 * time.Second
)

// Propose hands an entry to Raft.
func (l *Ledger) Propose(entry []byte) leader.Future {
	return &applyFuture{l.raft.Apply(entry, proposeTimeout), l.Clock}
}

type applyFuture struct {
	raft  raft.ApplyFuture
	clock task.Clock
}

func (f *applyFuture) Wait(ctx context.Context) ([]fsm.Result, error) {
	if err := waitFuture(ctx, f.clock, f.raft, applyTimeout); err != nil {
		return nil, err
	}
	switch r := f.raft.Response().(type) {
	case []fsm.Result:
		return r, nil
	case error:
		return nil, r
	default:
		return nil, fmt.Errorf("entry gave %T", r)
	}
}
