//go:build unix

package guard

import (
	"errors"
	"log/slog"
	"os"
	"slices"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"lanjobs/task"
	"lanjobs/task/runner/preflight"
	"lanjobs/task/runner/process"
	"lanjobs/task/system/umask"
)

// prepareProcess closes inherited files and resets the working directory and limits, because commands inherit them.
func prepareProcess(log *slog.Logger) error {
	process.EachInherited(func(fd int) { _ = unix.Close(fd) })
	if err := os.Chdir("/"); err != nil {
		return err
	}
	if err := becomeReaper(); err != nil {
		log.Warn("cannot adopt the orphaned processes of tasks", "error", err)
	}
	if err := normalOOMScore(); err != nil {
		log.Warn("cannot reset the out-of-memory score", "error", err)
	}
	if err := usualLimits(); err != nil {
		log.Warn("cannot set the stack and open-file limits of tasks; they inherit the node's limits", "error", err)
	}
	return nil
}

// usualLimits sets the limits on stack size and open files to those of a node that runs as a system service, as far as the hard
// limits allow. Tasks inherit them. Otherwise a job would work or fail depending on the shell that started the node.
func usualLimits() error {
	var stack, open syscall.Rlimit
	if err := errors.Join(syscall.Getrlimit(syscall.RLIMIT_STACK, &stack), syscall.Getrlimit(syscall.RLIMIT_NOFILE, &open)); err != nil {
		return err
	}
	// Go has raised the number of open files to the maximum, but passes it on to commands only after a call of Setrlimit.
	open.Cur = min(open.Cur, 1<<16)
	err := syscall.Setrlimit(syscall.RLIMIT_NOFILE, &open)
	if usual := min(8_000<<10, stack.Max); stack.Cur < usual { // the default stack on macOS is a little smaller than 8 MiB
		stack.Cur = min(8<<20, stack.Max)
		err = errors.Join(err, syscall.Setrlimit(syscall.RLIMIT_STACK, &stack))
	}
	return err
}

// child is the first process of a command.
type child struct {
	pid   int
	pipes [2]int // for firstOutput
}

func (a *attempt) terminate() { process.SignalGroup(a.pid, syscall.SIGTERM) }

// mayNoticeTerm reports whether SIGTERM can affect the work of an attempt.
func (g *guard) mayNoticeTerm(a *attempt, isWrapped bool) bool {
	return process.MayNoticeTerm(a.pid, isWrapped, func() ([]process.Info, error) {
		all, err := g.takeCensus()
		if err != nil {
			return nil, err
		}
		return all.procs, nil
	})
}

func (c child) release() {}

// wait waits for the end of the process.
func (c child) wait() (Exit, process.Use, error) {
	var r syscall.Rusage
	var ws syscall.WaitStatus
	_, err := syscall.Wait4(c.pid, &ws, 0, &r)
	for errors.Is(err, syscall.EINTR) {
		_, err = syscall.Wait4(c.pid, &ws, 0, &r)
	}
	use := process.Use{CPU: time.Duration(r.Utime.Nano() + r.Stime.Nano()), Memory: peakOf(&r)}
	if ws.Signaled() {
		return Exit{Signal: int(ws.Signal())}, use, err
	}
	return Exit{Code: ws.ExitStatus()}, use, err
}

// fork starts the process of an attempt, with pipes for its output.
func (g *guard) fork(a *attempt) (child, error) {
	read, write, err := makePipes()
	if err != nil {
		return child{}, err
	}
	defer closeBoth(write)
	fds := []uintptr{g.null.Fd(), uintptr(write[0]), uintptr(write[1])}
	pause := func(d time.Duration) { <-g.clock.After(d) }
	pid, err := g.startChild(&a.launch, fds, commandAttr(a.group, a.launch.User), pause)
	if err != nil && a.group != nil && !isExecError(err) && preflight.MachineError(err, "", "") == nil {
		// Retry without a control group: some systems allow creating one but not starting a process in it.
		g.cgroup.Put(a.group)
		g.cgroup.Refuse()
		a.group = nil
		pid, err = g.startChild(&a.launch, fds, commandAttr(nil, a.launch.User), pause)
	}
	if err != nil {
		closeBoth(read)
		return child{}, err
	}
	process.Tag(pid)
	if g.cfg.LowPriority {
		process.LowerPriority(pid)
	}
	return child{pid, read}, nil
}

// isExecError reports whether a process failed to start because of its program or arguments, as opposed to its control group.
func isExecError(err error) bool {
	return errors.Is(err, syscall.ENOENT) || errors.Is(err, syscall.ENOEXEC) || errors.Is(err, syscall.E2BIG) || errors.Is(err, syscall.ENOTDIR)
}

