//go:build unix

package guard

import (
	"maps"
	"os"
	"slices"

	"lanjobs/task/runner/process"
)

// This file deals with the processes that outlive SIGKILL. See "Survivors" in the package comment.

// noteSurvivors keeps other attempts from adopting the survivors of an attempt, and finds its Exit.Unkillable.
func (g *guard) noteSurvivors(a *attempt, pids []int) {
	now, err := g.takeCensus()
	if err != nil {
		return // killUntilGone logs the error
	}
	survivors := slices.DeleteFunc(slices.Clone(now.procs), func(p process.Info) bool { return !slices.Contains(pids, p.PID) })
	work := g.stoppedWork(a)
	var unkillable []Unkillable
	for _, p := range survivors {
		// A survivor that has got SIGKILL hangs in the kernel, and runs none of its code again.
		if !process.MayKill(p) && work.includes(p, now.procs) {
			unkillable = append(unkillable, Unkillable{Pid: p.PID, Start: p.Start, Name: p.Name})
		}
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, p := range survivors {
		g.children.survivors[p.PID] = p.Start
	}
	if a.stop.reason != "" {
		a.unkillable = unkillable
	}
}

// pruneSurvivors forgets the survivors that have ended, and returns a copy of the rest. The caller holds guard.mu.
func (c *children) pruneSurvivors(procs []process.Info) map[int]uint64 {
	maps.DeleteFunc(c.survivors, func(pid int, start uint64) bool {
		return !slices.ContainsFunc(procs, func(p process.Info) bool { return p.PID == pid && p.Start == start })
	})
	return maps.Clone(c.survivors)
}

// isBeyondKill reports whether SIGKILL is known not to end a process. An attempt that adopted it would wait in vain, and be blamed for it.
func (c *census) isBeyondKill(p process.Info) bool {
	_, hasSurvived := c.survivors[p.PID]
	return hasSurvived || !process.MayKill(p)
}

// stoppedWork tells the programs that a stop has interrupted from the daemons that the command had left behind before.
type stoppedWork struct {
	main    int            // the command's first process
	starts  map[int]uint64 // by pid, the start of each process of the machine just before SIGTERM; nil if there was no SIGTERM
	working map[int]bool   // those of starts that were the first process or its descendants
}

// stoppedWork returns what the guard knows about the stop of an attempt.
func (g *guard) stoppedWork(a *attempt) stoppedWork {
	g.mu.Lock()
	before := a.stop.beforeTerm
	g.mu.Unlock()
	if before == nil {
		return stoppedWork{main: a.pid}
	}
	return workBefore(a.pid, before.procs)
}

func workBefore(main int, procs []process.Info) stoppedWork {
	w := stoppedWork{main: main, starts: map[int]uint64{}, working: descendantsOf(main, procs)}
	w.working[main] = true
	for _, p := range procs {
		w.starts[p.PID] = p.Start
	}
	return w
}

// wasWorking reports whether a process was the command or one of its descendants just before SIGTERM.
func (w stoppedWork) wasWorking(p process.Info) bool {
	return w.working[p.PID] && w.starts[p.PID] == p.Start
}

// includes reports whether a process of the attempt goes on with the interrupted work. One that began after SIGTERM takes after its
// nearest older ancestor. procs lists the present processes.
func (w stoppedWork) includes(p process.Info, procs []process.Info) bool {
	if w.starts == nil { // a kill has no time for a listing; most daemons begin a session of their own
		return p.SID == w.main
	}
	for range procs { // the list is not an atomic snapshot, so the parents may form a cycle
		start, existed := w.starts[p.PID]
		if existed && start == p.Start {
			return w.working[p.PID]
		}
		parent := slices.IndexFunc(procs, func(other process.Info) bool { return other.PID == p.PPID })
		isOrphan := parent < 0 || p.PPID <= 1 || p.PPID == os.Getpid()
		if isOrphan {
			break
		}
		p = procs[parent]
	}
	return true
}
