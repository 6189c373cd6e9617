package shell

import (
	"strconv"
	"strings"

	"mvdan.cc/sh/v3/syntax"

	"lanjobs/task"
	"lanjobs/task/text/lazy"
)

// quoting says how sh reads the text at some place of a script.
type quoting uint8

const (
	unknown    quoting = iota // after a backslash, where no quoting is possible, and in a script that cannot be parsed
	bare                      // outside quotes
	double                    // in "…"
	document                  // in a here-document that is expanded
	single                    // in '…'
	escaping                  // in $'…'
	verbatim                  // in a here-document that is not expanded
	arithmetic                // in $((…))
	comment
)

// expands reports whether the shell replaces variables there.
func (q quoting) expands() bool { return q == bare || q == double || q == document || q == arithmetic }

// A spot is the place of a mark in a script.
type spot struct {
	quoting quoting
	word    bool // the mark is a whole word of a command
	command bool // the mark is a whole command
	joined  bool // the mark follows $NAME, so its text would make that name longer
}

// A call is a program with its arguments and its here-documents, without their quotes.
type call struct{ words, inputs []string }

// A script is what scan has found in a script of sh.
type script struct {
	spots map[int]spot // by the number of the mark
	calls []call
	err   error // why the script cannot be parsed
}

// While a script is parsed, a mark is a name that begins with tag, because a name is valid in nearly every place.
const tag = "LanjobsMark"

var tagged = lazy.Regexp(`(\\*)` + tag + `(\d+)_`)

// scan finds the marks and calls of a script.
func scan(text string) *script {
	found := &script{spots: map[int]spot{}}
	text = strings.ReplaceAll(strings.ToValidUTF8(text, "x"), tag, "x")
	text = replaceMarks(text, func(n int) string { return tag + strconv.Itoa(n) + "_" })
	var file *syntax.File
	file, found.err = parse(text)
	if found.err == nil {
		found.walk(file, spot{quoting: bare, word: true})
	}
	return found
}

// walk records the marks in a node that stands at a spot.
func (s *script) walk(node syntax.Node, at spot) {
	inside := s.enter(node, at)
	syntax.Walk(node, func(child syntax.Node) bool {
		if r, ok := node.(*syntax.Redirect); ok && child == r.Hdoc {
			s.walk(child, spot{quoting: quotingOfDocument(r)})
		} else if child != node && child != nil {
			s.walk(child, inside)
		}
		return child == node
	})
}

func quotingOfDocument(r *syntax.Redirect) quoting {
	if end := r.Word.Lit(); end == "" || strings.Contains(end, `\`) {
		return verbatim
	}
	return document
}

// enter records what a node itself has, and returns the spot of its parts.
func (s *script) enter(node syntax.Node, at spot) spot {
	switch n := node.(type) {
	case *syntax.Lit:
		s.record(n.Value, at)
	case *syntax.Comment:
		s.record(n.Text, spot{quoting: comment})
	case *syntax.SglQuoted:
		switch {
		case at.quoting == double: // as in "${A:-'…'}", where single quotes are text
			s.record(n.Value, at)
		case n.Dollar:
			s.record(n.Value, spot{quoting: escaping})
		default:
			s.record(n.Value, spot{quoting: single})
		}
	case *syntax.DblQuoted:
		return spot{quoting: double}
	case *syntax.ArithmExp, *syntax.ArithmCmd, *syntax.CStyleLoop:
		return spot{quoting: arithmetic}
	case *syntax.Redirect:
		return spot{quoting: bare}
	case *syntax.ParamExp:
		if n.Short {
			return spot{quoting: at.quoting, joined: true}
		}
		if n.Exp != nil && strings.ContainsAny(n.Exp.Op.String(), "-+=?") { // the quotes around ${A:-…} hold inside it, but not those around ${A%…}
			return spot{quoting: at.quoting}
		}
		return spot{quoting: bare}
	case *syntax.Stmt:
		s.calls = append(s.calls, callOf(n))
		return spot{quoting: bare, word: true}
	case *syntax.CallExpr:
		at.command = len(n.Args) == 1
	case *syntax.Assign:
		return spot{quoting: bare, word: n.Naked || n.Array != nil}
	case *syntax.Word:
		at.word = at.word && len(n.Parts) == 1
	}
	return at
}

func (s *script) record(text string, at spot) {
	for _, m := range tagged().FindAllStringSubmatch(text, -1) {
		n, _ := strconv.Atoi(m[2])
		whole := at.word && text == m[0]
		s.spots[n] = spot{at.quoting, whole, whole && at.command, at.joined}
		if len(m[1])%2 == 1 && at.quoting != single && at.quoting != verbatim && at.quoting != comment {
			s.spots[n] = spot{}
		}
	}
}

func callOf(statement *syntax.Stmt) (c call) {
	if simple, ok := statement.Cmd.(*syntax.CallExpr); ok {
		c.words = task.Map(simple.Args, func(w *syntax.Word) string { return unquoted(w.Parts, escapeOutside) })
	}
	for _, r := range statement.Redirs {
		if r.Hdoc != nil {
			c.inputs = append(c.inputs, unquoted(r.Hdoc.Parts, escapeInside))
		} else if r.Op == syntax.WordHdoc {
			c.inputs = append(c.inputs, unquoted(r.Word.Parts, escapeOutside))
		}
	}
	return c
}

var escapeOutside, escapeInside = lazy.Regexp(`\\(.)`), lazy.Regexp("\\\\([$`\"\\\\])")

// unquoted returns the text of a word as a program gets it, with its marks. A letter stands for the result of each substitution.
func unquoted(parts []syntax.WordPart, escape pattern) (text string) {
	for _, part := range parts {
		switch p := part.(type) {
		case *syntax.Lit:
			text += escape().ReplaceAllString(p.Value, "$1")
		case *syntax.SglQuoted:
			text += p.Value
		case *syntax.DblQuoted:
			text += unquoted(p.Parts, escapeInside)
		case *syntax.ParamExp:
			text += "x"
			if p.Short && p.Param != nil { // the name ends with the marks that follow it
				text += strings.Join(tagged().FindAllString(p.Param.Value, -1), "")
			}
		default:
			text += "x"
		}
	}
	return tagged().ReplaceAllString(text, "${1}"+markEdge+"${2}"+markEdge)
}
