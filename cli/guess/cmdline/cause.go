package cmdline

import (
	"slices"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/commands/run/request"
	"lanjobs/cli/guess"
	"lanjobs/cli/terminal/report"
	"lanjobs/task"
	"lanjobs/task/spec/shell"
)

// UnsplitLines is for a command of which no task has succeeded, if its lines look like several arguments. Before the run, this guess would
// be wrong too often.
func UnsplitLines(c *command.Call, req *request.Request, spec *task.Spec) guess.Finding {
	items := spec.Stages[len(spec.Stages)-1].Items
	takesOneLine := req.List.Repeat == request.EachLine && req.List.Size == 0
	if !takesOneLine || len(items) == 0 || !hasSeveralOptions(items[0]) || c.Machine.GOOS == "windows" {
		return guess.Finding{}
	}
	split := splitting(req.Command)
	if split == nil {
		return guess.Finding{}
	}
	return guess.Finding{What: "each line is one argument.", Step: request.Correction{Command: split}.Step(report.SplitLines, c, req)}
}

// hasSeveralOptions reports whether a line looks like "--rate 0.1" or "data.csv --fast".
func hasSeveralOptions(line string) bool {
	words := strings.Fields(line)
	isOption := func(word string) bool { return command.IsFlag(word) && word != "--" }
	return len(words) > 1 && slices.ContainsFunc(words, isOption)
}

// splitting returns a command in which a shell reads the item as arguments. It returns nil if the command does that already, or has
// text that eval would read in another way.
func splitting(words []string) []string {
	const item = "$LANJOBS_ITEM"
	program := "sh"
	script := strings.Join(task.Map(words, asArgument), " ")
	switch isScript := len(words) == 3 && shell.IsSh(words[0]) && words[1] == "-c"; {
	case isScript:
		program, script = words[0], words[2]
	case !strings.Contains(script, "{}"):
		script += " {}"
	}
	parts := strings.Split(script+" ", " {} ")
	rest := strings.ReplaceAll(strings.Join(parts, " "), "{#}", "")
	if len(parts) != 2 || strings.ContainsAny(rest, "\"$`\\{") {
		return nil
	}
	return []string{program, "-c", `eval "` + strings.TrimSpace(strings.Join(parts, " "+item+" ")) + `"`}
}

// asArgument returns a word of a command for a script of sh, in which it must not become an operator.
func asArgument(word string) string {
	if slices.Contains(shellOperators, word) {
		return "'" + word + "'"
	}
	return inScript(word)
}
