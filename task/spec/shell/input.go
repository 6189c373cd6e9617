package shell

import (
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"
)

// Input says where the standard input of a call comes from.
type Input int

// The values of Input. For a function that is called in several ways, the highest counts.
const (
	OwnInput    Input = iota // a pipe or a redirection
	ScriptInput              // that of the whole script
	LoopInput                // the lines that an enclosing "while read" has not read yet
)

// inputs follows the standard input through a script.
type inputs struct {
	of        map[*syntax.Stmt]Input
	functions map[string]*syntax.Stmt
}

func inputsOf(file *syntax.File) map[*syntax.Stmt]Input {
	all := inputs{of: map[*syntax.Stmt]Input{}, functions: functionsOf(file)}
	all.pass(ScriptInput, file.Stmts...)
	return all.of
}

func functionsOf(file *syntax.File) functions {
	bodies := functions{}
	syntax.Walk(file, func(node syntax.Node) bool {
		if f, isFunction := node.(*syntax.FuncDecl); isFunction && f.Name != nil {
			bodies[f.Name.Value] = f.Body
		}
		return true
	})
	return bodies
}

func (all inputs) pass(outer Input, statements ...*syntax.Stmt) {
	for _, s := range statements {
		in := outer
		if s.Background || slices.ContainsFunc(s.Redirs, setsInput) {
			in = OwnInput
		}
		if slices.Equal(commandOf(s.Cmd).Words, []string{"exec"}) { // its redirections stay
			outer = in
		}
		before, isKnown := all.of[s]
		isNew := !isKnown || in > before
		if isNew && s.Cmd != nil {
			all.of[s] = in
			syntax.Walk(s.Cmd, func(node syntax.Node) bool { return all.passInto(in, node) })
		}
	}
}

// passInto reports whether the parts of a node are still to be visited.
func (all inputs) passInto(in Input, node syntax.Node) bool {
	switch n := node.(type) {
	case *syntax.Stmt:
		all.pass(in, n)
		return false
	case *syntax.FuncDecl, *syntax.ProcSubst:
		return false
	case *syntax.BinaryCmd:
		if n.Op == syntax.Pipe || n.Op == syntax.PipeAll {
			all.pass(in, n.X)
			all.pass(OwnInput, n.Y)
			return false
		}
	case *syntax.WhileClause:
		if slices.ContainsFunc(n.Cond, readsLine) {
			all.pass(LoopInput, n.Do...)
		}
	case *syntax.CallExpr:
		if len(n.Args) > 0 && all.functions[n.Args[0].Lit()] != nil {
			all.pass(in, all.functions[n.Args[0].Lit()])
		}
	}
	return true
}

func setsInput(r *syntax.Redirect) bool {
	if r.N != nil {
		return r.N.Value == "0"
	}
	return strings.HasPrefix(r.Op.String(), "<")
}

// readsLine reports whether a condition begins by reading a line of its standard input.
func readsLine(condition *syntax.Stmt) bool {
	if list, isList := condition.Cmd.(*syntax.BinaryCmd); isList {
		return readsLine(list.X)
	}
	words := commandOf(condition.Cmd).Words
	namesDescriptor := func(word string) bool { return strings.HasPrefix(word, "-") && strings.Contains(word, "u") }
	readsOther := slices.ContainsFunc(words, namesDescriptor) || slices.ContainsFunc(condition.Redirs, setsInput)
	return len(words) > 0 && words[0] == "read" && !readsOther
}
