package shell

import (
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"

	"lanjobs/task"
)

// ErrorFiles returns the files to which the script of a stage sends standard error, as they are written there. The log of a task lacks
// what went to them.
func ErrorFiles(st *task.StageSpec) (files []string) {
	text := scriptOf(st)
	if len(text) > examined || !strings.Contains(text, ">") {
		return nil
	}
	parsed, err := parse(text)
	if err != nil {
		return nil
	}
	syntax.Walk(parsed, func(node syntax.Node) bool {
		statement, is := node.(*syntax.Stmt)
		if !is {
			return true
		}
		if statement.Background { // its failure does not fail the script
			return false
		}
		if file := errorFile(text, statement.Redirs); file != "" && !slices.Contains(files, file) {
			files = append(files, file)
		}
		return true
	})
	return files
}

// scriptOf returns the script of a stage, or the last one that its command gives to sh -c.
func scriptOf(st *task.StageSpec) string {
	for i := len(st.Command) - 1; i >= 2; i-- {
		isScriptFlag := strings.HasPrefix(st.Command[i-1], "-") && strings.HasSuffix(st.Command[i-1], "c")
		if isScriptFlag && interpreterOf(st.Command[i-2]) == sh {
			return strings.ReplaceAll(AsWritten(st.Command)[i], "$${", "${")
		}
	}
	if first, hasFirst := Shebang(st.Run); hasFirst && !first.IsShell() {
		return ""
	}
	return st.Run
}

// errorFile follows the redirections of a statement in a script, and returns the file that gets standard error, or "".
func errorFile(script string, redirects []*syntax.Redirect) string {
	files := map[string]string{} // by file descriptor
	for _, r := range redirects {
		descriptor := "1"
		if r.N != nil {
			descriptor = r.N.Value
		}
		written := script[r.Word.Pos().Offset():r.Word.End().Offset()]
		switch r.Op {
		case syntax.RdrOut, syntax.AppOut:
			files[descriptor] = written
		case syntax.RdrAll, syntax.AppAll:
			files["1"], files["2"] = written, written
		case syntax.DplOut:
			files[descriptor] = files[written]
		}
	}
	return files["2"]
}
