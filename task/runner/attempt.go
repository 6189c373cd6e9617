package runner

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"lanjobs/task"
	"lanjobs/task/bell"
	"lanjobs/task/runner/endpoint"
	"lanjobs/task/runner/guard"
	"lanjobs/task/runner/setup"
)

// attempt is the runner's state for one execution of a shard. Runner.mu protects it.
type attempt struct {
	x           task.ExecutionID
	record      *record
	assignment  task.Assignment // with the newest checkpoint at its start, or when the node restarted
	deadlines   task.Deadlines
	link        *link                // connection to its guard; nil before it is handed over and after its guard died
	deadJournal *guard.JournalWriter // the journal of its dead guard
	handed      task.Boot            // when it was sent to the guard
	started     bool                 // the guard has started its process
	pid         int
	pidHeard    task.Boot // when the node learned pid; a process with this pid that started later is another one
	stop        task.StopReason
	stopKill    task.Boot // while it is stopping: when to kill it
	killing     bool      // watch is killing it, because the guard did not
	shortened   bool      // no renewal may extend it any more, see Shorten
	ended       bool
	over        chan struct{} // closed when it has ended; created by the first call of untilEnd
	exit        *guard.Exit
	outcome     *task.Outcome // instead of exit, if it did not get its files
	abort       func()        // stops the transfer of its files; may be nil
	endpoint    *endpoint.Endpoint
}

// handOver is how long a guard may take to start an attempt. After that the deadlines of the attempt are no longer extended. A guard that
// hangs could still start it, so no other machine may run the shard until these deadlines have passed.
const handOver = 10 * time.Second

// Start starts an attempt. It returns when the attempt is sent to its guard, or earlier if preparing it may take long. Exits reports how
// the attempt ends, also if the command could not be started. An error means that this machine could not even try, for example because its
// disk is full.
func (r *Runner) Start(a *task.Assignment, spec *task.Spec, d task.Deadlines) error {
	x := a.Execution()
	rec, stage, err := newRecord(a, spec, r.cfg.NodeName, r.preparer.paths(x).Dir)
	if err != nil {
		return err
	}
	at := &attempt{x: x, record: rec, assignment: *a, deadlines: d}
	ctx, cancel := context.WithCancel(r.ctx)
	if rec.Workspace != nil {
		at.abort = cancel
	}
	if err := r.admit(at); err != nil {
		cancel()
		return err
	}
	begin := func() error {
		defer cancel()
		return r.begin(ctx, at, stage, smallFiles(spec, stage), a.Checkpoint)
	}
	if rec.Workspace == nil && !setup.NeedsDisk(stage) && stage.User == "" && r.cfg.RunAs == "" {
		return begin()
	}
	// Do not wait: a directory may be on a network share that hangs, and a process of another user may not answer. Other starts must not be
	// delayed.
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.closed {
		return errClosed
	}
	r.wg.Go(func() {
		if err := begin(); err != nil {
			r.end(at, &guard.Exit{Code: 126, StartError: err.Error()})
		}
	})
	return nil
}

var errClosed = errors.New("runner is closed")

func (r *Runner) admit(a *attempt) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch {
	case r.closed:
		return errClosed
	case r.attempts[a.x] != nil:
		return fmt.Errorf("execution %s was already started: %w", a.x, task.ErrConflict)
	}
	r.attempts[a.x] = a
	return nil
}

// begin prepares an attempt, opens its endpoint and sends it to the guard. If the job is wrong or this machine lacks something, the attempt
// ends. begin returns all other errors.
func (r *Runner) begin(ctx context.Context, a *attempt, stage *task.StageSpec, files []task.File, cp *task.Checkpoint) error {
	u, err := r.preparer.userFor(stage)
	if end := endOf(err); end != nil {
		r.end(a, end)
		return nil
	}
	a.record.Owner = u.Owner()
	e, err := r.openEndpoint(a, false)
	if err != nil {
		return r.undo(a, fmt.Errorf("task endpoint: %w", err))
	}
	l, err := r.preparer.prepare(ctx, a.record, u, stage, files, cp)
	r.mu.Lock()
	a.outcome = a.unfetched(err)
	r.mu.Unlock()
	if end := endOf(err); end != nil || a.outcome != nil {
		e.Close()
		r.end(a, cmp.Or(end, &guard.Exit{}))
		return nil
	}
	if err == nil {
		err = r.handOver(a, l, e)
	}
	if err != nil {
		e.Close()
		return r.undo(a, err)
	}
	return nil
}

func (r *Runner) undo(a *attempt, err error) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.attempts[a.x] == a {
		delete(r.attempts, a.x)
		r.cleaner.discard(r.preparer.paths(a.x))
	}
	return err
}

