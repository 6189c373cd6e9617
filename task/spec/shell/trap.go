package shell

import (
	"path"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"
)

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
	words = slices.DeleteFunc(words, func(word string) bool { return word == "--" })
	isStop := func(signal string) bool { return listed("TERM SIGTERM 15 EXIT 0", strings.ToUpper(signal)) }
	if len(words) < 3 || words[0] != "trap" || !slices.ContainsFunc(words[2:], isStop) {
		return nil
	}
	return parseToCheck(words[1])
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
