//go:build unix

package process

import "slices"

// Remains are the processes of a command that has ended.
type Remains struct {
	Session int           // the command's. A daemon has left it, and is not waited for
	List    func() []Info // returns the processes
}

// FinishWork waits until the command's session has only helpers. It returns the result of Wait.Finish, and the helpers that it has killed
// because they held a pipe open.
func (r Remains) FinishWork(w Wait) (cut string, killed []Info) {
	cut = w.Finish(func() (programs []string) {
		var working, others [][]Info
		for _, tree := range treesOf(r.List()) {
			names := r.workIn(tree)
			programs = append(programs, names...)
			if len(names) > 0 {
				working = append(working, tree)
			} else {
				others = append(others, tree)
			}
		}
		if len(working) > 0 && !w.IsStopped() {
			blockers := blockersOf(working, others)
			KillAll(blockers)
			killed = append(killed, blockers...)
		}
		return programs
	})
	return cut, killed
}

// workIn returns the names of those processes that count as work.
func (r Remains) workIn(tree []Info) (programs []string) {
	for _, p := range tree {
		if p.SID == r.Session && !isExpendable(p) && !IsSharedAgent(p) {
			programs = append(programs, p.Name)
		}
	}
	return programs
}

// blockersOf returns those of the other trees that keep work from the end of its input, as sleep does in: exec > >(tee log); sleep 600 &
// It returns none while some work reads no pipe, because that work may need them.
func blockersOf(working, others [][]Info) (blockers []Info) {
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
		_, written := outerPipesOf(tree)
		if slices.ContainsFunc(written, func(id pipeID) bool { return slices.Contains(awaited, id) }) {
			blockers = append(blockers, tree...)
		}
	}
	return blockers
}

// outerPipesOf returns the pipes from which a tree of processes waits for the data of others, and all that it could write to.
func outerPipesOf(tree []Info) (read, written []pipeID) {
	for _, p := range tree {
		for _, end := range pipesOf(p.PID) {
			if end.writes {
				written = append(written, end.id)
			} else {
				read = append(read, end.id)
			}
		}
	}
	return slices.DeleteFunc(read, func(id pipeID) bool { return slices.Contains(written, id) }), written
}