func (r *Runner) handOver(a *attempt, what *guard.Launch, e *endpoint.Endpoint) error {
	r.mu.Lock()
	a.record.Kill = a.deadlines.Kill
	r.mu.Unlock()
	blob, err := json.Marshal(a.record)
	if err != nil {
		return err
	}
	l, err := r.guard()
	if err != nil {
		return fmt.Errorf("guard: %w", err)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if a.stop != "" { // stopped while it was prepared
		r.endLocked(a, &guard.Exit{Reason: a.stop})
		e.Close()
		return nil
	}
	d := a.deadlines
	if err := l.out.Send(&guard.Message{Op: guard.OpStart, X: a.x, Deadlines: &d, Launch: what, Blob: blob}); err != nil {
		return fmt.Errorf("guard: %w", err)
	}
	a.link, a.handed, a.endpoint = l, r.clock.Boot(), e
	bell.Wake(r.backstop.wake)
	return nil
}

// Extend moves an attempt's deadlines after its lease was renewed. It never makes them earlier.
func (r *Runner) Extend(x task.ExecutionID, d task.Deadlines) {
	r.mu.Lock()
	defer r.mu.Unlock()
	a := r.attempts[x]
	if a == nil || a.ended || a.shortened || a.late(r.clock.Boot()) {
		return
	}
	a.deadlines = a.deadlines.Later(d)
	if a.link != nil {
		d = a.deadlines
		_ = a.link.out.Send(&guard.Message{Op: guard.OpExtend, X: x, Deadlines: &d}) // a lost guard is dealt with by its reader
	}
}

// Shorten makes an attempt's deadlines earlier, and later renewals no longer extend them. This ends with a restart of the node.
func (r *Runner) Shorten(x task.ExecutionID, d task.Deadlines) {
	r.mu.Lock()
	defer r.mu.Unlock()
	a := r.attempts[x]
	if a == nil || a.ended {
		return
	}
	a.deadlines, a.shortened = d, true
	if a.link != nil {
		_ = a.link.out.Send(&guard.Message{Op: guard.OpShort, X: x, Deadlines: &d})
	}
}

// late reports whether renewals must no longer extend an attempt that its guard has not started: it was stopped, or the guard took too
// long.
func (a *attempt) late(now task.Boot) bool {
	return a.link != nil && !a.started && (a.stop != "" || now.Sub(a.handed) > handOver)
}

// Stop stops an attempt: it writes the reason into the LANJOBS_STOP file, sends SIGTERM, and kills all its processes after grace. If grace
// is 0, it kills them at once. If it is called several times, the first reason counts.
func (r *Runner) Stop(x task.ExecutionID, reason task.StopReason, grace task.Millis) {
	r.mu.Lock()
	defer r.mu.Unlock()
	a := r.attempts[x]
	if a != nil && a.abort != nil && (!a.ended || reason == task.StopCancel) { // finished work is saved unless nobody wants it
		a.abort()
	}
	if a == nil || a.ended {
		return
	}
	killAt := r.clock.Boot().Add(grace.Duration())
	if a.stop == "" {
		a.stop, a.stopKill = reason, killAt
	}
	a.stopKill = min(a.stopKill, killAt)
	if a.link != nil {
		_ = a.link.out.Send(&guard.Message{Op: guard.OpStop, X: x, Reason: reason, Grace: grace})
	}
}

// Forget removes the record and the private directory of an attempt that has ended. It keeps the log.
func (r *Runner) Forget(x task.ExecutionID) {
	r.mu.Lock()
	defer r.mu.Unlock()
	a := r.attempts[x]
	if a == nil || !a.ended {
		return
	}
	delete(r.attempts, x)
	switch {
	case a.link != nil:
		_ = a.link.out.Send(&guard.Message{Op: guard.OpForget, X: x})
		r.retire(a.link)
	case a.deadJournal != nil:
		a.deadJournal.Note(func(j *guard.Journal) error { return forgetDead(j, x) })
	}
	r.cleaner.discard(r.preparer.paths(x))
}

func (r *Runner) end(a *attempt, e *guard.Exit) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.endLocked(a, e)
}

// endLocked ends an attempt. If it is called several times, the first result counts. The caller holds mu.
func (r *Runner) endLocked(a *attempt, e *guard.Exit) {
	if a.ended {
		return
	}
	a.ended, a.exit = true, e
	if a.over != nil {
		close(a.over)
	}
	r.exits.add(a)
}

// openEndpoint opens the socket that a task talks to. resumed means that the node has restarted since the task started.
func (r *Runner) openEndpoint(a *attempt, resumed bool) (*endpoint.Endpoint, error) {
	rec := a.record
	save := func(ctx context.Context, names []string) error {
		if !a.hasResults() {
			return task.NewProblem(task.ErrInvalid, "this stage keeps no files", `in the job file: results: ["out/*"]`)
		}
		return rec.Workspace.SaveNow(ctx, r.cfg.Carrier, names)
	}
	e, err := endpoint.Open(endpoint.Config{SaveResults: save, Backend: r.cfg.Backend, Clock: r.clock, Log: r.log, Assignment: &a.assignment, Info: &rec.Info,
		Paths: r.preparer.paths(a.x), Owner: rec.Owner, URL: rec.URL, Secret: rec.Secret, Resumed: resumed, SignOfLife: func() {
			r.mu.Lock()
			defer r.mu.Unlock()
			if rec.StallTimeout > 0 && a.link != nil && !a.ended {
				_ = a.link.out.Send(&guard.Message{Op: guard.OpAlive, X: a.x}) // a lost guard is dealt with by its reader
			}
		}})
	if err != nil {
		return nil, err
	}
	rec.URL, rec.Secret = e.URL, e.Secret
	return e, nil
}
