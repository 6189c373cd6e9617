package runner

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"time"

	"lanjobs/task"
	"lanjobs/task/runner/files"
	"lanjobs/task/runner/guard"
)

// takeOver connects to a guard after a restart of the node or a broken connection. If the guard is dead or hangs, takeOver kills its tasks,
// because the cluster may run them elsewhere. An error means that the journal of such a guard cannot be read.
func (r *Runner) takeOver(id string) error {
	l, err := r.connect(id, helloTimeout)
	if err == nil {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.retireSingle(l)
		return nil
	}
	if errors.Is(err, errClosed) {
		return nil
	}
	r.log.Warn("the guard process, which supervises tasks, died or does not answer", "guard", id, "error", err)
	switch j, hello, err := guard.OpenJournal(files.JournalPath(r.cfg.Dir, id)); {
	case errors.Is(err, fs.ErrNotExist): // no journal file means that the guard process exited normally and had no attempts
		r.endAttemptsOf(id, nil, "")
	case err != nil:
		return fmt.Errorf("guard %s: %w", id, err)
	default:
		r.endAttemptsOf(id, j, hello.Cgroup)
	}
	return nil
}

// connect connects to a guard process, registers its attempts and starts to handle its messages.
func (r *Runner) connect(id string, timeout time.Duration) (*link, error) {
	l, held, err := r.guards.connect(id, timeout)
	if err != nil {
		return nil, err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.closed {
		r.guards.leave(l)
		return nil, errClosed
	}
	if l.hello.KillTimerError != "" {
		r.log.Warn("the kernel gives the guard no timer, so a task may outlive its lease if the machine runs out of memory",
			"guard", id, "error", l.hello.KillTimerError)
	}
	for _, m := range held {
		r.reattach(l, m)
	}
	for _, a := range r.attempts {
		if a.link != nil && a.link == r.links[id] { // the connection broke before the guard process received this attempt
			a.link = nil
			r.endLocked(a, &guard.Exit{GuardDied: true})
		}
	}
	r.links[id] = l
	r.wg.Go(func() { r.listen(l) })
	return l, nil
}

// reattach registers an attempt that a guard process has reported. The caller holds mu.
func (r *Runner) reattach(l *link, m *guard.Message) {
	a := r.attempts[m.X]
	if a == nil {
		a = r.restore(m.X, m.Blob)
		if a == nil {
			return
		}
		a.frozenAt, a.ran = m.FrozenAt, m.Ran
	}
	a.link, a.deadJournal = l, nil
	a.repeatFreeze(m)
	a.sendLimits()
	a.logNews.Notify() // a broken connection may have lost a guard.OpWatch
	a.started = a.started || m.Pid != 0
	a.pid, a.pidHeard = m.Pid, r.clock.Boot()
	if m.Deadlines != nil {
		a.deadlines = a.deadlines.Later(*m.Deadlines)
	}
	if m.Exit != nil {
		r.endLocked(a, m.Exit)
	}
}

// restore reads an attempt's record after a restart of the node. It returns nil if it cannot read the record, which another version may
// have written. The caller holds mu.
func (r *Runner) restore(x task.ExecutionID, blob []byte) *attempt {
	rec := &record{}
	if err := json.Unmarshal(blob, rec); err != nil || rec.execution() != x {
		r.log.Error("cannot read the record of an attempt", "execution", x, "error", err)
		return nil
	}
	a := &attempt{x: x, record: rec, assignment: rec.Assignment, handed: r.clock.Boot()}
	a.assignment.Checkpoint = files.LoadCheckpoint(rec.paths(r.cfg))
	r.attempts[x] = a
	return a
}

// listen handles the messages of a guard process until the connection ends. If it ends unexpectedly, listen reconnects.
func (r *Runner) listen(l *link) {
	for {
		m, err := guard.ReadFrame(l.in)
		if err != nil {
			break
		}
		r.handle(l, m)
	}
	_ = l.out.Conn.Close()
	r.mu.Lock()
	closed := r.closed || r.links[l.hello.ID] != l
	r.mu.Unlock()
	if closed {
		return
	}
	if err := r.takeOver(l.hello.ID); err != nil {
		// How the attempts ended is unknown, but they have ended, so their leases must not be renewed any more.
		r.log.Error("cannot read the list of tasks of a dead guard process", "error", err)
		r.endAttemptsOf(l.hello.ID, nil, l.hello.Cgroup)
	}
}

func (r *Runner) handle(l *link, m *guard.Message) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if m.Op == guard.OpKillTimer {
		l.killTimerAt = m.KillTimerAt
		return
	}
	a := r.attempts[m.X]
	if a == nil || a.link != l {
		return
	}
	switch m.Op {
	case guard.OpStarted:
		a.started = true
		a.pid = m.Pid
		a.pidHeard = r.clock.Boot()
	case guard.OpCount, guard.OpKilled, guard.OpTold, guard.OpLook, guard.OpHold, guard.OpRelease, guard.OpSteps:
		a.answer(m)
	case guard.OpResists:
		a.resists = true
	case guard.OpWatch:
		a.logNews.Notify()
	case guard.OpExit:
		if m.Exit != nil {
			r.endLocked(a, m.Exit)
		}
	}
}

// retire disconnects from an outdated or single guard process that has no attempts left, so that it can exit. The caller holds mu.
func (r *Runner) retire(l *link) {
	for _, a := range r.attempts {
		if a.link == l {
			return
		}
	}
	if !l.hello.Single && l.hello.Build == r.guards.build() {
		return
	}
	delete(r.links, l.hello.ID)
	r.guards.leave(l)
}

// retireSingle retires a single guard that has not got its attempt. The caller holds mu.
func (r *Runner) retireSingle(l *link) {
	if l.hello.Single {
		r.retire(l)
	}
}

// guardFor returns the connection to the guard process that is to run a command. One that may leave programs running gets its own.
func (r *Runner) guardFor(what *guard.Launch, seen *diskCache) (*link, error) {
	if !what.LeaveRunning {
		return r.guard(seen)
	}
	id, err := r.guards.start(guard.Config{Build: r.guards.build(), Single: true})
	if err != nil {
		return nil, err
	}
	return r.connect(id, guard.StartTimeout)
}

// guard returns the connection to the guard process of the current lanjobs binary, and starts that process if necessary. If the
// start fails, for example during an update, it falls back to a running guard of an older binary.
func (r *Runner) guard(seen *diskCache) (*link, error) {
	r.guards.starting.Lock()
	defer r.guards.starting.Unlock()
	found, _ := seen.ask("build", func() ([]byte, error) { return []byte(r.guards.build()), nil })
	build := string(found)
	if l := r.linkOf(build); l != nil {
		return l, nil
	}
	id, err := r.guards.start(guard.Config{Build: build})
	if err != nil {
		if l := r.linkOf(""); l != nil {
			r.log.Warn("cannot start a new guard process to supervise tasks; using that of an older lanjobs binary", "guard", l.hello.ID, "error", err)
			return l, nil
		}
		return nil, err
	}
	return r.connect(id, guard.StartTimeout) // a long timeout is safe, because a new guard process has no tasks yet
}

// linkOf returns the connection to a shared guard process with the given build id, or with any id if build is "".
func (r *Runner) linkOf(build string) *link {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, l := range r.links {
		buildFits := build == "" || l.hello.Build == build
		if buildFits && !l.hello.Single && l.out.Alive() {
			return l
		}
	}
	return nil
}
