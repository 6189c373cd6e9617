package slurm

import (
	"slices"

	"mvdan.cc/sh/v3/syntax"
)

// target is where the value of a variable goes.
type target int

const (
	toProgram target = iota // also arithmetic and other variables: anything may become of it
	toText                  // into the output, a file or the name of a file
)

// targets has the target of each read of a variable. One that is missing goes to a program.
type targets map[syntax.Node]target

// find notes the reads in a part of a script whose standard output goes to output.
func (t targets) find(root syntax.Node, output target) {
	syntax.Walk(root, func(node syntax.Node) bool {
		switch n := node.(type) {
		case *syntax.Stmt:
			t.findInStatement(n, output)
			return false
		case *syntax.CmdSubst, *syntax.ProcSubst:
			if output != toProgram {
				t.find(n, toProgram)
				return false
			}
		case *syntax.BinaryCmd:
			if n.Op == syntax.Pipe || n.Op == syntax.PipeAll {
				t.find(n.X, toProgram)
				t.find(n.Y, output)
				return false
			}
		case *syntax.CallExpr:
			if isPrinting(n) {
				for _, word := range n.Args {
					t.note(word.Parts, output)
				}
			}
		}
		return true
	})
}

func (t targets) findInStatement(statement *syntax.Stmt, output target) {
	for _, r := range statement.Redirs {
		isWriting := slices.Contains([]string{">", ">>", ">|", ">&", "&>", "&>>"}, r.Op.String())
		if !isWriting {
			continue
		}
		t.note(r.Word.Parts, toText)
		redirectsOutput := (r.N == nil || r.N.Value == "1") && source(r.Word) != "/dev/stdout"
		if redirectsOutput {
			output = toText
		}
	}
	if statement.Cmd != nil {
		t.find(statement.Cmd, output)
	}
}

// note sets the target of the variables that a word contains as text.
func (t targets) note(parts []syntax.WordPart, to target) {
	for _, part := range parts {
		switch p := part.(type) {
		case *syntax.DblQuoted:
			t.note(p.Parts, to)
		case *syntax.ParamExp:
			if p.Index == nil { // an index is arithmetic
				t[p] = to
			}
			if hasDefault(p) && p.Exp.Word != nil {
				t.note(p.Exp.Word.Parts, to)
			}
		}
	}
}

// isPrinting reports whether a command writes its arguments to its standard output. printf -v sets a variable instead.
func isPrinting(call *syntax.CallExpr) bool {
	if len(call.Args) < 2 {
		return false
	}
	program := call.Args[0].Lit()
	return program == "echo" || program == "printf" && call.Args[1].Lit() != "-v"
}
