package shell

import (
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"

	"lanjobs/task"
)

// An Outline is what the text of a script of sh shows of its work. It does not tell which branch runs, or how often.
//
// Its words have no quotes. A variable in them is written as ${NAME} or ${NAME%SUFFIX}, and any other substitution as Unknown.
type Outline struct {
	Calls     []Call     // in the order of the text
	Variables []Variable // those that the script reads
	Pipes     []Pipe     // except those in $(…)
	BashWords []string   // what it uses that plain sh may lack, such as [[ ]]
}

// Unknown stands in a word for a text that only the run can tell.
const Unknown = "${?}"

// A Call is a command of a script. The head of a loop over words is a call of "for", and [[ … ]] is one of "test".
type Call struct {
	Words     []string  // the program and its arguments; none if the command only assigns or redirects
	Assigns   []task.KV // the value of a loop's variable is Unknown
	Reads     []string  // the files after <
	Writes    []string  // the files after > and >>
	Documents []string  // the here-documents
	Input     Input
	IsPiped   bool // it stands before a |, which may hide its failure
	IsWord    bool // it stands in a $(…) among the words of another command, which hides its failure
}

// A Variable is a place where a script reads a variable.
type Variable struct {
	Name       string
	HasDefault bool // as in ${NAME:-value}
}

// A Pipe is a | of a script.
type Pipe struct {
	Line    int    // counted from 1
	Program string // that writes into it; "" for a group or a loop
}

// OutlineOf parses a script. The outline is empty if the script is not one of sh.
func OutlineOf(script string) (o Outline) {
	script = strings.ToValidUTF8(script, "?")
	file, err := parse(script)
	if err != nil {
		return o
	}
	o.BashWords = bashWordsOf(file)
	inputs := inputsOf(file)
	piped := pipedIn(file)
	inWords := substitutedIn(file)
	syntax.Walk(file, func(node syntax.Node) bool {
		switch n := node.(type) {
		case *syntax.Stmt:
			o.addCall(n, Call{Input: inputs[n], IsPiped: piped[n], IsWord: inWords[n]})
		case *syntax.ParamExp:
			o.addVariable(n)
		}
		return true
	})
	syntax.Walk(file, o.addPipe)
	slices.SortStableFunc(o.Pipes, func(a, b Pipe) int { return a.Line - b.Line })
	return o
}

// addCall adds a statement. c says where it stands.
func (o *Outline) addCall(statement *syntax.Stmt, c Call) {
	command := commandOf(statement.Cmd)
	c.Words, c.Assigns = command.Words, command.Assigns
	for _, r := range statement.Redirs {
		switch {
		case r.Hdoc != nil:
			c.Documents = append(c.Documents, template(r.Hdoc.Parts, escapeInside))
		case r.Op == syntax.RdrIn:
			c.Reads = append(c.Reads, template(r.Word.Parts, escapeOutside))
		case slices.Contains([]string{">", ">>", ">|", "<>", "&>", "&>>"}, r.Op.String()):
			c.Writes = append(c.Writes, template(r.Word.Parts, escapeOutside))
		}
	}
	if len(c.Words)+len(c.Assigns)+len(c.Reads)+len(c.Writes) > 0 {
		o.Calls = append(o.Calls, c)
	}
}

// commandOf returns the words and assignments of a command.
func commandOf(command syntax.Command) (c Call) {
	switch n := command.(type) {
	case *syntax.CallExpr:
		c.Words, c.Assigns = templates(n.Args), assignments(n.Assigns)
	case *syntax.DeclClause:
		c.Assigns = assignments(n.Args)
	case *syntax.ForClause:
		if loop, overWords := n.Loop.(*syntax.WordIter); overWords {
			c.Words = append([]string{"for"}, templates(loop.Items)...)
			c.Assigns = []task.KV{{Name: loop.Name.Value, Value: Unknown}}
		}
	case *syntax.TestClause:
		c.Words = []string{"test"}
		syntax.Walk(n, func(node syntax.Node) bool {
			word, isWord := node.(*syntax.Word)
			if isWord {
				c.Words = append(c.Words, template(word.Parts, escapeOutside))
			}
			return !isWord
		})
	}
	return c
}

