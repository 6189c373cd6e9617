//go:build unix

package process

// MayNoticeTerm reports whether SIGTERM to the group of a command can affect its work. It cannot if all processes of the group ignore the
// signal, or have ended. isWrapped says that the first process only runs the command. If list fails, the answer is true.
//
// Each process counts, because a program may install a handler although its shell ignores the signal, as sox does.
func MayNoticeTerm(group int, isWrapped bool, list func() ([]Info, error)) bool {
	if !isWrapped && !ignoresTerm(group) { // the usual case needs no list
		return true
	}
	procs, err := list()
	if err != nil {
		return true
	}
	for _, p := range procs {
		isWrapper := isWrapped && p.PID == group
		if p.pgrp == group && !isWrapper && !ignoresTerm(p.PID) {
			return true
		}
	}
	return false
}
