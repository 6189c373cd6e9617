package runner

import (
	"encoding/json"
	"fmt"

	"lanjobs/task"
	"lanjobs/task/runner/files"
	"lanjobs/task/runner/guard"
)

// takeOver connects to a guard that an earlier run of the node started. If the guard does not answer, takeOver kills the guard and all its
// tasks.
func (r *Runner) takeOver(id string) error {
	l, pid, err := r.guards.dial(id)
	var held []*guard.Message
	if err == nil {
		held, err = r.guards.list(l)
	}
	if err != nil {
		// The guard is dead, or hangs and cannot report its attempts. The cluster may run them elsewhere, so they must not keep running
		// here.
		r.log.Info("guard does not answer", "guard", id, "error", err)
		r.guards.kill(pid)
		if err := r.recoverDeadGuard(id); err != nil {
			return fmt.Errorf("guard %s: %w", id, err)
		}
		return nil
	}
	r.mu.Lock()
	for _, m := range held {
		r.reattach(l, m)
	}
	r.links[id] = l
	r.mu.Unlock()
	r.wg.Go(func() { r.listen(l) })
	return nil
}

// reattach registers an attempt that a guard has reported. The caller holds mu.
func (r *Runner) reattach(l *link, m *guard.Message) {
	a := r.attempts[m.X]
	if a == nil {
		if a = r.restore(m.X, m.Blob); a == nil {
			return
		}
	}
	a.link, a.deadJournal = l, nil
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
	if err := json.Unmarshal(blob, rec); err != nil || rec.Assignment.Execution() != x {
		r.log.Error("cannot read the record of an attempt", "execution", x, "error", err)
		return nil
	}
	a := &attempt{x: x, record: rec, assignment: rec.Assignment, handed: r.clock.Boot()}
	a.assignment.Checkpoint = files.LoadCheckpoint(r.preparer.paths(x))
	r.attempts[x] = a
	return a
}

// listen handles the messages of a guard until the connection ends.
func (r *Runner) listen(l *link) {
	for {
		m, err := guard.ReadFrame(l.in)
		if err != nil {
			break
		}
		r.hear(l, m)
	}
	_ = l.out.Conn.Close()
	r.mu.Lock()
	closed := r.closed || r.links[l.hello.ID] != l
	r.mu.Unlock()
	if !closed {
		r.lost(l)
	}
}

func (r *Runner) hear(l *link, m *guard.Message) {
	r.mu.Lock()
	defer r.mu.Unlock()
	a := r.attempts[m.X]
	if a == nil || a.link != l {
		return
	}
	switch m.Op {
	case guard.OpStarted:
		a.started, a.pid, a.pidHeard = true, m.Pid, r.clock.Boot()
	case guard.OpExit:
		if m.Exit != nil {
			r.endLocked(a, m.Exit)
		}
	}
}

// lost handles a broken connection to a guard. It reconnects and lists the guard's attempts again. If that fails, it treats the guard as dead.
func (r *Runner) lost(old *link) {
	id := old.hello.ID
	l, pid, err := r.guards.dial(id)
	var held []*guard.Message
	if err == nil {
		held, err = r.guards.list(l)
	}
	if err != nil {
		r.log.Warn("guard died", "guard", id, "error", err)
		r.guards.kill(pid) // pid is 0 unless the guard still listens but does not answer
		if err := r.recoverDeadGuard(id); err != nil {
			// How the attempts ended is unknown, but they have ended, so their leases must not be renewed any more.
			r.log.Error("cannot read the journal of a dead guard", "guard", id, "error", err)
			_ = r.endAttemptsOf(id, nil, old.hello.Cgroup) // cannot fail without a journal
		}
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.closed {
		r.guards.leave(l)
		return
	}
	known := map[task.ExecutionID]bool{}
	for _, m := range held {
		known[m.X] = true
		r.reattach(l, m)
	}
	for _, a := range r.attempts {
		if a.link == old && !known[a.x] { // the guard did not get its start message, so it will never start
			a.link = nil
			r.endLocked(a, &guard.Exit{GuardDied: true})
		}
	}
	r.links[id] = l
	r.wg.Go(func() { r.listen(l) })
}

// retire disconnects a guard of another binary when its last attempt is forgotten, so that it can exit. The caller holds mu.
func (r *Runner) retire(l *link) {
	if l.hello.Build == r.guards.build() {
		return
	}
	for _, a := range r.attempts {
		if a.link == l {
			return
		}
	}
	delete(r.links, l.hello.ID)
	r.guards.leave(l)
}

// guard returns the guard of this binary, and starts it if there is none. If that fails, for example because the binary is being replaced,
// it returns an older guard.
func (r *Runner) guard() (*link, error) {
	r.guards.starting.Lock()
	defer r.guards.starting.Unlock()
	build := r.guards.build()
	if l := r.linkOf(build); l != nil {
		return l, nil
	}
	id, err := r.guards.start(build)
	if err != nil {
		if l := r.linkOf(""); l != nil {
			r.log.Warn("cannot start a guard of this binary; using an older one", "guard", l.hello.ID, "error", err)
			return l, nil
		}
		return nil, err
	}
	l, _, err := r.guards.dial(id)
	if err != nil {
		return nil, err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.closed {
		r.guards.leave(l)
		return nil, errClosed
	}
	r.links[id] = l
	r.wg.Go(func() { r.listen(l) })
	return l, nil
}

// linkOf returns the connection to a running guard of a binary, or of any binary if build is "".
func (r *Runner) linkOf(build string) *link {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, l := range r.links {
		if (build == "" || l.hello.Build == build) && l.out.Alive() {
			return l
		}
	}
	return nil
}
