//go:build unix

package process

import (
	"cmp"
	"fmt"
	"slices"

	"lanjobs/task"
	"lanjobs/task/text/wording"
)

// This file lets the programs finish that read what an ended command has written, as xz does in: tee >(xz > dump.xz)

// Remains are the processes of a command that has ended.
type Remains struct {
	Session int           // the command's. A daemon has left it, and is not waited for
	List    func() []Info // returns the processes
	Pause   func() bool   // waits a moment, and reports whether there is more time
}

// FinishPipes waits until no process reads a pipe of the command. It kills the others that hold such a pipe open.
func (r Remains) FinishPipes() (end Finished) {
	readers := map[int]bool{} // a program stays a reader after it has closed its input
	for {
		var programs []program
		for _, tree := range treesOf(r.List()) {
			programs = append(programs, program{tree: tree, pipeUse: pipeUseOf(tree)})
		}
		roles := rolesOf(programs, r.Session, readers)
		var unfinished []program
		for i, program := range slices.Backward(programs) { // the end of a pipeline first, or it would take the kill for the end of its input
			switch roles[i] {
			case reading:
				readers[program.root().PID] = true
				unfinished = append(unfinished, program)
			case blocking:
				KillAll(program.tree)
				end.Killed = append(end.Killed, program.tree...)
			}
		}
		if len(unfinished) == 0 && !slices.Contains(roles, undecided) {
			return end
		}
		if !r.Pause() {
			end.cut = cutAmong(unfinished)
			return end
		}
	}
}

// cutAmong returns the processes of the readers that have not finished in time. A server without clients has only inherited its pipe.
func cutAmong(readers []program) (cut []Info) {
	for _, reader := range readers {
		if !reader.isDrained || !onlyListens(reader.tree) {
			cut = append(cut, reader.tree...)
		}
	}
	return cut
}

// Finished is what has become of the Remains of a command.
type Finished struct {
	Killed []Info // they held a pipe open
	cut    []Info // those that were waited for in vain
}

// IsCut reports whether some programs have not finished.
func (f Finished) IsCut() bool { return len(f.cut) > 0 }

// CutNames returns the names of the first few of them, or "".
func (f Finished) CutNames() string {
	const maxNames = 5
	names := task.Map(f.cut, func(p Info) string { return cmp.Or(p.Name, "?") })
	return wording.FirstFew(slices.Compact(slices.Sorted(slices.Values(names))), maxNames, ", ")
}

// PipeNote returns what the log of the task says after FinishPipes. It may be empty.
func (f Finished) PipeNote() string {
	if !f.IsCut() {
		return ""
	}
	return fmt.Sprintf("[lanjobs: a program still had a pipe of the task as its input after stop_grace, so its output may be cut short. lanjobs stopped: %s. %s]\n",
		f.CutNames(), task.StopPipe.Remedy())
}

// program is a process that a command has left, with its descendants.
type program struct {
	tree []Info
	pipeUse
}

func (p program) root() Info { return p.tree[0] }

func outputsOf(programs []program) (written []pipeID) {
	for _, p := range programs {
		written = append(written, p.outputs...)
	}
	return written
}

// pipeID is the same for both ends of a pipe.
type pipeID uint64

// pipeUse is what a program does with pipes. It leaves out those between its own processes.
type pipeUse struct {
	inputs    []pipeID // the pipes without a name that it reads
	fifos     []pipeID // the named ones
	outputs   []pipeID // all that it could write to
	isHidden  bool     // the system does not show its files
	isServer  bool     // a shell has started it with &, and it rests with nothing left to read
	isBusy    bool     // it has closed its input, but has not come to rest since; zstd does so before it closes its output
	isDrained bool     // it rests with nothing left to read, and does not sleep
}

// role says what becomes of a program.
type role uint8

const (
	bystander role = iota // it is killed when the readers have finished, because they may need it
	reading               // it may finish
	undecided             // the next look will tell
	blocking              // it is killed at once
	fed                   // a bystander that reads what another one writes, as in: tail -f log | grep x &
)

