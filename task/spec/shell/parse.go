package shell

import (
	"strings"

	"mvdan.cc/sh/v3/syntax"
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

// Runner returns the words that a person should put before a line of sh to run it. With sh -c, only the last program of a pipe could fail it.
func Runner(line string) []string {
	if strings.Contains(strings.ReplaceAll(line, "||", ""), "|") {
		return []string{"bash", "-o", "pipefail", "-c"}
	}
	return []string{"sh", "-c"}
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

// maxChecked is the size of the longest script that is checked. The parser needs stack for each bracket.
const maxChecked = 128 << 10

// parseToCheck returns nil for a script that cannot be checked. The offsets of the tree are those of the script.
func parseToCheck(script string) *syntax.File {
	if len(script) > maxChecked {
		return nil
	}
	file, err := parse(script)
	if err != nil {
		return nil
	}
	return file
}
