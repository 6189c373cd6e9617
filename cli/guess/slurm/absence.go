package slurm

import (
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"
)

// withoutIndex returns the branch that runs if the index is missing. node tests the index.
func withoutIndex(node syntax.Node) []*syntax.Stmt {
	switch n := node.(type) {
	case *syntax.IfClause:
		if asksForEmpty(n.Cond[len(n.Cond)-1]) {
			return n.Then
		}
		if n.Else != nil {
			return n.Else.Then
		}
	case *syntax.BinaryCmd:
		isCondition := slices.Contains(testedBy(n.X.Cmd), IndexVar)
		if isCondition && asksForEmpty(n.X) == (n.Op == syntax.AndStmt) {
			return []*syntax.Stmt{n.Y}
		}
	case *syntax.CaseClause:
		if at := slices.IndexFunc(n.Items, matchesEmpty); at >= 0 {
			return n.Items[at].Stmts
		}
	}
	return nil
}

// asksForEmpty reports whether a test succeeds if its variable is empty.
func asksForEmpty(test *syntax.Stmt) bool {
	words := strings.Fields(source(test))
	isForEmpty := slices.Contains(words, "-z") || slices.Contains(words, "=") || slices.Contains(words, "==")
	isNegated := slices.Contains(words, "!")
	return isForEmpty != isNegated
}

// idleCommands do none of a script's work.
var idleCommands = []string{"echo", "printf", "exit", "return", ":", "true", "false", "[", "test"}

// doesWork reports whether a branch may do the work of the whole array: it has a loop, or runs a program without choosing one index.
func doesWork(branch []*syntax.Stmt) bool {
	var hasLoop, runsProgram, choosesIndex bool
	for _, statement := range branch {
		syntax.Walk(statement, func(node syntax.Node) bool {
			switch n := node.(type) {
			case *syntax.ForClause, *syntax.WhileClause:
				hasLoop = true
			case *syntax.CallExpr:
				runsProgram = runsProgram || len(n.Args) > 0 && !slices.Contains(idleCommands, n.Args[0].Lit())
			case *syntax.Assign:
				choosesIndex = choosesIndex || isConstantIndex(n)
			}
			return true
		})
	}
	return hasLoop || runsProgram && !choosesIndex
}

// isConstantIndex reports whether an assignment sets the index to a number.
func isConstantIndex(a *syntax.Assign) bool {
	return a.Name != nil && a.Name.Value == IndexVar && a.Value != nil && count().MatchString(source(a.Value))
}
