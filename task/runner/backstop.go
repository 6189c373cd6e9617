package runner

import (
	"context"
	"encoding/json"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"time"

	"lanjobs/task"
	"lanjobs/task/runner/files"
	"lanjobs/task/runner/guard"
	"lanjobs/task/system/async"
)

// backstop kills tasks at their deadlines if the guard process, which normally does so, hangs.
type backstop struct {
	runner *Runner
	notes  *deadlineNotes
	wake   chan struct{} // signaled when an attempt starts
}

// The node enforces the same deadlines as the guard, but later by these delays. So it kills a task only if the guard hangs.
const (
	backstopLate = 20 * time.Millisecond  // delay after a task's SIGKILL deadline, which is at least 66 ms before its lease ends
	stopLate     = 500 * time.Millisecond // delay after the end of a task's grace period
	reportLate   = 2 * time.Second        // how long the node waits for the guard process to report a task that the node has killed
)

// run checks the deadlines periodically while a task runs. A timer for each deadline would be late, because timers stop while the machine
// sleeps.
func (b *backstop) run() {
	r := b.runner
	for r.ctx.Err() == nil {
		if running := b.killOverdue(r.clock.Boot()); len(running) > 0 {
			b.notes.keep(running)
			r.watchCheckpointFiles()
			async.Sleep(r.ctx, r.clock, min(async.UntilTick(r.clock, pollInterval), pollInterval)) // on the beat of the other checks
		} else {
			async.Wait(r.ctx, b.wake)
		}
	}
}

// killOverdue kills the attempts that their guard process should have killed. It returns the deadline of each running attempt.
func (b *backstop) killOverdue(now task.Boot) map[task.ExecutionID]task.Boot {
	r := b.runner
	running := map[task.ExecutionID]task.Boot{}
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, a := range r.attempts {
		if a.ended || a.link == nil {
			continue
		}
		running[a.x] = a.deadlines.Kill
		if a.killing || !a.overdue(now) {
			continue
		}
		a.killing = true
		if a.stop == "" {
			a.stop, a.stopKill = task.StopLeaseLost, now
		}
		r.wg.Go(func() { b.killForGuard(a) })
	}
	return running
}

// overdue reports whether the guard process should have killed the attempt by now. If the attempt has not started, only its lease
// deadline counts, because the guard may still start it until then.
func (a *attempt) overdue(now task.Boot) bool {
	hasOutlivedStop := a.started && a.stop != "" && now >= a.stopKill.Add(stopLate)
	return now >= a.deadlines.Kill.Add(backstopLate) || hasOutlivedStop
}

// killForGuard kills a task that the guard process failed to kill. If the guard does not report the exit, the node does.
func (b *backstop) killForGuard(a *attempt) {
	r := b.runner
	r.mu.Lock()
	l := a.link
	r.mu.Unlock()
	if l == nil {
		return // the guard process has died, so Runner.takeOver ends the attempt
	}
	r.killTrees([]*attempt{a}, l.hello.Pid, "")
	if !async.Sleep(r.ctx, r.clock, reportLate) {
		return
	}
	r.mu.Lock()
	isGuardAtWork := a.resists
	r.mu.Unlock()
	if isGuardAtWork && !async.Sleep(r.ctx, r.clock, killTimeout) { // only the guard's report names the survivors
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if !a.ended {
		r.log.Warn("guard does not answer; the node killed the task itself", "execution", a.x, "guard", l.hello.ID)
		r.endLocked(a, &guard.Exit{Signal: 9, Reason: a.stop})
	}
}

// pollInterval is how often the node reads the boot clock while a task runs, as the guard process does.
const pollInterval = 100 * time.Millisecond

func deadlineFile(dir string) string { return filepath.Join(dir, "deadlines") }

// deadlineNotes writes the current deadlines of running attempts to disk. A restarted node needs them to kill overdue tasks if their guard
// hangs. The guard's journal has only the initial deadlines.
//
// The file is written in the background, so on a slow disk it may hold outdated deadlines.
type deadlineNotes struct {
	last   map[task.ExecutionID]task.Boot // the deadlines that were last queued for writing to disk
	writes async.Queue[map[task.ExecutionID]task.Boot]
}

func newDeadlineNotes(dir string, log *slog.Logger) *deadlineNotes {
	n := &deadlineNotes{}
	n.writes.Limit = 1
	n.writes.Handle = func(kills []map[task.ExecutionID]task.Boot) {
		data, _ := json.Marshal(kills[0]) // cannot fail for a map of numbers
		if err := files.WriteWhole(deadlineFile(dir), data, 0o600); err != nil {
			log.Warn("cannot store the deadlines of running attempts", "error", err)
		}
	}
	return n
}

// keep queues the deadlines of all running attempts for writing. If the queue is full, it leaves that to a later call. Only one
// goroutine may call it.
func (n *deadlineNotes) keep(kills map[task.ExecutionID]task.Boot) {
	if !maps.Equal(kills, n.last) && n.writes.Add(kills) {
		n.last = kills
	}
}

// EndOverdue kills tasks when they pass the deadlines that are stored in dir, until ctx ends. A starting node calls it in case
// the guard process, which normally kills them, hangs. ctx must end before the node renews leases again.
func EndOverdue(ctx context.Context, dir string, clock task.Clock, log *slog.Logger) {
	kills := lastDeadlines(dir)
	for len(kills) > 0 {
		now := clock.Boot()
		var targets []target
		for x, kill := range kills {
			if now >= kill.Add(backstopLate) {
				targets = append(targets, target{mark: files.MarkPrefix(dir) + string(x)})
				delete(kills, x)
			}
		}
		if len(targets) > 0 {
			if killed := killUntilNone(clock, log, func() (int, error) { return killTargets(targets, 0, nil) }); killed > 0 {
				log.Warn("killed task processes that were still running after their deadline", "count", killed)
			}
			continue
		}
		if !async.Sleep(ctx, clock, pollInterval) {
			return
		}
	}
}

// lastDeadlines reads from disk when each unfinished attempt must be killed.
func lastDeadlines(dir string) map[task.ExecutionID]task.Boot {
	kills := map[task.ExecutionID]task.Boot{}
	journals, _ := filepath.Glob(filepath.Join(files.GuardDir(dir), "*.journal")) // fails only for an invalid pattern
	for _, path := range journals {
		j, _, _ := guard.ReadJournal(path) // j is empty if the guard process has just exited and removed this file
		for x, e := range j.Live {
			rec := &record{}
			if e.Exit == nil && json.Unmarshal(e.Record, rec) == nil && rec.Kill > 0 {
				kills[x] = rec.Kill
			}
		}
	}
	var later map[task.ExecutionID]task.Boot
	data, err := os.ReadFile(deadlineFile(dir))
	if err != nil || json.Unmarshal(data, &later) != nil {
		return kills
	}
	for x, kill := range later {
		if first, runs := kills[x]; runs {
			kills[x] = max(first, kill)
		}
	}
	return kills
}

// killUntilNone repeats a search, which kills the processes that it finds, until it finds none. It returns the number of kills.
func killUntilNone(clock task.Clock, log *slog.Logger, search func() (int, error)) (killed int) {
	begin := clock.Awake()
	wait := async.Backoff{First: time.Millisecond, Limit: 50 * time.Millisecond}
	for {
		n, err := search()
		killed += n
		switch {
		case err != nil:
			log.Error("cannot search for processes", "error", err)
			return killed
		case n == 0:
			return killed
		case clock.Awake()-begin > killTimeout:
			log.Error("processes survive SIGKILL", "count", n)
			return killed
		}
		<-clock.After(wait.Next())
	}
}
