package leader

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/plan"
	"lanjobs/task"
	"lanjobs/task/bell"
)

// Sizes and times of a term.
const (
	maxInFlight   = 1         // batches proposed and not yet applied
	maxBatchBytes = 128 << 10 // soft: a batch holds at least one command
	sameJobBytes  = 128       // about what a job takes whose spec is in the batch already
	maxQueue      = 16384     // waiting commands of each part of the queue; beyond it callers are told to try again
	keepAlive     = 5 * time.Second
	collectEvery  = time.Minute
	collectAgain  = 50 * time.Millisecond // pause if old jobs are left to delete; must keep up with ending jobs
	splitEvery    = time.Second
	moreEvery     = 20 * time.Millisecond // pause before an unfinished plan continues
)

// request is one queued command.
type request struct {
	cmd  fsm.Command
	done chan outcome // buffered: the writer never waits for a caller
}

type outcome struct {
	result fsm.Result
	err    error
}

// term is one period of leadership: the queue of commands, and the writer that commits them.
type term struct {
	cfg      Config
	number   uint64
	sessions *sessions
	proposer *proposer
	wake     chan struct{} // something may have to be written

	mu       sync.Mutex // guards the queue, flight, lacks and inFlight
	queue    queue
	closed   bool
	flight   *plan.Flight
	lacks    plan.Lacks
	shown    atomic.Pointer[plan.Lacks] // a copy of lacks, for explanations
	inFlight int
	quiet    chan struct{} // set while proposing is paused; closed when no batch is in flight

	// Owned by the writer.
	measured    time.Duration // Awake() up to which time has been given to the cluster clock
	lastCollect time.Duration
	lastSplit   time.Duration
	timetable   *plan.Timetable
	wall        wallClock
	batches     sync.WaitGroup
}

func newTerm(cfg Config, number uint64) *term {
	now := cfg.Clock.Awake()
	t := &term{cfg: cfg, number: number, wake: make(chan struct{}, 1), flight: plan.NewFlight(), measured: now, lastCollect: now,
		timetable: plan.NewTimetable(cfg.NewJobID), wall: wallClock{clock: cfg.Clock, others: cfg.Clocks, era: cfg.Era}}
	t.sessions = newSessions(cfg, t.nudge)
	t.proposer = &proposer{cfg, t.enter}
	return t
}

// nudge wakes the writer and never blocks.
func (t *term) nudge() {
	bell.Wake(t.wake)
}

// enter queues a command and waits for its result.
func (t *term) enter(ctx context.Context, c fsm.Command) (fsm.Result, error) {
	if err := t.tooNew(c); err != nil {
		return fsm.Result{}, err
	}
	t.mu.Lock()
	r, err := t.push(c)
	t.mu.Unlock()
	if err != nil {
		return fsm.Result{}, err
	}
	t.nudge()
	return r.wait(ctx)
}

// push queues a command, if there is room. Callers hold mu.
func (t *term) push(c fsm.Command) (*request, error) {
	if t.closed {
		return nil, errTermOver()
	}
	r := &request{cmd: c, done: make(chan outcome, 1)}
	if !t.queue.add(r) {
		return nil, errQueueFull()
	}
	return r, nil
}

// tooNew refuses a command that a member could not apply: its replica would stop there until it has a newer binary.
func (t *term) tooNew(c fsm.Command) (err error) {
	t.cfg.Log.Read(func(s *fsm.State) {
		for _, n := range s.Nodes.All() {
			if n.Gone != "" || n.Incarnation == 0 || max(n.Info.Level, 1) >= fsm.LevelOf(c) {
				continue
			}
			err = task.NewProblem(task.ErrConflict, fmt.Sprintf("this needs a newer lanjobs on every machine; %s runs %s", n.Info.Name, n.Info.Version),
				"Copy the new binary to "+n.Info.Name+" and start it again.")
			return
		}
	})
	return err
}

func errTermOver() error {
	return task.NewProblem(task.ErrNoLeader, "this machine lost leadership before the change was confirmed; try again (repeating is safe)", "")
}

