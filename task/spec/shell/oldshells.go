package shell

import (
	"slices"

	"mvdan.cc/sh/v3/syntax"
)

// This file has the checks for failures that the bash 3.2 of macOS, or BusyBox, turns into a success. Other shells never act on them.

// checkForOldShells checks a statement that is no pipeline.
func (c *checker) checkForOldShells(s *syntax.Stmt) {
	start, end := extentOf(s)
	isTested := c.roleOf(s).isCondition
	switch command := s.Cmd.(type) {
	case *syntax.CallExpr: // after a fatal error, bash 3.2 exits with 0 if it has an EXIT trap
		if !c.inPipe[s] && (sourcesFile(s) || setsTrap(wordsOf(s), exitSignals)) {
			c.enclose(start, end, "{ ", "; "+quietly("_lanjobs_guard_trap && :")+"; }")
			c.hasGuardedTrap = true
		}
	case *syntax.TestClause:
		if !isTested {
			c.stopOldBash(s, s)
		}
	case *syntax.ArithmCmd:
		if !isTested && !changesVariable(command) { // ((n++)) is false for 0, and right in a script for a Mac
			c.stopOldBash(s, s)
		}
	case *syntax.Block, *syntax.IfClause, *syntax.WhileClause, *syntax.ForClause, *syntax.CaseClause:
		if !isTested && slices.ContainsFunc(s.Redirs, isFile) { // both go on if they cannot open the file
			c.enclose(start, end, "{ ", "; "+aloud("_lanjobs_stop_unless_ran; _lanjobs_keep && :")+"; }")
			c.enclose(start, command.End().Offset(), "{ ", "; "+quietly("_lanjobs_ran && :")+"; }")
		}
	}
}

// stopOldBash lets -e apply to the text from one statement to another. bash 3.2 applies it only to some kinds of commands.
func (c *checker) stopOldBash(first, last *syntax.Stmt) {
	start, _ := extentOf(first)
	_, end := extentOf(last)
	c.enclose(start, end, "{ ", "; "+aloud("_lanjobs_stop; _lanjobs_keep && :")+"; }")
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
	c.before[substitution.Left.Offset()+uint(opening)] += quietly("_lanjobs_inherit && :") + "; "
}

func substitutesProcess(root syntax.Node) bool {
	for node := range syntax.Preorder(root) {
		if _, isProcess := node.(*syntax.ProcSubst); isProcess {
			return true
		}
	}
	return false
}

func changesVariable(root syntax.Node) bool {
	for node := range syntax.Preorder(root) {
		switch n := node.(type) {
		case *syntax.UnaryArithm:
			if n.Op == syntax.Inc || n.Op == syntax.Dec {
				return true
			}
		case *syntax.BinaryArithm:
			if listed("= += -= *= /= %= &= |= ^= <<= >>=", n.Op.String()) {
				return true
			}
		}
	}
	return false
}
