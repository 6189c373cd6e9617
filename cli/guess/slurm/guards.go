package slurm

import (
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"
)

// testedBy returns those of Slurm's variables whose presence decides what a node does.
func testedBy(node syntax.Node) (names []string) {
	switch n := node.(type) {
	case *syntax.IfClause:
		for _, condition := range n.Cond {
			names = append(names, testedBy(condition.Cmd)...)
		}
	case *syntax.BinaryCmd:
		if n.Op == syntax.AndStmt || n.Op == syntax.OrStmt {
			names = append(testedBy(n.X.Cmd), testedBy(n.Y.Cmd)...)
		}
	case *syntax.CaseClause:
		if slices.ContainsFunc(n.Items, matchesEmpty) {
			names = readIn(n.Word)
		}
	case *syntax.TestClause:
		names = testedIn(strings.Fields(source(n))[1:], n)
	case *syntax.CallExpr:
		if len(n.Args) > 1 && slices.Contains([]string{"[", "test"}, n.Args[0].Lit()) {
			names = testedIn(strings.Fields(source(n))[1:], n)
		}
	}
	return slices.DeleteFunc(names, func(name string) bool { return !strings.HasPrefix(name, varPrefix) })
}

func matchesEmpty(item *syntax.CaseItem) bool {
	return slices.ContainsFunc(item.Patterns, func(pattern *syntax.Word) bool { return source(pattern) == "" })
}

// comparisons are the operators of a test that need a value on each side.
var comparisons = []string{"-eq", "-ne", "-lt", "-le", "-gt", "-ge", "=", "==", "!=", "=~", "<", ">"}

// testedIn returns the variables of which a test asks whether they are set. words are its operands without quotes, so that a comparison
// with "" lacks one.
func testedIn(words []string, test syntax.Node) (names []string) {
	words = slices.DeleteFunc(words, func(word string) bool { return word == "]" || word == "]]" })
	at := func(i int) string {
		if i < 0 || i >= len(words) || slices.Contains([]string{"&&", "||", "-a", "-o", "!"}, words[i]) {
			return ""
		}
		return words[i]
	}
	read := readIn(test)
	for i, word := range words {
		if at(i-1) == "-v" {
			names = append(names, word)
		}
		isAlone := at(i-1) == "" && at(i+1) == ""
		isAskedFor := at(i-1) == "-n" || at(i-1) == "-z" || at(i-1) == "-d"
		isComparedWithNothing := slices.Contains(comparisons, at(i+1)) && (at(i+2) == "" || strings.HasPrefix(word, at(i+2)+"$"))
		hasDefault := strings.Contains(word, ":-") || strings.Contains(word, "+")
		if isAlone || isAskedFor || isComparedWithNothing || hasDefault {
			names = append(names, slices.DeleteFunc(slices.Clone(read), func(name string) bool { return !strings.Contains(word, name) })...)
		}
	}
	return names
}

// source returns the text of a node without its quotes.
func source(node syntax.Node) string {
	var text strings.Builder
	_ = syntax.NewPrinter().Print(&text, node) // a Builder does not fail
	return strings.NewReplacer(`"`, "", `'`, "").Replace(text.String())
}
