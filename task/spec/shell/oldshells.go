package shell

import (
	"slices"

	"mvdan.cc/sh/v3/syntax"
)

// This file has the checks for failures that the bash 3.2 of macOS, or BusyBox, turns into a success. Other shells never act on them.

// checkForOldShells checks a statement that is no pipeline.
func (c *checker) checkForOldShells(s *syntax.Stmt) {
	start, end := extentOf(s)
	isTested := c.roleOf(s).isCondition || c.beforeAndOr[s] // -e does not apply, and a check would only slow a loop
	switch command := s.Cmd.(type) {
	case *syntax.CallExpr: // after a fatal error, bash 3.2 exits with 0 if it has an EXIT trap
		if !c.inPipe[s] && (sourcesFile(s) || setsTrap(wordsOf(s), exitSignals)) {
			c.enclose(start, end, "{ ", "; "+aside("_lanjobs_guard_trap")+"; }")
			c.hasGuardedTrap = true
		}
	case *syntax.TestClause:
		if !isTested {
			c.stopOldBash(s, s)
		}
	case *syntax.ArithmCmd:
		if !isTested && !has(command, changesVariable) { // ((n++)) is false for 0, and right in a script for a Mac
			c.stopOldBash(s, s)
		}
	case *syntax.Block, *syntax.IfClause, *syntax.WhileClause, *syntax.ForClause, *syntax.CaseClause:
		if !isTested && slices.ContainsFunc(s.Redirs, isFile) { // both go on if they cannot open the file
			c.enclose(start, end, "{ ", "; "+failIf("_lanjobs_has_not_run")+"; }")
			c.enclose(start, command.End().Offset(), "{ ", "; "+aside("_lanjobs_ran")+"; }")
		}
	}
}

// stopOldBash lets -e apply to the text from one statement to another. bash 3.2 applies it only to some kinds of commands.
func (c *checker) stopOldBash(first, last *syntax.Stmt) {
	if c.choices.readsLastWord {
		return
	}
	start, _ := extentOf(first)
	_, end := extentOf(last)
	c.enclose(start, end, "{ ", "; "+failIf("_lanjobs_is_missed")+"; }")
}

// failIf returns a command that keeps the exit code. If a function of checks.sh says so, it fails as a simple command, which every shell
// notices. The script's ERR trap then has its standard error.
func failIf(function string) string {
	return "if " + quietly(function) + "; then _lanjobs_keep; else " + aside("_lanjobs_keep") + "; fi"
}

// inheritErrexit keeps -e inside a substitution of a script that leaves the POSIX mode.
func (c *checker) inheritErrexit(substitution *syntax.CmdSubst) {
	onlyReads := len(substitution.Stmts) == 0 || substitution.Stmts[0].Cmd == nil // as in $(<file)
	if !c.leavesPosix || onlyReads {
		return
	}
	opening := len("$(")
	if substitution.Backquotes {
		opening = len("`")
	}
	c.before[substitution.Left.Offset()+uint(opening)] += aside("_lanjobs_inherit") + "; "
}

func changesVariable(node syntax.Node) bool {
	switch n := node.(type) {
	case *syntax.UnaryArithm:
		return n.Op == syntax.Inc || n.Op == syntax.Dec
	case *syntax.BinaryArithm:
		return listed("= += -= *= /= %= &= |= ^= <<= >>=", n.Op.String())
	}
	return false
}
