//go:build unix

package guard

import (
	"fmt"
	"os"
	"os/exec"
	"slices"
	"syscall"

	"lanjobs/task/runner/process"
)

// remnant is what a wait for the programs of an ended command has seen.
type remnant struct {
	killed []process.Info // they held a pipe open
	last   *finding       // the newest search, if it found nothing to wait for
}

// finishOthers lets the programs of an ended command finish, as far as its stage and a stop allow. The caller holds mu, which is released
// for the waits.
func (g *guard) finishOthers(a *attempt, hasLeftovers bool) (seen remnant) {
	awaitsWork := hasLeftovers && a.awaitsWork()
	wasSignalled := a.stop.signalled
	if awaitsWork {
		seen = g.finishSession(a)
	}
	if a.stop.signalled && !a.stop.killing {
		g.finishHandlers(a)
	}
	if awaitsWork && wasSignalled && !a.stop.killing { // the command has seen the stop, so programs that have obeyed it are not cut
		seen = g.finishSession(a)
	}
	return seen
}

// finishSession calls finishWork for the programs in the session of an ended command. SIGTERM ends the wait, and finishHandlers takes over.
func (g *guard) finishSession(a *attempt) (seen remnant) {
	var last finding
	list := func() []process.Info {
		last, _ = g.search(a, false) // killUntilGone logs the error
		return last.certain
	}
	g.finishWork(a, func(wait process.Wait) (cut string) {
		cut, seen.killed = process.Remains{Session: a.pid, List: list}.FinishWork(wait)
		if cut == "" { // saves a search, which macOS would otherwise add to every task
			seen.last = &last
		}
		return cut
	})
	return seen
}

// endLeftovers kills the processes that a command left running, and records the names of their programs.
func (g *guard) endLeftovers(a *attempt, seen remnant) {
	found := seen.last
	if found == nil {
		now, _ := g.search(a, false) // killUntilGone logs the error
		found = &now
	}
	g.mu.Lock()
	a.leftovers = leftoversOf(slices.Concat(seen.killed, found.certain))
	process.SignalGroup(a.pid, syscall.SIGKILL)
	g.detachAgents(a, without(groupsOf(found.agents), groupsOf(found.own)))
	g.killAttached(a)
	g.mu.Unlock()
	g.killUntilGone(a)
}

// groupsOf returns the process groups of those processes that still run.
func groupsOf(procs []process.Info) (groups []int) {
	for _, p := range procs {
		group, err := syscall.Getpgid(p.PID)
		if err == nil {
			groups = append(groups, group)
		}
	}
	return groups
}

// without returns the groups that are not among the others.
func without(groups, others []int) []int {
	return slices.DeleteFunc(groups, func(group int) bool { return slices.Contains(others, group) })
}

// leftoversOf returns nil if no process is left, apart from those that the task itself has just killed.
func leftoversOf(procs []process.Info) *Leftovers {
	var names []string
	for _, p := range procs {
		if !p.Dying && !slices.Contains(names, p.Name) {
			names = append(names, p.Name)
		}
	}
	if names == nil {
		return nil
	}
	return &Leftovers{Programs: names, Helpers: process.AreHelpers(procs)}
}

// spareLeftovers lets the processes that a successful command left running wait for OpDisown.
func (g *guard) spareLeftovers(a *attempt) {
	procs := g.findLeftovers(a)
	g.sessions.Follow()
	g.mu.Lock()
	a.leftovers = leftoversOf(procs)
	if a.leftovers == nil || g.closing || a.stop.killing {
		g.kill(a)
		g.mu.Unlock()
		return
	}
	a.leftovers.Sessions = map[int]uint64{}
	for _, p := range procs {
		a.leftovers.Sessions[p.SID] = max(a.leftovers.Sessions[p.SID], p.Start)
		if group, err := syscall.Getpgid(p.PID); err == nil {
			g.attachToTimer(a, group)
		}
	}
	a.hasWaited = true
	g.waiting = a
	g.mu.Unlock()
	g.markEnded(a, partTree)
}

// maxLeftoverSearches limits the searches of findLeftovers.
const maxLeftoverSearches = 10

// findLeftovers returns the processes of an ended command. A daemon that is just detaching itself can slip through a listing, so it searches
// again while the guard has an orphan.
func (g *guard) findLeftovers(a *attempt) (procs []process.Info) {
	for range maxLeftoverSearches {
		found, err := g.search(a, true)
		procs = slices.Concat(found.own, found.agents)
		if err != nil {
			g.log.Error("cannot list processes", "error", err)
		}
		g.reapOrphans()
		orphans, _ := process.Orphans()
		if leftoversOf(procs) != nil || len(orphans) == 0 {
			break
		}
		<-g.clock.After(killWaitFirst)
	}
	return procs
}

// discardRest hands a pipe that waiting programs hold open to a reader that outlives the guard. Their next write would otherwise kill them
// with SIGPIPE.
func (g *guard) discardRest(a *attempt, pipe *os.File) {
	g.mu.Lock()
	isNeeded := g.waiting == a
	g.mu.Unlock()
	if !isNeeded {
		return
	}
	err := startDiscarding(pipe, g.null)
	if err == nil {
		return
	}
	a.output.Note(fmt.Sprintf("[lanjobs: the programs of this task cannot keep running, because nothing can read their output: %v]\n", err))
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.waiting == a {
		g.endWaiting()
	}
}

// startDiscarding starts cat, which ends when the last writer closes the pipe.
func startDiscarding(pipe, null *os.File) error {
	cat, err := exec.LookPath("cat")
	if err != nil {
		cat = "/bin/cat"
	}
	fd := pipe.Fd()
	if err := syscall.SetNonblock(int(fd), false); err != nil {
		return err
	}
	attr := &syscall.ProcAttr{Dir: "/", Files: []uintptr{fd, null.Fd(), null.Fd()}, Sys: &syscall.SysProcAttr{Setsid: true}}
	if _, err := syscall.ForkExec(cat, []string{"cat"}, attr); err != nil {
		return fmt.Errorf("%s: %w", cat, err)
	}
	return nil
}
