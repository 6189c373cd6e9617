package shell

import (
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"

	"lanjobs/task/text/lazy"
)

// parse reads a script of sh. Which shell sh is depends on the machine, so the first grammar that fits counts.
func parse(text string) (file *syntax.File, err error) {
	for _, grammar := range []syntax.LangVariant{syntax.LangBash, syntax.LangZsh, syntax.LangMirBSDKorn, syntax.LangPOSIX} {
		file, err = syntax.NewParser(syntax.Variant(grammar), syntax.KeepComments(true)).Parse(strings.NewReader(text), "")
		if err == nil {
			break
		}
	}
	return file, err
}

// expression matches ${{ … }} of GitHub Actions, at which every grammar fails.
var expression = lazy.Regexp(`\$\{\{[^\n]*?\}\}`)

// Expressions returns each ${{ … }} in a text.
func Expressions(text string) []string { return expression().FindAllString(text, -1) }

// ExpandedExpressions returns each ${{ … }} that a script of sh tries to expand, which fails. Between single quotes it is plain text.
func ExpandedExpressions(script string) (expanded []string) {
	var all []string
	marked := expression().ReplaceAllStringFunc(script, func(text string) string {
		all = append(all, text)
		return markOf(len(all) - 1)
	})
	if len(all) == 0 {
		return nil
	}
	spots := scan(marked).spots
	for n, text := range all {
		if slices.Contains([]quoting{bare, double, document, arithmetic}, spots[n].quoting) {
			expanded = append(expanded, text)
		}
	}
	return expanded
}

// OnlyCall returns the words of a script that is one simple command, without a redirection or an assignment. For any other it returns nil.
func OnlyCall(script string) []string {
	file, err := parse(script)
	if err != nil || len(file.Stmts) != 1 {
		return nil
	}
	only := file.Stmts[0]
	simple, isSimple := only.Cmd.(*syntax.CallExpr)
	if !isSimple || only.Background || only.Negated || len(only.Redirs)+len(simple.Assigns) > 0 {
		return nil
	}
	return templates(simple.Args)
}

// InlineScript returns the script of a command such as sh -c SCRIPT.
func InlineScript(words []string) (script string, found bool) {
	if len(words) == 0 || !IsSh(words[0]) {
		return "", false
	}
	at := sh.operandIn(words[1:])
	if at < 0 {
		return "", false
	}
	return words[1+at], true
}
