package crontab

import (
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"
)

// This file finds the commands that a line starts with &. They decide whether the shell of a schedule must wait.

// parseScript returns the statements of a script, or nil if it cannot be parsed.
func parseScript(script string) []*syntax.Stmt {
	file, err := syntax.NewParser().Parse(strings.NewReader(script), "")
	if err != nil {
		return nil
	}
	return file.Stmts
}

// everyStatement returns statements with all those inside them.
func everyStatement(list []*syntax.Stmt) (all []*syntax.Stmt) {
	for _, outer := range list {
		syntax.Walk(outer, func(node syntax.Node) bool {
			if s, is := node.(*syntax.Stmt); is {
				all = append(all, s)
			}
			return true
		})
	}
	return all
}

// hasBackground reports whether the author of a script has started a command with &.
func hasBackground(script string) bool { return anyInBackground(parseScript(script)) }

func anyInBackground(list []*syntax.Stmt) bool {
	return slices.ContainsFunc(everyStatement(list), func(s *syntax.Stmt) bool { return s.Background })
}

// goesOnAfterBackground reports whether a script has a command that can fail while an earlier one still runs in the background.
func goesOnAfterBackground(script string) bool {
	started, goesOn := false, false
	visit := func(node syntax.Node) bool {
		s, isStatement := node.(*syntax.Stmt)
		switch {
		case !isStatement:
		case s.Background:
			started = true
			return false
		case started && !isWait(s):
			goesOn = true
		}
		return true
	}
	for _, outer := range parseScript(script) {
		syntax.Walk(outer, visit)
		for _, loop := range loopsIn(outer) { // its next round comes after the & too
			syntax.Walk(loop, visit)
		}
	}
	return goesOn
}

// loopsIn returns the loops in a statement that start a command in the background.
func loopsIn(outer *syntax.Stmt) (loops []syntax.Command) {
	for _, s := range everyStatement([]*syntax.Stmt{outer}) {
		switch s.Cmd.(type) {
		case *syntax.ForClause, *syntax.WhileClause:
			if !s.Background && anyInBackground([]*syntax.Stmt{s}) {
				loops = append(loops, s.Cmd)
			}
		}
	}
	return loops
}

// isWait reports whether a statement waits for all commands in the background.
func isWait(s *syntax.Stmt) bool {
	call, isCall := s.Cmd.(*syntax.CallExpr)
	return isCall && len(call.Args) == 1 && call.Args[0].Lit() == "wait"
}