// rolesOf decides about programs, which are sorted by age. known has the pids of those that were reading before.
func rolesOf(programs []program, session int, known map[int]bool) []role {
	roles := make([]role, len(programs))
	written := outputsOf(programs)
	var leftOpen, awaited []pipeID // by bystanders, and by readers
	var inDoubt []pipeID           // by programs that may turn out to be bystanders
	for i, p := range programs {
		root := p.root()
		hasInput := len(p.inputs) > 0 || p.isHidden
		isDone := p.isServer && !overlap(p.inputs, written)
		isReader := len(p.fifos) > 0 || hasInput && !isDone
		switch {
		case root.SID != session || root.Name == sleepProgram:
		case known[root.PID]:
			roles[i] = reading
		case overlap(p.inputs, leftOpen): // a shell starts a pipeline from the left. A younger writer has only inherited the command's pipe
			roles[i] = fed
		case overlap(p.inputs, inDoubt):
			roles[i] = undecided
		case isReader:
			roles[i] = reading
		case root.Starting, p.isBusy:
			roles[i] = undecided
		}
		switch roles[i] {
		case reading:
			awaited = slices.Concat(awaited, p.inputs, p.fifos)
		case bystander, fed:
			leftOpen = append(leftOpen, p.outputs...)
		case undecided:
			if !p.isBusy { // a busy one has been a reader, and so is the rest of its pipeline
				inDoubt = append(inDoubt, p.outputs...)
			}
		}
	}
	if !overlap(awaited, leftOpen) {
		return roles
	}
	for i, p := range programs {
		if roles[i] == fed || roles[i] == bystander && overlap(p.outputs, awaited) {
			roles[i] = blocking
		}
	}
	return roles
}

func overlap(a, b []pipeID) bool {
	return slices.ContainsFunc(a, func(id pipeID) bool { return slices.Contains(b, id) })
}

// pipeEnd is a file descriptor of a process.
type pipeEnd struct {
	pid, fd int
	id      pipeID
	isNamed bool
	writes  bool
}

// maxDescriptors limits the search for pipes. Shells and filters use low numbers, and bash counts down from 63.
const maxDescriptors = 64

// pipeUseOf looks at the files of a tree of processes.
func pipeUseOf(tree []Info) (use pipeUse) {
	root := tree[0]
	var ofRoot, read []pipeEnd
	for _, p := range tree {
		ends, isHidden := pipesOf(p.PID)
		if p == root {
			ofRoot = ends
			use.isHidden = isHidden
		}
		for _, end := range ends {
			switch {
			case end.writes:
				use.outputs = append(use.outputs, end.id)
			case end.isNamed:
				use.fifos = append(use.fifos, end.id)
				read = append(read, end)
			}
		}
	}
	for _, end := range ofRoot {
		// zsh copies to several files in a subshell, which has the pipe elsewhere. Other programs have only inherited such a descriptor.
		isCopied := root.Forked && len(tree) == 1 && !slices.Contains(use.outputs, end.id)
		isInput := end.fd == 0 || isCopied
		if isInput && !end.writes && !end.isNamed {
			use.inputs = append(use.inputs, end.id)
			read = append(read, end)
		}
	}
	// zsh starts >(…) like a program with &. So a subshell, and ssh, which rests while the other machine works, are never taken for servers.
	mayBeServer := isInBackground(root.PID) && !root.Forked && root.Name != "ssh"
	isAtRest := !slices.ContainsFunc(tree, func(p Info) bool { return isWorking(p.PID) })
	willGoOn := slices.ContainsFunc(tree, func(p Info) bool { return p.Name == sleepProgram })
	use.isServer = mayBeServer && isAtRest && len(use.fifos) == 0 && !slices.ContainsFunc(read, holdsData)
	use.isDrained = isAtRest && !willGoOn && !slices.ContainsFunc(read, holdsData)
	use.isBusy = !isAtRest && hasClosedInput(root.PID)
	return use
}

// treesOf groups processes by their oldest ancestor among them, which comes first in its tree. The oldest tree comes first.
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
	slices.SortFunc(trees, func(a, b []Info) int {
		return cmp.Or(cmp.Compare(a[0].Start, b[0].Start), cmp.Compare(a[0].PID, b[0].PID))
	})
	return trees
}
