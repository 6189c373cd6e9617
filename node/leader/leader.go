package leader

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan"
	"lanjobs/node/monitor/alerts"
	"lanjobs/task"
	"lanjobs/task/system/async"
	"lanjobs/transport"
)

// Log is the leader's interface to the Raft log and the replicated state.
type Log interface {
	// Commit appends an entry to the log and returns its results once it is applied. After an error, the entry may or may not be committed.
	Commit(ctx context.Context, entry []byte) ([]fsm.Result, error)
	// Read calls f with the current state under a read lock. f must return quickly and must not keep pointers into the state.
	Read(f func(*fsm.State))
}

// Config holds the dependencies of a Leader. Only Begin, Era, Notifier and Waiters are optional.
type Config struct {
	Self     task.NodeID
	Log      Log
	Seats    Seats
	Clock    task.Clock
	Slog     *slog.Logger
	NewJobID func() task.JobID // returns a random job id; called again if the id is in use
	// Elected reports whether Raft has elected this node. If so, requests wait briefly for Lead to be called.
	Elected func() bool
	// Waiters tells requests that entries or a snapshot are on the way to a follower, so that they outwait a slow link.
	Waiters *transport.Waiters
	// Begin is the command that records a disaster recovery or restore, or nil. A new leader commits it first, unless it is
	// already applied.
	Begin *fsm.NewGeneration
	// Servers returns the voters, and all machines that keep a copy of the ledger. It is called within Log.Read.
	Servers func() (voters, copies []task.NodeID)
	// Clocks returns the wall clock times of the other members.
	Clocks func() []time.Time
	// AwaitsClocks reports whether too few voters have told their time yet. It may be nil.
	AwaitsClocks func() bool
	// Era is a date known to be in the past. A wall clock that shows an earlier time is wrong. Zero disables the check.
	Era time.Time
	// Committed is called with the time that it took to commit and apply a log entry.
	Committed func(time.Duration)
	// Renewed is called with the round-trip time of a lease renewal, as measured by the worker.
	Renewed func(task.NodeID, time.Duration)
	// Facts returns the inputs of alert rules that are not part of the replicated state.
	Facts func() alerts.Facts
	// Notifier sends alert notifications. If it is nil, none are sent.
	Notifier Notifier
	// Relay asks another member to send a queued notification, and reports whether the receiving service accepted it.
	Relay func(ctx context.Context, number uint64, turn int) bool
	// Outage returns how long the cluster had no leader before this one was elected, or 0 if no alert was sent for that.
	Outage func(context.Context) time.Duration
}

// electedWait is how long a request waits for a newly elected leader to finish applying the earlier log entries.
const electedWait = time.Second

// Leader is the leader role of a node. It also exists while the node does not lead, and runs at most one term at a time.
type Leader struct {
	cfg   Config
	term  atomic.Pointer[term] // nil while this node is not the leader
	began async.Signal         // wakes waiting requests when this node becomes the leader
}

// New returns a Leader that refuses all requests until Lead is called.
func New(cfg Config) *Leader { return &Leader{cfg: cfg} }

// Lead acts as the leader for one Raft term, until ctx ends. All entries that were committed in earlier terms must already be
// applied.
func (l *Leader) Lead(ctx context.Context, number uint64) error {
	t := newTerm(l.cfg, number)
	l.term.Store(t)
	defer l.term.Store(nil)
	l.began.Notify()
	var watch sync.WaitGroup
	defer watch.Wait()
	watch.Go(func() { t.watchAlerts(ctx) })
	watch.Go(func() { t.adoptStored(ctx) })
	t.run(ctx)
	return context.Cause(ctx)
}

// awaitTerm returns this node's current leadership term. If the node has just been elected, it waits briefly for the term to
// begin.
func (l *Leader) awaitTerm(ctx context.Context) (*term, error) {
	if began := l.began.Changed(); !l.Leading() && l.cfg.Elected() {
		async.WaitFor(ctx, l.cfg.Clock, electedWait, began)
	}
	if t := l.term.Load(); t != nil {
		return t, nil
	}
	return nil, task.NewProblem(task.ErrNoLeader, "this machine is not the leader", "")
}

