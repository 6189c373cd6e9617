//go:build unix

package process

import (
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"lanjobs/task"
)

// WritingOf returns what some processes are writing in a folder.
func WritingOf(procs []Info, dir string) (w Writing) {
	folder, err := folderAt(dir)
	if err != nil {
		return Writing{Unknown: err.Error()}
	}
	for _, p := range procs {
		isHidden := w.add(p.PID, folder)
		if isHidden && StillRuns(p) && !slices.Contains(otherHelpers, p.Name) {
			w.Unknown = "the system does not show which files the program " + p.Name + " has open"
		}
	}
	return w
}

// stillWait limits the wait for processes that have got SIGSTOP. A thread stops only after its current write, and when it next gets a CPU.
const stillWait = 3 * time.Second

// WritingOfStopped returns what processes that have got SIGSTOP are writing in a folder. It first waits until they stand still, and also
// sets Piped.
func WritingOfStopped(procs []Info, dir string, clock task.Clock) Writing {
	giveUp := clock.Awake() + stillWait
	for _, p := range procs {
		mayAwaitExec := slices.ContainsFunc(procs, func(child Info) bool { return child.PPID == p.PID && child.Forked })
		for !standsStill(p.PID, mayAwaitExec) {
			if clock.Awake() > giveUp {
				return Writing{Unknown: "the program " + p.Name + " cannot be frozen"}
			}
			<-clock.After(time.Millisecond)
		}
	}
	w := WritingOf(procs, dir)
	w.Piped = isPiped(procs)
	return w
}

// isPiped returns Writing.Piped.
func isPiped(procs []Info) bool {
	var printed, read []pipeID
	for _, p := range procs {
		for _, end := range pipesOf(p.PID) { // WritingOf reports a hidden process
			switch {
			case end.fd == unix.Stdout, end.fd == unix.Stderr:
				printed = append(printed, end.id)
			case end.fd == unix.Stdin && !ignoresTerm(p.PID):
				read = append(read, end.id)
			}
		}
	}
	return slices.ContainsFunc(printed, func(id pipeID) bool { return slices.Contains(read, id) })
}
