package rules

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	// wordsOfWhatWasTyped saves the time for parsing files that have none of them.
	wordsOfWhatWasTyped = strings.Fields(".Source .FromCommand .FromRun .Line .Recipe .SetKeys .RecordedKeys x-lanjobs-set SCHEDULED_LINE crontab-line")
	// readsWhatWasTyped matches the fields of a spec that package origin reads, and the functions that decode them. Other types have a
	// Line and a Recipe too, so these count behind the usual names of a spec.
	readsWhatWasTyped = regexp.MustCompile(`\.(Source|FromCommand|FromRun)$|(?i:\b(specs?|stored|old|earlier|edited)(\[\w+\])?)\.(Line|Recipe)$|^jobfile\.(SetKeys|RecordedKeys)$`)
	// namesWhatWasTyped matches the keys under which it is stored.
	namesWhatWasTyped = regexp.MustCompile(`x-lanjobs-set|SCHEDULED_LINE|crontab-line`)
	// isOfAnotherType matches packages, and fields of the same name that belong to no spec.
	isOfAnotherType = regexp.MustCompile(`^(follow|view|logs|stream|rand)\.Source$|^(load\.FromCommand|s\.FromRun)$`)
)

func TestOnlyOriginReadsWhatWasTyped(t *testing.T) {
	const owners = "task/spec/origin task/spec/jobfile task/spec/validate cli/tests task/spec/adopt/adopttest" // the reader, the writer, the limits, tests
	for name, text := range sourcesIn(t, "cli fsm node task transport") {
		mayRead := slices.ContainsFunc(wordsOfWhatWasTyped, func(word string) bool { return strings.Contains(text, word) })
		if within(name, owners) || path.Dir(name) == "task" || !mayRead {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, text, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		written := map[ast.Expr]bool{}
		for node := range ast.Preorder(file) {
			switch node := node.(type) {
			case *ast.AssignStmt:
				for _, target := range node.Lhs {
					written[target] = true
				}
			case *ast.BasicLit:
				if namesWhatWasTyped.MatchString(node.Value) {
					t.Errorf("%s has %s: package origin knows that name", name, node.Value)
				}
			case *ast.SelectorExpr:
				if written[node] || !slices.Contains(wordsOfWhatWasTyped, "."+node.Sel.Name) {
					continue
				}
				if code := types.ExprString(node); readsWhatWasTyped.MatchString(code) && !isOfAnotherType.MatchString(code) {
					t.Errorf("%s reads %s: ask origin.Of(spec), which knows what each release has stored", name, code)
				}
			}
		}
	}
}
