package observe

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/async"
)

// EventGap is the kind of an event that stands in for events that are missing on this member. Its Reason says which ones and why.
const EventGap task.EventKind = "audit.gap"

// Position identifies an event: the index of its ledger entry, and its number in that entry.
type Position struct {
	Index uint64
	N     int
}

// At returns the position of an event in the audit log.
func At(e *task.Event) Position { return Position{e.Index, e.N} }

// Less reports whether p comes before q.
func (p Position) Less(q Position) bool {
	return p.Index < q.Index || p.Index == q.Index && p.N < q.N
}

func (p Position) String() string { return fmt.Sprintf("%d.%d", p.Index, p.N) }

// Config configures an audit log.
type Config struct {
	Dir      string // the folder of the audit log; created if it does not exist
	Clock    task.Clock
	Log      *slog.Logger
	MaxBytes int64         // largest size of one file
	MaxAge   time.Duration // longest time covered by one file, by this machine's wall clock
	Keep     int           // number of rotated audit files to keep
	// Counted is optional. It is called once for each event, in order, but not for events that are replayed after a restart.
	Counted func(*task.Event)
	// Done is optional. It is called with each slice of events from Append when the audit log no longer needs it.
	Done func([]task.Event)
	// Await is optional. It waits for the events that are about to be appended, so that whoever has seen a job end finds all its events.
	Await func()
}

// DefaultConfig returns a Config that keeps at most half a gigabyte.
func DefaultConfig(dir string, clock task.Clock, log *slog.Logger) Config {
	return Config{Dir: dir, Clock: clock, Log: log, MaxBytes: 32 << 20, MaxAge: 7 * 24 * time.Hour, Keep: 15}
}

// Limits of the audit log's queue and write buffer.
const (
	maxQueued  = 1 << 16     // Append blocks when this many events are queued
	flushBytes = 256 << 10   // the buffer is written at this size, even if more events are queued
	flushEvery = time.Second // the longest time that an audit line waits to be written
	maxPending = 4 << 20     // bytes of audit lines kept in memory while disk writes fail
)

// Audit is the audit log of one member.
type Audit struct {
	cfg     Config
	wake    chan struct{} // wakes Run when events are queued
	written async.Signal  // wakes readers when there are new lines

	searched searched

	mu     sync.Mutex // protects the queue
	room   *sync.Cond
	queue  [][]task.Event
	queued int
	closed bool

	writing sync.Mutex // held while events move from the queue to the file; protects the fields below
	file    *file
	last    Position // position of the newest event; earlier ones are replays after a restart
}

// Open opens an audit log and finds its end. It writes nothing to disk; Run and Sync do.
func Open(c Config) (*Audit, error) {
	f, last, err := openFile(c)
	if err != nil {
		return nil, fmt.Errorf("open the audit log: %w", err)
	}
	a := &Audit{cfg: c, wake: make(chan struct{}, 1), file: f, last: last}
	a.room = sync.NewCond(&a.mu)
	return a, nil
}

// Append queues the events of one ledger entry for the audit log. It must be called in the order of the entries. It blocks only if the
// queue is full, because a dropped event would be lost for ever. After Run has returned it does nothing, because the next start replays the
// events.
func (a *Audit) Append(events []task.Event) {
	if len(events) == 0 {
		return
	}
	a.mu.Lock()
	for !a.closed && a.queued > 0 && a.queued+len(events) > maxQueued {
		a.room.Wait()
	}
	if !a.closed {
		a.queue = append(a.queue, events)
		a.queued += len(events)
	}
	a.mu.Unlock()
	async.Wake(a.wake)
}

// Jumped records a gap in the audit log. Call it, before the next Append, when this member has received the Raft entries up to
// index as a snapshot and so never saw their events.
func (a *Audit) Jumped(index uint64) {
	a.writing.Lock()
	defer a.writing.Unlock()
	a.take()
	if index <= a.last.Index {
		return
	}
	a.accept(&task.Event{Index: index, Kind: EventGap, Wall: a.cfg.Clock.Wall().UnixMilli(),
		Reason: fmt.Sprintf("this member got entries %d to %d as a snapshot; their events are in the audit logs of other members", a.last.Index+1, index)})
	_ = a.flush()
}

// Run writes queued events until ctx ends, then writes the rest.
func (a *Audit) Run(ctx context.Context) error {
	timer := a.cfg.Clock.NewTimer(flushEvery)
	defer timer.Stop()
	for {
		select {
		case <-ctx.Done():
			return a.close()
		case <-a.wake:
		case <-timer.C():
		}
		if a.pump() {
			timer.Stop()
			timer.Reset(flushEvery) // the audit log cannot be written, so try again later
		}
	}
}

// pump moves all queued events to the file's buffer, and writes the buffer to disk when the queue is empty. again reports whether the disk
// could not store the lines.
func (a *Audit) pump() (again bool) {
	for {
		a.writing.Lock()
		more := a.take()
		ok := true
		if !more || a.file.stale() {
			ok = a.flush() == nil
		}
		a.writing.Unlock()
		if !more {
			return !ok
		}
	}
}

// take moves the queued events to the file's buffer, and reports whether there were any. The caller must hold the mutex
// a.writing, so that events stay in order.
func (a *Audit) take() bool {
	a.mu.Lock()
	groups := a.queue
	a.queue, a.queued = nil, 0
	a.room.Broadcast()
	a.mu.Unlock()
	for _, g := range groups {
		for i := range g {
			a.accept(&g[i])
		}
		if a.cfg.Done != nil {
			a.cfg.Done(g)
		}
	}
	return len(groups) > 0
}

// accept adds one event to the file's buffer, unless it was written before the last restart.
func (a *Audit) accept(e *task.Event) {
	at := At(e)
	if !a.last.Less(at) {
		return
	}
	a.last = at
	a.file.add(e)
	logEvent(a.cfg.Log, e)
	if a.cfg.Counted != nil {
		a.cfg.Counted(e)
	}
}

// flush writes the buffer and wakes readers.
func (a *Audit) flush() error {
	wrote, err := a.file.flush()
	if wrote {
		a.written.Notify()
	}
	return err
}

// Sync writes all appended events to disk. Call it before storing a Raft snapshot, because the events that a snapshot covers
// cannot be replayed after a restart. After an error, some events are only in memory.
func (a *Audit) Sync() error {
	a.writing.Lock()
	defer a.writing.Unlock()
	a.take()
	err := a.flush()
	if err == nil {
		err = a.file.sync()
	}
	if err != nil {
		return fmt.Errorf("audit log: %w", err)
	}
	return nil
}

// Last returns the position of the newest event.
func (a *Audit) Last() Position {
	a.writing.Lock()
	defer a.writing.Unlock()
	return a.last
}

func (a *Audit) close() error {
	a.mu.Lock()
	a.closed = true
	a.room.Broadcast()
	a.mu.Unlock()
	err := a.Sync()
	a.writing.Lock()
	defer a.writing.Unlock()
	return errors.Join(err, a.file.close())
}
