package shell

import (
	"slices"

	"mvdan.cc/sh/v3/syntax"

	"lanjobs/task/text/lazy"
)

// EchoWithEscape returns the line, counted from 1, of the first echo with a text such as \t, or 0. sh turns that text into a tab, and bash
// prints it as it is.
func EchoWithEscape(script string) (line int) {
	file := parseToCheck(script)
	if file == nil {
		return 0
	}
	for node := range syntax.Preorder(file) {
		if call, isCall := node.(*syntax.CallExpr); isCall && echoesEscape(call) {
			return int(call.Pos().Line())
		}
	}
	return 0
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
