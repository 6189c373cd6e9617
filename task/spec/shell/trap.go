package shell

import (
	"path"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"

	"lanjobs/task"
)

// The names that the command trap has for SIGTERM and for the end of a script.
const (
	termSignals = "TERM SIGTERM 15"
	exitSignals = "EXIT 0"
)

// setsTrap reports whether a command is a trap with an action for one of the signals. That action may be empty.
func setsTrap(words []string, signals string) bool {
	isMeant := func(signal string) bool { return listed(signals, strings.ToUpper(signal)) }
	return len(words) > 2 && words[0] == "trap" && !listed("- -p", actionOf(words)) && slices.ContainsFunc(words[2:], isMeant)
}

func actionOf(trap []string) string {
	if trap[1] == "--" {
		return trap[2]
	}
	return trap[1]
}

func sourcesFile(s *syntax.Stmt) bool {
	words := wordsOf(s)
	return len(words) > 0 && listed(". source", words[0])
}

// traps says which traps a script sets.
type traps struct {
	handlesExit, handlesError bool
	handlesTerm, ignoresTerm  bool
	writesToProcess           bool // as after exec > >(tee log)
	areUnknown                bool // it runs code from elsewhere, which may set any
}

func trapsOf(file *syntax.File) (t traps) {
	for node := range syntax.Preorder(file) {
		s, isStatement := node.(*syntax.Stmt)
		if !isStatement {
			continue
		}
		words := wordsOf(s)
		t.handlesExit = t.handlesExit || setsTrap(words, exitSignals)
		t.handlesError = t.handlesError || setsTrap(words, "ERR")
		t.areUnknown = t.areUnknown || sourcesFile(s) || programOf(s) == "eval"
		t.writesToProcess = t.writesToProcess || programOf(s) == "exec" && has(s, is[*syntax.ProcSubst])
		if setsTrap(words, termSignals) {
			t.handlesTerm = t.handlesTerm || actionOf(words) != ""
			t.ignoresTerm = t.ignoresTerm || actionOf(words) == ""
		}
	}
	return t
}

func (t traps) needStopHandler() bool { return (t.handlesExit || t.areUnknown) && !t.handlesTerm }

// awaitMembers reports whether the subshells of a pipeline's checks must outlive SIGTERM. A trap would otherwise run while the programs of
// that pipeline still save, and one that a member has set would run with $? = 0.
func (t traps) awaitMembers() bool { return (t.handlesTerm || t.needStopHandler()) && !t.ignoresTerm }

// stopHandler returns the code that lets SIGTERM run the EXIT trap with $? = 143, but only after the script's programs have ended: with train & wait, that trap
// must not delete the folder into which train still saves. The shell cannot tell when they have, so it stops itself, and
// process.Stop.ResumeShell continues it.
func (t traps) stopHandler() string {
	const rest = `{ [ ! -e "${LANJOBS_STOP-}" ] || kill -STOP $$; } 2>/dev/null; `
	if t.writesToProcess { // the stop ends that process too, and the next write would end the shell or its trap
		return `trap : PIPE; trap '` + rest + `exec >/dev/null 2>&1; exit 143' TERM`
	}
	return `trap '` + rest + `exit 143' TERM`
}

// HasStopHandler reports whether Checked gives a stage's script the handler with which its shell stops itself at SIGTERM.
func HasStopHandler(st *task.StageSpec) bool {
	if !ChecksPipes(st) {
		return false
	}
	file := parseToCheck(Normalized(st.Run))
	return file != nil && trapsOf(file).needStopHandler()
}

// SavingTrap returns the line, counted from 1, of a trap that saves a checkpoint after the stop signal without --at-stop. It returns 0 if
// the script has none.
func SavingTrap(script string) int {
	if !strings.Contains(script, "trap") {
		return 0
	}
	file := parseToCheck(script)
	if file == nil {
		return 0
	}
	unread := functionsOf(file)
	for node := range syntax.Preorder(file) {
		call, isCall := node.(*syntax.CallExpr)
		if !isCall {
			continue
		}
		if action := actionAtStop(templates(call.Args)); action != nil && savesCheckpoint(action, unread) {
			return int(call.Pos().Line())
		}
	}
	return 0
}

// actionAtStop returns what a command sets as the trap for SIGTERM or for the exit, or nil.
func actionAtStop(words []string) *syntax.File {
	if !setsTrap(words, termSignals+" "+exitSignals) {
		return nil
	}
	return parseToCheck(actionOf(words))
}

// savesCheckpoint also follows the calls of functions, and removes those from unread.
func savesCheckpoint(root syntax.Node, unread map[string]*syntax.Stmt) bool {
	for node := range syntax.Preorder(root) {
		call, isCall := node.(*syntax.CallExpr)
		if !isCall || len(call.Args) == 0 {
			continue
		}
		words := templates(call.Args)
		body := unread[words[0]]
		delete(unread, words[0])
		if isPlainSave(words) || body != nil && savesCheckpoint(body, unread) {
			return true
		}
	}
	return false
}

// isPlainSave reports whether a command is lanjobs task checkpoint without further words, also behind a program such as timeout.
func isPlainSave(words []string) bool {
	last := words[max(len(words)-3, 0):]
	return path.Base(last[0]) == "lanjobs" && slices.Equal(last[1:], []string{"task", "checkpoint"})
}
