package shell

import (
	"slices"
	"strings"

	"lanjobs/task"
)

// QuoteItems returns a command in whose script of sh the item and its parts always stay one word, also if they are empty or name no file.
// It puts their variables in quotes. A script that is nothing but a variable stays as it is: its author has a list of commands.
func QuoteItems(words []string) []string {
	c := findCode(words)
	if c.interpreter != sh || hasMark(words[c.from]) {
		return words
	}
	var vars []string
	text, _ := task.ExpandVars(keepingEscapes(words[c.from]), task.MaxSpecBytes, func(name string) (string, bool) {
		if !task.IsItemVar(name) {
			return "", false
		}
		vars = append(vars, "${"+name+"}")
		return markOf(len(vars) - 1), true
	})
	if len(vars) == 0 || strings.TrimSpace(words[c.from]) == vars[0] {
		return words
	}
	spots, out := scan(text).spots, slices.Clone(words)
	out[c.from] = replaceMarks(text, func(n int) string {
		if spots[n].quoting == bare {
			return `"` + vars[n] + `"`
		}
		return vars[n]
	})
	return out
}

// InProgram reports whether the text at an offset of a command's word belongs to a program in which braces have a meaning, such as the
// {print} of awk. That program may be called by a script of sh.
func InProgram(words []string, word, offset int) bool {
	c := findCode(words)
	switch {
	case !c.has(word):
		return slices.ContainsFunc(words[:word], func(before string) bool { return listed(takeBraces, programName(before)) })
	case c.interpreter != sh || hasMark(words[word]):
		return true
	}
	found := scan(words[word][:offset] + markOf(0) + words[word][offset:])
	return found.spots[0].quoting != bare && slices.ContainsFunc(found.calls, func(c call) bool {
		i := slices.IndexFunc(c.words, hasMark)
		if i < 0 {
			return slices.ContainsFunc(c.inputs, hasMark)
		}
		return InProgram(c.words, i, 0)
	})
}

// takeBraces are programs that are no interpreters, but whose arguments often have braces.
const takeBraces = "jq yq grep egrep rg mlr"
