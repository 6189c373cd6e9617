package shell

import (
	"path"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"

	"lanjobs/task/text/lazy"
)

// This file finds what the strict shell runs differently from sh -e, although both exit with 0.

// A Change is such a place in a script.
type Change struct {
	Kind ChangeKind
	Line int // counted from 1
	// Program is the one that causes the change, such as head or diff.
	Program string
}

// ChangeKind says why a result changes.
type ChangeKind int

const (
	// EarlyReader is a tested pipeline with a program that may end before its input does. SIGPIPE then fails the programs before it.
	EarlyReader ChangeKind = iota
	// FailingWriter is a tested pipeline in which grep searches the output of a program that exits with 1 whenever it prints.
	FailingWriter
	// EchoEscape is an echo with a text such as \t, which sh turns into a tab, and bash prints as it is.
	EchoEscape
)

// maxChecked is the size of the longest script that is checked at submit. The parser needs stack for each bracket.
const maxChecked = 128 << 10

// parseToCheck returns nil for a script that cannot be checked.
func parseToCheck(script string) *syntax.File {
	if len(script) > maxChecked {
		return nil
	}
	file, err := parse(strings.ToValidUTF8(script, "?"))
	if err != nil {
		return nil
	}
	return file
}

// SilentChanges returns the changes of a script, by line. A script that sets or unsets pipefail has chosen what its pipelines mean.
func SilentChanges(script string) []Change {
	file := parseToCheck(script)
	if file == nil {
		return nil
	}
	var changes []Change
	choosesPipefail := false
	for node := range syntax.Preorder(file) {
		call, isCall := node.(*syntax.CallExpr)
		if !isCall {
			continue
		}
		words := templates(call.Args)
		choosesPipefail = choosesPipefail || bashCommand(words) == "pipefail"
		if echoesEscape(call) {
			changes = append(changes, Change{Kind: EchoEscape, Line: int(call.Pos().Line()), Program: "echo"})
		}
	}
	if !choosesPipefail {
		for _, pipeline := range testedPipelines(file) {
			changes = append(changes, changesOf(pipeline)...)
		}
	}
	slices.SortStableFunc(changes, func(a, b Change) int { return a.Line - b.Line })
	return changes
}

var (
	escapeOfEcho = lazy.Regexp(`\\[abcefnrtv0\\]`)
	// choosesEscapes matches the flags with which the echo of bash is told what a backslash means.
	choosesEscapes = lazy.Regexp(`^-n*[eE][neE]*$`)
)

func echoesEscape(call *syntax.CallExpr) bool {
	if len(call.Args) == 0 || call.Args[0].Lit() != "echo" {
		return false
	}
	isDecoded := func(part syntax.WordPart) bool { // $'\t' is a tab before echo gets it
		quoted, isQuoted := part.(*syntax.SglQuoted)
		return isQuoted && quoted.Dollar
	}
	for _, word := range call.Args[1:] {
		text := template(slices.DeleteFunc(slices.Clone(word.Parts), isDecoded), escapeOutside)
		if choosesEscapes().MatchString(text) {
			return false
		}
		if escapeOfEcho().MatchString(text) {
			return true
		}
	}
	return false
}

// changesOf returns at most one change for the commands of a tested pipeline.
func changesOf(pipeline []*syntax.Stmt) []Change {
	line := int(pipeline[0].Pos().Line())
	endsInGrep := isGrep(programOf(pipeline[len(pipeline)-1]))
	mayFail := false // one of the commands so far
	for _, command := range pipeline {
		program := programOf(command)
		switch {
		case endsInGrep && listed("diff cmp", program):
			return []Change{{Kind: FailingWriter, Line: line, Program: program}}
		case mayFail && endsEarly(command):
			return []Change{{Kind: EarlyReader, Line: line, Program: program}}
		}
		mayFail = mayFail || !neverFails(command)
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

func isGrep(program string) bool {
	return listed("grep egrep fgrep zgrep zegrep zfgrep bzgrep xzgrep zstdgrep", program)
}

// stopsGrep matches the flags with which grep ends at a match. The letter e begins a pattern.
var stopsGrep = lazy.Regexp(`^(-[a-df-zA-Z]*[qml]|--(quiet|silent|max-count|files-with-matches))`)

var (
	quitOfSed = lazy.Regexp(`(^|[\d/;{]\s*)[qQ]\s*\d*\s*($|[;}\n])`)
	exitOfAwk = lazy.Regexp(`\bexit\s*0?\s*($|[;}\n])`)
)

// stopsAwk reports whether a program for awk may exit with 0 before the end of its input.
func stopsAwk(program string) bool {
	beforeEnd, _, _ := strings.Cut(program, "END")
	return exitOfAwk().MatchString(beforeEnd)
}

func endsEarly(s *syntax.Stmt) bool {
	has := func(stops func(string) bool) bool { return slices.ContainsFunc(commandOf(s.Cmd).Words, stops) }
	program := programOf(s)
	switch {
	case isGrep(program):
		return has(stopsGrep().MatchString)
	case listed("awk gawk mawk", program):
		return has(stopsAwk)
	case program == "sed":
		return has(quitOfSed().MatchString)
	}
	return program == "head"
}

// neverFails reports whether a statement ends in true, as { PROGRAM || true; } does.
func neverFails(s *syntax.Stmt) bool {
	switch n := s.Cmd.(type) {
	case *syntax.Block:
		return slices.ContainsFunc(lastOf(n.Stmts), neverFails)
	case *syntax.Subshell:
		return slices.ContainsFunc(lastOf(n.Stmts), neverFails)
	case *syntax.BinaryCmd:
		return n.Op == syntax.OrStmt && neverFails(n.Y)
	}
	return listed("true :", programOf(s))
}

// lastOf returns a list with only the last statement, or an empty one.
func lastOf(list []*syntax.Stmt) []*syntax.Stmt { return list[max(len(list)-1, 0):] }

// EchoWithEscape returns the line, counted from 1, of the first echo with an escape such as \t, or 0.
func EchoWithEscape(script string) (line int) {
	for _, change := range SilentChanges(script) {
		if change.Kind == EchoEscape {
			return change.Line
		}
	}
	return 0
}