// run is the writer. The first entry of a term says who leads.
func (t *term) run(ctx context.Context) error {
	defer t.close()
	var opening []*request
	for _, c := range t.first() {
		opening = append(opening, &request{cmd: c, done: make(chan outcome, 1)})
	}
	t.mu.Lock()
	t.queue.begin(opening)
	t.mu.Unlock()
	t.nudge()
	timer := t.cfg.Clock.NewTimer(keepAlive)
	defer timer.Stop()
	for {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-t.wake:
		case <-timer.C():
		}
		for t.step(ctx) {
		}
		timer.Stop()
		timer.Reset(t.delay())
	}
}

// first returns the commands that must open a term. If the state comes from a backup or a recovery, they raise the generation of fences, so
// that no older fence is ever taken for current (fences only grow, docs/RULES.md).
func (t *term) first() []fsm.Command {
	out := []fsm.Command{&fsm.Elected{Node: t.cfg.Self, Term: t.number}}
	if b := t.cfg.Begin; b != nil {
		t.cfg.Log.Read(func(s *fsm.State) {
			if s.Cluster.Generation < b.AtLeast {
				out = append(out, b)
			}
		})
	}
	return out
}

// rest stops proposing and waits until everything that was proposed is settled: the next leader then has the whole log.
func (t *term) rest(ctx context.Context) {
	t.mu.Lock()
	if t.quiet == nil {
		t.quiet = make(chan struct{})
		t.settled()
	}
	quiet := t.quiet
	t.mu.Unlock()
	select {
	case <-quiet:
	case <-ctx.Done():
	}
}

// settled wakes the callers of rest when no batch is on its way. Callers hold mu.
func (t *term) settled() {
	if t.quiet == nil || t.inFlight > 0 {
		return
	}
	select {
	case <-t.quiet:
	default:
		close(t.quiet)
	}
}

// goOn resumes proposing after a call of rest.
func (t *term) goOn() {
	t.mu.Lock()
	t.quiet = nil
	t.mu.Unlock()
	t.nudge()
}

// close ends the term: it answers everybody who waits, and returns when no goroutine of the term is left.
func (t *term) close() {
	t.mu.Lock()
	t.closed = true
	queue := t.queue.drain()
	t.mu.Unlock()
	for _, r := range queue {
		r.done <- outcome{err: errTermOver()}
	}
	t.sessions.close()
	t.batches.Wait()
}

// now returns the cluster clock that a batch built at this moment would have.
func (t *term) now(s *fsm.State) task.Instant {
	return s.Clock.Add(min(task.MillisOf(t.cfg.Clock.Awake()-t.measured), fsm.MaxElapsed))
}

// led returns the State.Led that a batch built at this moment would have.
func (t *term) led(s *fsm.State) task.Millis {
	return s.Led + task.MillisOf(t.cfg.Clock.Awake()-t.measured)
}

// delay returns how long the writer may sleep if nothing arrives.
func (t *term) delay() time.Duration {
	wait := time.Hour
	since := t.cfg.Clock.Awake() - t.measured
	t.cfg.Log.Read(func(s *fsm.State) {
		if at, ok := t.due(s); ok {
			wait = min(keepAlive-since, at.Sub(t.now(s)).Duration()+time.Millisecond)
		}
		if at, ok := s.Jobs.NextExpiry(); ok {
			wait = min(wait, (at-t.led(s)).Duration()+time.Millisecond)
		}
		wait = min(wait, t.sessions.untilSilent(s))
		if due, ok := t.timetable.Next(s, t.wall.now(s)); ok {
			if !t.wall.known() {
				due = plan.WatchWall
			}
			wait = min(wait, due)
		}
	})
	t.mu.Lock()
	defer t.mu.Unlock()
	wait = min(wait, t.untilMore())
	if t.inFlight > 0 {
		wait = max(wait, time.Second) // the batch in flight wakes the writer when it is done
	}
	return max(wait, time.Millisecond)
}

// due returns when the next timed event, such as a lease expiry, is due.
func (t *term) due(s *fsm.State) (task.Instant, bool) {
	at, ok := s.Due()
	if d, has := plan.NextDrain(s, s.Clock); has && (!ok || d < at) {
		at, ok = d, true
	}
	return at, ok
}
