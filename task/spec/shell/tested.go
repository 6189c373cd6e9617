package shell

import (
	"slices"

	"mvdan.cc/sh/v3/syntax"
)

// testedPipelines returns the commands of each pipeline whose exit code chooses how the script goes on. The failure of any other pipeline
// ends the script, or is ignored.
func testedPipelines(file *syntax.File) [][]*syntax.Stmt {
	t := tests{functions: functionsOf(file), seen: map[*syntax.Stmt]bool{}}
	for node := range syntax.Preorder(file) {
		switch n := node.(type) {
		case *syntax.IfClause:
			t.add(lastOf(n.Cond)...)
		case *syntax.WhileClause:
			t.add(lastOf(n.Cond)...)
		case *syntax.BinaryCmd:
			if n.Op == syntax.AndStmt || n.Op == syntax.OrStmt && !neverFails(n.Y) {
				t.add(n.X)
			}
		case *syntax.Stmt:
			if n.Negated {
				t.add(n)
			}
		}
		body := bodyOf(node)
		for i := 1; i < len(body); i++ {
			if readsExitCode(body[i]) {
				t.add(body[i-1])
			}
		}
	}
	return t.pipelines
}

// tests collects the pipelines whose exit codes become those of tested statements.
type tests struct {
	functions map[string]*syntax.Stmt
	seen      map[*syntax.Stmt]bool
	pipelines [][]*syntax.Stmt
}

func (t *tests) add(tested ...*syntax.Stmt) {
	for _, s := range tested {
		if s != nil && !t.seen[s] {
			t.seen[s] = true
			t.addCommand(s.Cmd)
		}
	}
}

func (t *tests) addCommand(command syntax.Command) {
	switch n := command.(type) {
	case *syntax.BinaryCmd:
		if isPipe(n) {
			t.pipelines = append(t.pipelines, slices.Concat(pipelineOf(n.X), pipelineOf(n.Y)))
		}
		t.add(n.Y)
	case *syntax.CallExpr:
		t.addCall(n)
	case *syntax.IfClause:
		for branch := n; branch != nil; branch = branch.Else {
			t.add(lastOf(branch.Then)...)
		}
	case *syntax.CaseClause:
		for _, item := range n.Items {
			t.add(lastOf(item.Stmts)...)
		}
	case *syntax.Block, *syntax.Subshell:
		t.add(lastOf(bodyOf(n))...)
	}
}

// addCall follows the call of a function, and an assignment such as v=$(…), which has the exit code of its substitution.
func (t *tests) addCall(call *syntax.CallExpr) {
	if len(call.Args) > 0 {
		t.add(t.functions[call.Args[0].Lit()])
		return
	}
	syntax.Walk(call, func(node syntax.Node) bool {
		substitution, isSubstitution := node.(*syntax.CmdSubst)
		if isSubstitution {
			t.add(lastOf(substitution.Stmts)...)
		}
		return !isSubstitution
	})
}

// pipelineOf returns the commands of a pipeline, or else the statement itself.
func pipelineOf(s *syntax.Stmt) []*syntax.Stmt {
	if n, isBinary := s.Cmd.(*syntax.BinaryCmd); isBinary && isPipe(n) {
		return append(pipelineOf(n.X), pipelineOf(n.Y)...)
	}
	return []*syntax.Stmt{s}
}

// bodyOf returns the statements that a node runs one after the other.
func bodyOf(node syntax.Node) []*syntax.Stmt {
	switch n := node.(type) {
	case *syntax.File:
		return n.Stmts
	case *syntax.Block:
		return n.Stmts
	case *syntax.Subshell:
		return n.Stmts
	case *syntax.CmdSubst:
		return n.Stmts
	case *syntax.IfClause:
		return n.Then
	case *syntax.WhileClause:
		return n.Do
	case *syntax.ForClause:
		return n.Do
	case *syntax.CaseItem:
		return n.Stmts
	}
	return nil
}

// readsExitCode reports whether a statement begins by using the exit code of the one before it.
func readsExitCode(s *syntax.Stmt) bool {
	switch n := s.Cmd.(type) {
	case *syntax.IfClause:
		return len(n.Cond) > 0 && readsExitCode(n.Cond[0])
	case *syntax.BinaryCmd:
		return readsExitCode(n.X)
	case *syntax.CaseClause:
		return hasExitCode(n.Word)
	case *syntax.CallExpr, *syntax.DeclClause, *syntax.TestClause:
		return slices.Equal(commandOf(n).Words, []string{"return"}) || hasExitCode(n)
	}
	return false
}

// hasExitCode reports whether a node has $? outside its substitutions.
func hasExitCode(root syntax.Node) (found bool) {
	syntax.Walk(root, func(node syntax.Node) bool {
		if p, isVariable := node.(*syntax.ParamExp); isVariable && p.Param != nil && p.Param.Value == "?" {
			found = true
		}
		_, isSubstitution := node.(*syntax.CmdSubst)
		return !isSubstitution
	})
	return found
}
