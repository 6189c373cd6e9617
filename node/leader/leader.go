package leader

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/alerts"
	"lanjobs/task"
)

// Log is what the leader needs of Raft.
type Log interface {
	// Propose hands an entry to Raft in order of the calls and returns at once.
	Propose(entry []byte) Future
	// Read gives the applied state to f for reading; f must be quick and keep nothing.
	Read(f func(*fsm.State))
}

// Future is the outcome of one entry.
type Future interface {
	// Wait gives the results once the entry was committed and applied here. Any error means that the entry may or may not be committed.
	Wait(ctx context.Context) ([]fsm.Result, error)
}

// Config is everything that a leader needs.
type Config struct {
	Self     task.NodeID
	Log      Log
	Clock    task.Clock
	Slog     *slog.Logger
	NewJobID func() task.JobID // random; taken ids are drawn again
	// Elected tells that this node has been elected, though its term may not have begun: callers then wait for it. May be nil.
	Elected func() bool
	// Seats is asked before a machine stops being a member; nil = there is one machine only.
	Seats Seats
	// Begin is committed first if the ledger's generation is older than the one it names; may be nil.
	Begin *fsm.NewGeneration
	// Clocks returns the wall clock times of the other members; see plan.WallClock. May be nil.
	Clocks func() []time.Time
	// Era is a date known to be in the past. A wall clock that shows an earlier time is wrong. Zero disables the check.
	Era time.Time
	// Committed gets the time that an entry took from its proposal until it was applied here, and Renewed the time that a renewal took, as the
	// node measured it. Both may be nil.
	Committed func(time.Duration)
	Renewed   func(task.NodeID, time.Duration)
	// Facts returns what the node knows for the rules of alerts; nil = nothing.
	Facts func() alerts.Facts
	// Notifier sends messages about alerts; nil = nobody is told.
	Notifier Notifier
	// Relay asks another member to send a message of the ledger, and reports whether the service accepted it. May be nil.
	Relay func(ctx context.Context, number uint64, turn int) bool
	// Outage returns how long the cluster had no leader before this term, or 0 if no alert was sent for that. May be nil.
	Outage func(context.Context) time.Duration
}

// electedWait is how long a caller waits for the term of a node that has just been elected: the term begins once everything that was
// committed before is applied.
const electedWait = time.Second

// Leader is the leader role of a node. It also exists while the node does not lead, and runs at most one term at a time.
type Leader struct {
	cfg Config

	mu    sync.Mutex
	term  *term         // nil = not leading
	began chan struct{} // closed and renewed when a term begins
}

// New returns a leader that does not lead yet.
func New(cfg Config) *Leader { return &Leader{cfg: cfg, began: make(chan struct{})} }

// Lead works for one term until ctx ends. Everything committed in earlier terms must have been applied before.
func (l *Leader) Lead(ctx context.Context, number uint64) error {
	t := newTerm(l.cfg, number)
	l.mu.Lock()
	l.term = t
	close(l.began)
	l.began = make(chan struct{})
	l.mu.Unlock()
	watching, stop := context.WithCancel(ctx)
	var watch sync.WaitGroup
	watch.Go(func() { t.watchAlerts(watching) })
	err := t.run(ctx)
	stop()
	watch.Wait()
	l.mu.Lock()
	l.term = nil
	l.mu.Unlock()
	return err
}

// current returns the running term, or an error if there is none.
func (l *Leader) current() (*term, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.term == nil {
		return nil, task.NewProblem(task.ErrNoLeader, "this machine is not the leader", "")
	}
	return l.term, nil
}

// soon returns the running term. If this node has been elected and its term is about to begin, it waits for that for a short time.
func (l *Leader) soon(ctx context.Context) (*term, error) {
	l.mu.Lock()
	began := l.began
	l.mu.Unlock()
	t, err := l.current()
	if err == nil || l.cfg.Elected == nil || !l.cfg.Elected() {
		return t, err
	}
	timer := l.cfg.Clock.NewTimer(electedWait)
	defer timer.Stop()
	select {
	case <-began:
	case <-timer.C():
	case <-ctx.Done():
	}
	return l.current()
}

// Propose commits one command and returns its result, which may be a refusal. An error means that the command was not sent, or that nobody
// knows whether it was committed.
func (l *Leader) Propose(ctx context.Context, c fsm.Command) (fsm.Result, error) {
	t, err := l.soon(ctx)
	if err != nil {
		return fsm.Result{}, err
	}
	return t.proposer.propose(ctx, c)
}

// Remove commits that a machine is no longer a member, after it has lost its place in Raft: a machine that is gone and still counts as a
// voter would stop the cluster. With force, silent machines lose their votes too if there would be too many of them.
func (l *Leader) Remove(ctx context.Context, c *fsm.SetNode, force bool) (fsm.Result, error) {
	t, err := l.soon(ctx)
	if err != nil {
		return fsm.Result{}, err
	}
	return t.proposer.remove(ctx, c, force)
}

// Rest stops proposing before leadership is handed over, until GoOn or the end of the term. It returns when everything that was proposed is
// settled, or with ctx. New commands wait.
func (l *Leader) Rest(ctx context.Context) {
	if t, err := l.current(); err == nil {
		t.rest(ctx)
	}
}

// GoOn resumes proposing after Rest if the leadership transfer failed.
func (l *Leader) GoOn() {
	if t, err := l.current(); err == nil {
		t.goOn()
	}
}

// Seen returns what the running term knows of a node; ok is false if this node does not lead.
func (l *Leader) Seen(id task.NodeID) (s Seen, ok bool) {
	t, err := l.current()
	if err != nil {
		return Seen{}, false
	}
	return t.sessions.seen(id)
}

// Progress is the last progress text of a running attempt, "" if none.
func (l *Leader) Progress(tok task.Token) string {
	t, err := l.current()
	if err != nil {
		return ""
	}
	return t.sessions.progressOf(tok)
}

// Leading reports whether a term runs here.
func (l *Leader) Leading() bool {
	_, err := l.current()
	return err == nil
}
