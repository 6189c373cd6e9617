package guard

import (
	"os"
	"runtime"

	"lanjobs/task"
	"lanjobs/task/runner/files"
	"lanjobs/task/runner/output"
	"lanjobs/task/system/bell"
	"lanjobs/task/system/sysclock"
)

// launch starts the command of a new attempt, or ends the attempt if it must not or cannot start.
func (g *guard) launch(a *attempt) {
	g.forking <- struct{}{}
	defer func() { <-g.forking }()
	g.journal.now(func(j *Journal) error { return j.Started(a.x, a.record) })
	g.mu.Lock()
	if a.stop.reason == "" && g.clock.Boot() >= a.deadlines.Term {
		a.stop.reason = task.StopLeaseLost // the lease expired while the attempt waited to be started
	}
	stopped := a.stop.reason != ""
	a.fork = g.children.beginFork()
	g.mu.Unlock()
	var err error
	if !stopped {
		err = offMainThread(func() error { return g.start(a) })
	}
	g.mu.Lock()
	g.children.endFork(a.fork)
	g.mu.Unlock()
	if stopped || err != nil {
		if err != nil {
			a.status = startFailure(err, &a.launch)
		}
		g.markEnded(a, partAll)
	}
}

// offMainThread calls fork on a thread other than the main one, whose children must be only orphans (see process.Orphans). It unlocks the
// thread afterwards, because the kernel kills a command when the thread that forked it ends.
func offMainThread(fork func() error) error {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	if threadID() != os.Getpid() {
		sysclock.UsualTimers()
		return fork()
	}
	done := make(chan error)
	go func() { done <- offMainThread(fork) }() // cannot get the main thread, which this goroutine keeps
	return <-done
}

// start creates the output pipes and the process of an attempt. If it succeeds, other goroutines detect the exit.
func (g *guard) start(a *attempt) error {
	out, outW, err := os.Pipe()
	if err != nil {
		return err
	}
	defer outW.Close()
	errR, errW, err := os.Pipe()
	if err != nil {
		_ = out.Close()
		return err
	}
	defer errW.Close()
	w := output.NewWriter(files.LogDir(g.cfg.Dir), a.x, g.clock, a.launch.Granted)
	w.ReturnsShort = a.launch.ReturnsLog
	w.Keep = int64(a.launch.KeepOutputMB) << 20
	if a.launch.HasReader {
		w.Pace.Expect(g.clock.Awake())
	}
	if a.launch.Preface != "" {
		w.Note(a.launch.Preface)
	}
	g.mu.Lock()
	a.output, a.launch.Preface, a.pipes = w, "", [2]*os.File{out, errR}
	g.mu.Unlock()
	if a.group, err = g.cgroup.Take(a.launch.Limits); err != nil {
		g.log.Warn("cannot set resource limits", "execution", a.x, "error", err)
	}
	g.children.searching.RLock()
	defer g.children.searching.RUnlock()
	if err := g.fork(a, []*os.File{g.null, outW, errW}); err != nil {
		_, _ = out.Close(), errR.Close()
		return err
	}
	go g.read(a, out, output.StreamOut, partOut)
	go g.read(a, errR, output.StreamErr, partErr)
	return nil
}

// registerChild registers a new process. The process may have ended already, or may have to stop at once.
func (g *guard) registerChild(a *attempt, c child) {
	g.mu.Lock()
	a.child, a.pid = c, c.pid
	a.began, a.heard = g.clock.Boot(), g.clock.Awake()
	if a.launch.Timeout > 0 {
		a.timeoutAt = a.began.Add(a.launch.Timeout.Duration())
	}
	g.children.mains[a.pid] = a
	end, ended := g.children.takeEarly(a)
	if started := (&Message{Op: OpStarted, X: a.x, Pid: a.pid}); g.node.out != nil && a.launch.Turn != nil {
		_ = g.node.out.Hold(started) // the node need not wake up for it; watch sends it at the latest
	} else {
		g.notify(started)
	}
	switch do, reason := a.due(a.began); { // a deadline may have passed during a slow fork
	case ended:
	case do == actKill:
		g.stop(a, reason, 0)
	case a.stop.reason != "":
		go g.term(a)
	}
	g.mu.Unlock()
	bell.Wake(g.children.born)
	if ended {
		go g.mainEnded(a, end)
	}
}
