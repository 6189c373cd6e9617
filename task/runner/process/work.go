//go:build unix

package process

import (
	"runtime"
	"slices"
	"time"
)

// This file waits for the work that a successful command has left in the background, as in: gzip a & gzip b

// LeastWorkGrace is how long work may go on if stop_grace is shorter. A helper that has just started, or was just told to end, looks like work.
const LeastWorkGrace = time.Second

// FinishWork waits until the command's session has only helpers. It returns the processes that were still at work when the time was up.
//
// isStopped reports whether a stop may have reached the processes. Their end then proves nothing, so it returns those that it saw last.
func (r Remains) FinishWork(isStopped func() bool) (end Finished) {
	for {
		working, others := r.look()
		if len(working) == 0 && runtime.GOOS == "linux" { // a listing misses a process whose parent starts it and exits meanwhile
			working, others = r.look()
		}
		if len(working) == 0 {
			if !isStopped() {
				end.cut = nil
			}
			return end
		}
		end.cut = slices.DeleteFunc(slices.Concat(working...), func(p Info) bool { return !r.isWork(p) })
		if !isStopped() {
			for _, tree := range blockersOf(working, others) {
				KillAll(tree)
				end.Killed = append(end.Killed, tree...)
			}
		}
		if !r.Pause() {
			return end
		}
	}
}

// look returns the trees of processes that have work, and the other ones.
func (r Remains) look() (working, others [][]Info) {
	for _, tree := range treesOf(r.List()) {
		if slices.ContainsFunc(tree, r.isWork) {
			working = append(working, tree)
		} else {
			others = append(others, tree)
		}
	}
	return working, others
}

func (r Remains) isWork(p Info) bool {
	return p.SID == r.Session && !isExpendable(p) && !IsSharedAgent(p)
}

// blockersOf returns those of the other trees that keep work from the end of its input, as sleep does in: exec > >(tee log); sleep 600 &
// It returns none while some work reads no pipe, because that work may need them.
func blockersOf(working, others [][]Info) (blockers [][]Info) {
	if len(others) == 0 {
		return nil
	}
	var awaited []pipeID
	for _, tree := range working {
		read, _ := outerPipesOf(tree)
		if len(read) == 0 {
			return nil
		}
		awaited = append(awaited, read...)
	}
	for _, tree := range others {
		if _, written := outerPipesOf(tree); overlap(written, awaited) {
			blockers = append(blockers, tree)
		}
	}
	return blockers
}

// outerPipesOf returns the pipes from which a tree of processes waits for the data of others, and all that it could write to.
func outerPipesOf(tree []Info) (read, written []pipeID) {
	for _, p := range tree {
		ends, _ := pipesOf(p.PID) // none if it hides its files
		for _, end := range ends {
			if end.writes {
				written = append(written, end.id)
			} else {
				read = append(read, end.id)
			}
		}
	}
	return slices.DeleteFunc(read, func(id pipeID) bool { return slices.Contains(written, id) }), written
}