// mainEnded ends the processes that remain after the end of a command, and returns the parts that have ended already. It searches for
// processes only if there can be any, because a search reads every process of the machine. The caller holds mu, which is released while
// other programs of the command finish.
func (g *guard) mainEnded(a *attempt) part {
	mayLeaveRunning := a.stop.reason == "" && a.mayLeaveRunning()
	hasLeftovers := g.leftovers(a)
	seen := g.finishOthers(a, hasLeftovers && !mayLeaveRunning)
	if g.children.mains[a.pid] == a { // after a wait, another command may have got the pid
		delete(g.children.mains, a.pid)
	}
	switch {
	case a.stop.killing || a.stop.reason != "":
		process.SignalGroup(a.pid, syscall.SIGKILL)
		g.kill(a)
	case mayLeaveRunning:
		go g.spareLeftovers(a)
	case hasLeftovers:
		a.stop.killing = true
		g.killers++
		go g.endLeftovers(a, seen)
	default:
		return partMain | partTree
	}
	return partMain
}

// leftovers reports whether an ended command may have left processes behind. It ignores known orphans of other attempts, because one daemon
// would otherwise cause a search after every short task. The caller holds mu.
func (g *guard) leftovers(a *attempt) bool {
	if a.group != nil && !a.group.Empty() || a.launch.Container != nil {
		return true
	}
	pids, ok := process.Orphans()
	if !ok {
		return true
	}
	return slices.ContainsFunc(pids, func(pid int) bool {
		owner, known := g.children.orphans[pid]
		return !known || owner == a.x || g.hasLostOwner(owner)
	})
}

// hasLostOwner reports whether the attempt for which an orphan was spared has ended since. The caller holds mu.
func (g *guard) hasLostOwner(owner task.ExecutionID) bool {
	a := g.held[owner]
	return owner != "" && (a == nil || g.children.mains[a.pid] != a)
}

// killProcesses sends SIGKILL to the processes of an attempt and returns their pids. main says whether the command's first process still
// runs. A wide search also finds processes that are not descendants of the guard.
func (g *guard) killProcesses(a *attempt, main, wide bool) []int {
	if main {
		process.SignalGroup(a.pid, syscall.SIGKILL)
	}
	a.killGroup()
	found, err := g.search(a, wide)
	if err != nil {
		g.log.Error("cannot list processes", "error", err)
		return nil
	}
	left := process.KillAll(append(found.own, containerInit(a, found.census.procs)...))
	g.mu.Lock()
	defer g.mu.Unlock()
	g.children.orphans = found.orphans
	for pid, owner := range found.orphans {
		if g.hasLostOwner(owner) && !slices.Contains(left, pid) { // that attempt may have relied on this search, so it must be repeated
			left = append(left, pid)
		}
	}
	a.agents = task.Map(found.agents, func(p process.Info) Agent { return Agent{p.PID, p.Start} })
	return left
}

// containerInit returns the first process of an attempt's container, if it still runs. That process ends when the stand-in does, and all
// others with it. The guard waits for it, and kills it in case somebody has stopped it.
func containerInit(a *attempt, procs []process.Info) []process.Info {
	c := a.launch.Container
	if c == nil {
		return nil
	}
	if at := slices.IndexFunc(procs, func(p process.Info) bool { return p.PID == c.Pid && !process.BornAfter(p, a.began) }); at >= 0 {
		return procs[at : at+1]
	}
	if process.Ending(c.Pid) {
		return []process.Info{{PID: c.Pid}}
	}
	return nil
}

func startFailure(err error, l *Launch) Exit {
	bad := preflight.ExecError(err, l.Path, l.Dir)
	return Exit{Code: bad.Code, StartError: bad.Text, Lacks: bad.Lacks}
}

// startChild starts the program. Its working directory and path were checked before; startFailure explains the remaining errors.
func (g *guard) startChild(l *Launch, files []uintptr, attr *syscall.SysProcAttr, pause func(time.Duration)) (int, error) {
	start := syscall.ForkExec
	isExpendable := !l.LeaveRunning && l.Container == nil // a service cannot simply run again, and the end of a stand-in frees no memory
	if g.cfg.LowPriority && isExpendable {
		start = process.StartExpendable
	}
	for try := 0; ; try++ {
		pid, err := umask.Fork(l.Umask, func() (int, error) {
			return start(l.Path, l.Args, &syscall.ProcAttr{Dir: l.Dir, Env: l.Env, Files: files, Sys: attr})
		})
		// Another process that was forked at the same time can still have a new script open for writing (golang/go#22315).
		if errors.Is(err, syscall.ETXTBSY) && try < 20 {
			pause(time.Duration(try+1) * time.Millisecond)
			continue
		}
		return pid, err
	}
}