func assignments(list []*syntax.Assign) (out []task.KV) {
	for _, a := range list {
		switch {
		case a.Name == nil, a.Naked: // a flag, or export NAME
		case a.Value == nil || a.Append:
			out = append(out, task.KV{Name: a.Name.Value, Value: Unknown})
		default:
			out = append(out, task.KV{Name: a.Name.Value, Value: template(a.Value.Parts, escapeOutside)})
		}
	}
	return out
}

func (o *Outline) addVariable(p *syntax.ParamExp) {
	if p.Param == nil || nameLength(p.Param.Value) == 0 {
		return
	}
	hasDefault := p.Exp != nil && strings.ContainsAny(p.Exp.Op.String(), "-+=")
	o.Variables = append(o.Variables, Variable{p.Param.Value, hasDefault})
}

// addPipe is a function for syntax.Walk.
func (o *Outline) addPipe(node syntax.Node) bool {
	switch n := node.(type) {
	case *syntax.CmdSubst, *syntax.ProcSubst:
		return false
	case *syntax.BinaryCmd:
		if isPipe(n) {
			o.Pipes = append(o.Pipes, Pipe{int(n.OpPos.Line()), lastProgram(n.X)})
		}
	}
	return true
}

func isPipe(n *syntax.BinaryCmd) bool { return n.Op == syntax.Pipe || n.Op == syntax.PipeAll }

// pipedIn returns the statements before each pipe, with all that they enclose.
func pipedIn(file *syntax.File) map[*syntax.Stmt]bool {
	piped := map[*syntax.Stmt]bool{}
	for node := range syntax.Preorder(file) {
		if n, isBinary := node.(*syntax.BinaryCmd); isBinary && isPipe(n) {
			syntax.Walk(n.X, marker(piped))
		}
	}
	return piped
}

// substitutedIn returns the statements inside the arguments of commands and the words of loops.
func substitutedIn(file *syntax.File) map[*syntax.Stmt]bool {
	inside := map[*syntax.Stmt]bool{}
	for node := range syntax.Preorder(file) {
		var words []*syntax.Word
		switch n := node.(type) {
		case *syntax.CallExpr:
			words = n.Args
		case *syntax.WordIter:
			words = n.Items
		}
		for _, word := range words {
			syntax.Walk(word, marker(inside))
		}
	}
	return inside
}

// marker returns a function for syntax.Walk that adds statements to a set. It does not enter one twice.
func marker(set map[*syntax.Stmt]bool) func(syntax.Node) bool {
	return func(node syntax.Node) bool {
		statement, isStatement := node.(*syntax.Stmt)
		if !isStatement {
			return true
		}
		isNew := !set[statement]
		set[statement] = true
		return isNew
	}
}

// lastProgram returns the program at the end of a pipeline, or "" if a group or a loop stands there.
func lastProgram(statement *syntax.Stmt) string {
	switch n := statement.Cmd.(type) {
	case *syntax.BinaryCmd:
		return lastProgram(n.Y)
	case *syntax.CallExpr:
		if len(n.Args) > 0 {
			return template(n.Args[0].Parts, escapeOutside)
		}
	}
	return ""
}

func templates(words []*syntax.Word) []string {
	return task.Map(words, func(w *syntax.Word) string { return template(w.Parts, escapeOutside) })
}

// template returns a word as an Outline has it.
func template(parts []syntax.WordPart, escape pattern) string {
	var text strings.Builder
	for _, part := range parts {
		switch p := part.(type) {
		case *syntax.Lit:
			text.WriteString(escape().ReplaceAllString(p.Value, "$1"))
		case *syntax.SglQuoted:
			text.WriteString(p.Value)
		case *syntax.DblQuoted:
			text.WriteString(template(p.Parts, escapeInside))
		case *syntax.ParamExp:
			text.WriteString(variableTemplate(p))
		default:
			text.WriteString(Unknown)
		}
	}
	return text.String()
}

func variableTemplate(p *syntax.ParamExp) string {
	isChanged := p.Excl || p.Length || p.Index != nil || p.Slice != nil || p.Repl != nil
	switch {
	case p.Param == nil || isChanged:
		return Unknown
	case p.Exp == nil:
		return "${" + p.Param.Value + "}"
	case p.Exp.Op == syntax.RemSmallSuffix && p.Exp.Word != nil && p.Exp.Word.Lit() != "":
		return "${" + p.Param.Value + "%" + p.Exp.Word.Lit() + "}"
	}
	return Unknown
}
