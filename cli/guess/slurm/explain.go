package slurm

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/report"
	"lanjobs/task"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/wording"
)

// TypedLine is the line of lanjobs run to which advice about a script for Slurm is added.
type TypedLine struct {
	Flags   []string // begins with "lanjobs run"
	Command []string
	Use     report.Use
}

// mostOptions is how many options or variables a sentence names.
const mostOptions = 20

// Explain returns the sentences that say what a script lacks, and the line that supplies it.
func Explain(s *Script, a *Advice, line TypedLine) string {
	list := func(items []string) string {
		return wording.FirstFew(task.Map(items, printable), mostOptions, ", ")
	}
	all := []string{cmp.Or(task.ShowFile(s.Name), "the command") + " is written for Slurm."}
	if len(a.Ignored) > 0 {
		all[0] += " lanjobs ignores its #SBATCH lines: " + list(a.Ignored) + "."
	}
	if len(a.Empty) > 0 {
		all = append(all, "It reads what only Slurm sets: $"+wording.FirstFew(a.Empty, mostOptions, ", $")+".")
	}
	if s.IsWindowsText {
		all = append(all, "First save it with Unix line ends (LF) and without a byte order mark, or it cannot run.")
	}
	if a.IsExample {
		all = append(all, "No #SBATCH line has --array, so put your own indexes in the place of 1 to 4.")
	}
	changesNothing := len(a.Flags) == 0 && len(a.Unknown) > 0
	if a.NeedsList {
		all = append(all, fmt.Sprintf("For an array, write its indexes into a file, one on each line. Then use --lines FILE, and put env '%s={}' before the command.", IndexVar))
	} else if !changesNothing {
		all = append(all, line.with(a).String())
	}
	for _, variable := range a.Unknown {
		all = append(all, fmt.Sprintf("lanjobs has nothing like $%s. Give it a value with --set env.%[1]s=VALUE.", variable))
	}
	if len(a.LeftOut) > 0 {
		all = append(all, "Left out: "+list(a.LeftOut)+".")
	}
	if len(a.Programs) > 0 {
		all = append(all, "It also calls what lanjobs does not provide: "+list(a.Programs)+".")
	}
	return strings.Join(all, "\n"+exit.Indent)
}

// printable returns a text of a script without the control characters that would move the cursor.
func printable(text string) string {
	quoted := strconv.Quote(text)
	return quoted[1 : len(quoted)-1]
}

// with returns the step that runs the corrected line.
func (line TypedLine) with(a *Advice) report.Step {
	text := paste.Join(slices.Concat(line.Flags, a.Flags, []string{"--"}, a.Prefix, line.Command))
	if a.Pipe != "" {
		text = a.Pipe + " | " + text
	}
	return report.Step{Kind: report.RunLikeSbatch, Use: line.Use, Command: paste.Line(text)}
}
