package jobfile

import (
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	yaml "go.yaml.in/yaml/v4"

	"lanjobs/task"
	"lanjobs/task/spec/shell"
)

// refuseSilentChanges refuses a script whose result the strict defaults would change without an error. A command is not checked: it gets
// no shell, and runs as it is written.
func (b *builder) refuseSilentChanges(s *scope, st *task.StageSpec) {
	b.refuseJoinedLines(s, "run")
	b.refuseJoinedLines(s, "setup")
	if RunsOnlyOnWindows(st) {
		return
	}
	if shell.IsStrict(st) {
		b.refuseEchoWithEscape(s, "run", st.Run)
	}
	if setup := shell.SetupOf(st); shell.IsStrict(&setup) {
		b.refuseEchoWithEscape(s, "setup", setup.Run)
	}
	b.refuseSavingTrap(s, st)
}

// RunsOnlyOnWindows reports whether the default shell of a stage is PowerShell on each of its machines.
func RunsOnlyOnWindows(st *task.StageSpec) bool {
	excludesUnix := func(r task.Requirement) bool {
		return r.Label == "os" && !r.Accepts("linux", true) && !r.Accepts("darwin", true)
	}
	return shell.Chooses(st) && shell.WrittenFor(st) == "" && slices.ContainsFunc(st.Require, excludesUnix)
}

func (b *builder) refuseEchoWithEscape(s *scope, key, script string) {
	if line := shell.EchoWithEscape(script); line > 0 {
		b.refuseLine(s, key, line, `the echo of bash prints a backslash as it is, but that of sh makes a tab of \t and a line break of \n`,
			`write  echo -e  for the tab,  echo -E  for the backslash, or printf, as in  printf '%s\t%s\n' "$a" "$b"`)
	}
}

// refuseSavingTrap refuses a checkpoint that the task's machine would refuse only at the first stop, when the work is lost.
func (b *builder) refuseSavingTrap(s *scope, st *task.StageSpec) {
	if st.OnStop == task.OnStopTrust || !shell.IsSh(shell.LanguageOf(st, st.Run)) {
		return
	}
	if line := shell.SavingTrap(st.Run); line > 0 {
		b.refuseLine(s, "run", line, "this trap saves a checkpoint after the stop signal, which may have cut a step short",
			"if the trap saves only finished steps and then exits, add --at-stop after the word checkpoint; otherwise save after each step, and not in the trap")
	}
}

// UnguardedPipe returns the line of a script for sh, counted from 1, in which the failure of a command before a pipe is ignored; 0 if there
// is none. It leaves out harmless commands such as echo.
func UnguardedPipe(st *task.StageSpec) int {
	isForSh := st.Shell == "sh" || shell.WrittenFor(st) == "sh"
	if !isForSh || shell.ChecksPipes(st) || strings.Contains(st.Run, "pipefail") {
		return 0
	}
	for _, pipe := range shell.OutlineOf(st.Run).Pipes {
		if !slices.Contains(harmless, pipe.Program) {
			return pipe.Line
		}
	}
	return 0
}

// harmless lists programs whose failure in a shell pipeline is worth no note.
var harmless = strings.Fields("echo printf yes seq true lanjobs cat ls find grep sed awk sort uniq head tail tr cut wc jq")

// refuseLine records an error about a line of the script that a key has. The first line has number 1.
func (b *builder) refuseLine(s *scope, key string, line int, problem, fix string) {
	path := b.places.owner(s, key)
	n := b.scriptNode(path)
	switch {
	case n == nil:
	case b.o.FromFlags && !b.diags.isSet(n): // only the message is shown
		b.diags.refuse(path, fmt.Sprintf("line %d of --%s: %s; %s", line, key, problem, fix), "")
	case n.Style&yaml.LiteralStyle != 0 && !b.diags.isSet(n):
		b.diags.add(placeOfLine(b.diags, n.Line+line), path, problem, fix)
	default:
		b.diags.refuse(path, problem, fix)
	}
}

// scriptNode returns the text that a key has or refers to, or nil.
func (b *builder) scriptNode(path string) *yaml.Node {
	n := b.places[path]
	if n != nil && n.Kind == yaml.AliasNode {
		n = n.Alias
	}
	if n == nil || n.Kind != yaml.ScalarNode {
		return nil
	}
	return n
}

// placeOfLine returns the place of a whole line of the file, without its indentation.
func placeOfLine(d *diagnostics, number int) place {
	line := d.line(number)
	text := strings.TrimLeft(line, " \t")
	return place{line: number, column: 1 + len(line) - len(text), width: utf8.RuneCountInString(text)}
}