// Propose commits one command and returns its result, which may be a refusal. After an error, the command may or may not be committed.
func (l *Leader) Propose(ctx context.Context, c fsm.Command) (fsm.Result, error) {
	defer l.cfg.Waiters.Add(ctx)()
	t, err := l.awaitTerm(ctx)
	if err != nil {
		return fsm.Result{}, err
	}
	if c, ok := c.(*fsm.SetNode); ok {
		return t.setNode(ctx, c)
	}
	return t.propose(ctx, c)
}

// SubmitAll commits jobs under new ids, in order and in as few log entries as possible. It returns one result and one error per job.
func (l *Leader) SubmitAll(ctx context.Context, jobs []fsm.SubmitJob) ([]fsm.Result, []error) {
	defer l.cfg.Waiters.Add(ctx)()
	results, errs := make([]fsm.Result, len(jobs)), make([]error, len(jobs))
	t, err := l.awaitTerm(ctx)
	if err != nil {
		return results, slices.Repeat([]error{err}, len(jobs))
	}
	for i, r := range t.send(ctx, l.withIDs(jobs...)...) {
		results[i], errs[i] = r.wait(ctx)
		for results[i].IDTaken { // a concurrent submit got the same random id
			results[i], errs[i] = t.propose(ctx, l.withIDs(jobs[i])[0])
		}
	}
	return results, errs
}

// withIDs returns copies of submit commands, each with an unused job id.
func (l *Leader) withIDs(jobs ...fsm.SubmitJob) []fsm.Command {
	commands, used := make([]fsm.Command, len(jobs)), make(map[task.JobID]bool, len(jobs))
	l.cfg.Log.Read(func(s *fsm.State) {
		for i, c := range jobs {
			c.Job = l.cfg.NewJobID()
			for used[c.Job] || s.Jobs.Get(c.Job) != nil {
				c.Job = l.cfg.NewJobID()
			}
			commands[i], used[c.Job] = &c, true
		}
	})
	return commands
}

// Remove removes a machine from Raft's configuration and then from the ledger. In the opposite order, a removed machine could remain a
// voter and cost the cluster its majority. With force, unreachable voters lose their votes too if that is needed for a majority.
func (l *Leader) Remove(ctx context.Context, c *fsm.SetNode, force bool) (fsm.Result, error) {
	defer l.cfg.Waiters.Add(ctx)()
	t, err := l.awaitTerm(ctx)
	if err != nil {
		return fsm.Result{}, err
	}
	return t.remove(ctx, c, force)
}

// Pause stops writing log entries, so that leadership can be transferred. It returns when the current entry is finished or ctx ends. New
// commands stay queued until Resume is called or the term ends.
func (l *Leader) Pause(ctx context.Context) {
	if t := l.term.Load(); t != nil {
		t.recordUptime(ctx)
		t.paused.Store(true)
		select {
		case <-t.idle:
		case <-ctx.Done():
		}
	}
}

// Resume undoes Pause after a failed leadership transfer.
func (l *Leader) Resume() {
	if t := l.term.Load(); t != nil {
		t.paused.Store(false)
		async.Wake(t.wake)
	}
}

// View returns the data that explains why shards wait, or nil if this node is not the leader. Call it inside Log.Read.
func (l *Leader) View(s *fsm.State) *plan.View {
	if t := l.term.Load(); t != nil {
		return t.view(s)
	}
	return nil
}

// Seen returns a node's last heartbeat. ok is false if this node is not the leader, or if there was none in this term; Ago is then the age
// of the term.
func (l *Leader) Seen(id task.NodeID) (s Seen, ok bool) {
	if t := l.term.Load(); t != nil {
		return t.sessions.seen(id)
	}
	return Seen{}, false
}

// Progress returns the last progress text of a running attempt, or "" if there is none.
func (l *Leader) Progress(fence task.Fence) string {
	if t := l.term.Load(); t != nil {
		return t.sessions.progressOf(fence)
	}
	return ""
}

// Leading reports whether this node is the leader.
func (l *Leader) Leading() bool { return l.term.Load() != nil }
