package shell

import (
	"path"
	"slices"

	"mvdan.cc/sh/v3/syntax"
)

// This file has small questions about the statements of a syntax tree.

// has reports whether a tree has a node of some kind.
func has(root syntax.Node, isMeant func(syntax.Node) bool) bool {
	for node := range syntax.Preorder(root) {
		if isMeant(node) {
			return true
		}
	}
	return false
}

func is[T syntax.Node](node syntax.Node) bool {
	_, fits := node.(T)
	return fits
}

func isDocument(node syntax.Node) bool {
	r, isRedirection := node.(*syntax.Redirect)
	return isRedirection && (r.Op == syntax.Hdoc || r.Op == syntax.DashHdoc)
}

// reads returns a function that reports whether a node reads a variable.
func reads(name string) func(syntax.Node) bool {
	return func(node syntax.Node) bool {
		p, isVariable := node.(*syntax.ParamExp)
		return isVariable && p.Param != nil && p.Param.Value == name
	}
}

// pipelineOf returns the members of a pipeline, or else the statement itself.
func pipelineOf(s *syntax.Stmt) []*syntax.Stmt {
	if n, isBinary := s.Cmd.(*syntax.BinaryCmd); isBinary && isPipe(n) {
		return append(pipelineOf(n.X), pipelineOf(n.Y)...)
	}
	return []*syntax.Stmt{s}
}

// wordsOf returns the words of a simple command, as an Outline has them, or nil.
func wordsOf(s *syntax.Stmt) []string {
	if call, isCall := s.Cmd.(*syntax.CallExpr); isCall {
		return templates(call.Args)
	}
	return nil
}

// programOf returns the program of a simple command without its folder, or "".
func programOf(s *syntax.Stmt) string {
	call, isCall := s.Cmd.(*syntax.CallExpr)
	if !isCall || len(call.Args) == 0 {
		return ""
	}
	return path.Base(template(call.Args[0].Parts, escapeOutside))
}

// functions has the bodies of a script's functions, by name.
type functions map[string]*syntax.Stmt

// reach returns the statements in and below some nodes, and those of the functions that they call.
func (all functions) reach(roots ...syntax.Node) map[*syntax.Stmt]bool {
	reached := map[*syntax.Stmt]bool{}
	for i := 0; i < len(roots); i++ {
		syntax.Walk(roots[i], func(node syntax.Node) bool {
			s, isStatement := node.(*syntax.Stmt)
			if !isStatement {
				return true
			}
			isNew := !reached[s]
			reached[s] = true
			if body := all[programOf(s)]; isNew && body != nil {
				roots = append(roots, body)
			}
			return isNew
		})
	}
	return reached
}

// isFile reports whether a redirection opens a file, which can be missing or full.
func isFile(r *syntax.Redirect) bool {
	opens := listed("< > >> >| <> &> &>>", r.Op.String())
	_, isProcess := r.Word.Parts[0].(*syntax.ProcSubst)
	return opens && !isProcess && !listed("/dev/null /dev/stdout /dev/stderr", r.Word.Lit())
}

// setsOutput reports whether a redirection is one of standard output.
func setsOutput(r *syntax.Redirect) bool {
	return listed("> >> >| >& &> &>>", r.Op.String()) && (r.N == nil || r.N.Value == "1")
}

// savesOutput reports whether a statement sends its standard output into a file or a process.
func savesOutput(s *syntax.Stmt) bool {
	return slices.ContainsFunc(s.Redirs, func(r *syntax.Redirect) bool {
		return setsOutput(r) && !listed("/dev/null /dev/stdout /dev/stderr 1 2", r.Word.Lit())
	})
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
		found = found || reads("?")(node)
		return !is[*syntax.CmdSubst](node)
	})
	return found
}
