//go:build unix

package process

import "slices"

// This file lets the programs finish that read what an ended command has written, as xz does in: tee >(xz > dump.xz)

// Pipes finishes the pipes of a command that has ended.
type Pipes struct {
	Session int           // the command's. A daemon has left it, and is not waited for
	List    func() []Info // returns the processes that the command has left
	Pause   func() bool   // waits a moment, and reports whether there is more time
}

// Finish waits until no process reads a pipe of the command. Meanwhile it kills all others, because they may hold the pipes open. It returns
// those, and reports whether readers were left when the time was up. It kills nothing if there is no reader.
func (p Pipes) Finish() (killed []Info, isCut bool) {
	readers := map[int]bool{} // a program stays a reader after it has closed its input
	for {
		var others []Info
		var isRead, isUndecided bool
		for _, tree := range treesOf(p.List()) {
			root := tree[0]
			mayRead := root.SID == p.Session && root.Name != sleepProgram
			switch {
			case mayRead && (readers[root.PID] || readsPipe(tree)):
				readers[root.PID] = true
				isRead = true
			case mayRead && (root.Starting || isWritingItsEnd(root.PID)):
				isUndecided = true
			default:
				others = append(others, tree...)
			}
		}
		if isRead {
			KillAll(others)
			killed = append(killed, others...)
		}
		if !isRead && !isUndecided || !p.Pause() {
			return killed, isRead
		}
	}
}

// readsPipe reports whether a tree of processes reads what others write. Pipes between its own processes do not count.
func readsPipe(tree []Info) bool {
	return hasPipeAsInput(tree[0].PID) || slices.ContainsFunc(tree, func(p Info) bool { return readsNamedPipe(p.PID) })
}

// treesOf groups processes by their oldest ancestor among them, which comes first in its tree.
func treesOf(procs []Info) (trees [][]Info) {
	isListed := map[int]bool{}
	children := map[int][]Info{}
	for _, p := range procs {
		isListed[p.PID] = true
		children[p.PPID] = append(children[p.PPID], p)
	}
	for _, root := range procs {
		if isListed[root.PPID] {
			continue
		}
		tree := []Info{root}
		for i := 0; i < len(tree); i++ {
			tree = append(tree, children[tree[i].PID]...)
		}
		trees = append(trees, tree)
	}
	return trees
}
