package shell

import (
	"slices"

	"mvdan.cc/sh/v3/syntax"
)

// This file finds what the failure of a pipeline leads to, and so how its check reports it.

// report says what a check prints if its member fails.
type report string

const (
	silent report = ""      // the script tests the failure, or goes on without a loss, as in echo "$(a | b)"
	named  report = "names" // the failure ends the script
	// namedWithoutErrexit is for a substitution in which -e is off.
	namedWithoutErrexit report = "insists"
	// cutsSubshell skips commands although the script goes on: the failure ends a subshell whose exit code nobody reads, as in
	// ( a | b; c ) & wait. The task then fails.
	cutsSubshell report = "cuts"
)

// reportsOf returns the report of each member of a pipeline.
func reportsOf(file *syntax.File, known functions) map[*syntax.Stmt]report {
	c := cuts{functions: known, testsJobs: testsWait(file), seen: map[visit]bool{}, reports: map[*syntax.Stmt]report{}, isHarmless: map[*syntax.Stmt]bool{}}
	c.addList(file.Stmts, effect{})
	for member := range c.isHarmless {
		if c.reports[member] == cutsSubshell {
			c.reports[member] = silent
		}
	}
	return c.reports
}

// effect says what the failure of a statement leads to.
type effect struct {
	isUnnoticed bool // it ends a subshell, and the script goes on
	hasRest     bool // that subshell has further commands
}

type visit struct {
	statement *syntax.Stmt
	effect
}

// cuts walks the statements that are not tested, and follows the calls of functions.
type cuts struct {
	functions  functions
	testsJobs  bool // the script may handle the failure of a subshell in the background
	seen       map[visit]bool
	reports    map[*syntax.Stmt]report
	isHarmless map[*syntax.Stmt]bool // some call of its function lets it fail without a loss
}

func (c *cuts) addList(list []*syntax.Stmt, at effect) {
	for _, s := range slices.Backward(list) {
		c.add(s, at)
		at.hasRest = at.hasRest || !listed("true : return exit", programOf(s))
	}
}

func (c *cuts) add(s *syntax.Stmt, at effect) {
	if s == nil || s.Negated || c.seen[visit{s, at}] {
		return
	}
	c.seen[visit{s, at}] = true
	if s.Background {
		at = effect{isUnnoticed: !c.testsJobs}
	}
	for _, redirect := range s.Redirs {
		c.addSubstitutions(redirect, effect{isUnnoticed: true})
	}
	c.addCommand(s.Cmd, at)
}

func (c *cuts) addCommand(command syntax.Command, at effect) {
	switch n := command.(type) {
	case *syntax.BinaryCmd:
		if isPipe(n) {
			c.addPipeline(slices.Concat(pipelineOf(n.X), pipelineOf(n.Y)), at)
		} else {
			c.add(n.Y, at)
		}
	case *syntax.CallExpr:
		if len(n.Args) > 0 { // only an assignment has the exit code of its substitution
			c.add(c.functions[n.Args[0].Lit()], at)
			at = effect{isUnnoticed: true}
		}
		c.addSubstitutions(n, at)
	case *syntax.DeclClause:
		c.addSubstitutions(n, effect{isUnnoticed: true})
	case *syntax.IfClause:
		for branch := n; branch != nil; branch = branch.Else {
			c.addList(branch.Then, at)
		}
	case *syntax.CaseClause:
		c.addSubstitutions(n.Word, effect{isUnnoticed: true})
		for _, item := range n.Items {
			c.addList(item.Stmts, at)
		}
	case *syntax.ForClause:
		c.addSubstitutions(n.Loop, effect{isUnnoticed: true})
		at.hasRest = true
		c.addList(n.Do, at)
	case *syntax.WhileClause:
		at.hasRest = true
		c.addList(n.Do, at)
	case *syntax.TimeClause:
		c.add(n.Stmt, at)
	case *syntax.Block, *syntax.Subshell:
		c.addList(bodyOf(n), at)
	}
}

func (c *cuts) addPipeline(pipeline []*syntax.Stmt, at effect) {
	for _, s := range pipeline {
		c.add(s, at)
		switch {
		case at.isUnnoticed && at.hasRest:
			c.reports[s] = cutsSubshell
		case at.isUnnoticed:
			c.isHarmless[s] = true
		case c.reports[s] == silent:
			c.reports[s] = named
		}
	}
}

// addSubstitutions adds the outermost substitutions of a node. at is the effect of a failure in the last $(…), whose exit code replaces
// those of the others.
func (c *cuts) addSubstitutions(root syntax.Node, at effect) {
	var commands []*syntax.CmdSubst
	syntax.Walk(root, func(node syntax.Node) bool {
		switch n := node.(type) {
		case *syntax.CmdSubst:
			commands = append(commands, n)
		case *syntax.ProcSubst:
			c.addList(n.Stmts, effect{isUnnoticed: true})
		default:
			return true
		}
		return false
	})
	for _, command := range slices.Backward(commands) {
		c.addList(command.Stmts, at)
		at = effect{isUnnoticed: true}
	}
}

// testsWait reports whether a script tests or ignores the exit code of a wait for some process, as in wait $pid || true.
func testsWait(file *syntax.File) bool {
	waitsForOne := func(s *syntax.Stmt) bool { return programOf(s) == "wait" && len(commandOf(s.Cmd).Words) > 1 }
	for node := range syntax.Preorder(file) {
		var tested []*syntax.Stmt
		switch n := node.(type) {
		case *syntax.IfClause:
			tested = n.Cond
		case *syntax.WhileClause:
			tested = n.Cond
		case *syntax.BinaryCmd:
			tested = []*syntax.Stmt{n.X}
		}
		body := bodyOf(node)
		for i := 1; i < len(body); i++ {
			if waitsForOne(body[i-1]) && readsExitCode(body[i]) {
				return true
			}
		}
		if slices.ContainsFunc(tested, waitsForOne) {
			return true
		}
	}
	return false
}
