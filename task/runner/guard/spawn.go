package guard

import (
	"fmt"

	"lanjobs/task"
	"lanjobs/task/folders/share"
	"lanjobs/task/runner/files"
	"lanjobs/task/runner/output"
)

// run runs an attempt, and then the one that gets its slot. That saves the start of a goroutine and the waking of a thread.
func (g *guard) run(a *attempt) {
	for {
		next := g.endParts(a, g.execute(a))
		if len(next) == 0 {
			return
		}
		g.runAll(next[1:])
		a = next[0]
	}
}

func (g *guard) runAll(attempts []*attempt) {
	for _, a := range attempts {
		go g.run(a)
	}
}

// execute starts the command of an attempt and waits for its first process. It returns the parts of the attempt that have ended with it.
func (g *guard) execute(a *attempt) part {
	if !g.launch(a) {
		return partAll
	}
	g.sessions.Add(a.launch.Mark, a.pid)
	g.readOutput(a)
	status, use, err := a.child.wait()
	if err != nil {
		g.log.Error("cannot wait for a command", "execution", a.x, "error", err)
		status = Exit{Code: 1}
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if a.done&partMain == 0 {
		a.status = status
		a.status.Late = g.hasEndedLate(a)
	}
	if a.launch.Container == nil { // a stand-in does none of the work
		a.meter.note(use)
	}
	return g.mainEnded(a)
}

// launch starts the command of a new attempt. It returns false if the command must not or cannot start.
func (g *guard) launch(a *attempt) bool {
	if point := a.launch.MountPoint; point != "" && share.IsUnmounted(point) {
		g.mu.Lock()
		defer g.mu.Unlock()
		a.noSlot = true // the preparation of the next attempt tells the user why
		return false
	}
	g.forking <- struct{}{}
	defer func() { <-g.forking }()
	g.journal.now(func(j *Journal) error { return j.Started(a.x, a.record) })
	g.mu.Lock()
	now := g.clock.Boot()
	if a.stop.reason == "" && now >= a.deadlines.Term {
		a.stop.reason = task.StopLeaseLost // the lease expired while the attempt waited to be started
	}
	stopped := a.stop.reason != ""
	if !stopped {
		g.armKillTimer(a, now) // before the fork, because the guard may not get to run after it
	}
	g.mu.Unlock()
	if stopped {
		return false
	}
	g.openLog(a)
	var err error
	if a.group, err = g.cgroup.Take(a.launch.Limits); err != nil {
		g.log.Warn("cannot set resource limits", "execution", a.x, "error", err)
		a.output.Note(fmt.Sprintf("[lanjobs: this task runs without its CPU and memory limits, because they could not be set: %v]\n", err))
	}
	g.children.searching.RLock()
	defer g.children.searching.RUnlock()
	c, err := g.fork(a)
	if err != nil {
		a.status = startFailure(err, &a.launch)
		return false
	}
	g.registerChild(a, c)
	return true
}

func (g *guard) openLog(a *attempt) {
	w := output.NewWriter(files.LogDir(g.cfg.Dir), a.x, g.clock, a.launch.Granted)
	w.Keep, w.ReturnsShort = int64(a.launch.KeepOutputMB)<<20, a.launch.ReturnsLog
	if a.launch.HasReader {
		w.Pace.Expect(g.clock.Awake())
	}
	if a.launch.Preface != "" {
		w.Note(a.launch.Preface)
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	a.output, a.launch.Preface = w, ""
}

// registerChild registers a new process, which may have to stop at once.
func (g *guard) registerChild(a *attempt, c child) {
	g.mu.Lock()
	defer g.mu.Unlock()
	a.child, a.pid = c, c.pid
	a.began, a.heard = g.clock.Boot(), g.clock.Awake()
	a.meter.began = a.heard
	if a.launch.Timeout > 0 {
		a.timeoutAt = a.began.Add(a.launch.Timeout.Duration())
	}
	g.children.mains[a.pid] = a
	g.noteRunning(a)
	g.notifyChange(a)
	if do, reason := a.due(a.began); do == actKill { // a deadline has passed during a slow fork
		g.stop(a, reason, 0)
		return
	}
	g.armKillTimer(a, a.began) // again, because the timer is disarmed if the lease ends during a slow fork, and a renewal may follow
	// A very short task usually ends before the next check of the deadlines, which attaches the groups of those that still run.
	if a.launch.Turn == nil {
		g.attachToTimer(a, a.pid)
	}
	if a.stop.reason != "" {
		g.beginTerm(a)
	}
}
