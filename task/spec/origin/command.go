package origin

import (
	"path"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/spec/runline"
	"lanjobs/task/spec/shell"
	"lanjobs/task/text/clip"
	"lanjobs/task/text/lazy"
	"lanjobs/task/text/paste"
)

// MaxShown is how many characters of a command or script are shown. A shell may have put thousands of names into a command. A longer one
// ends with clip.Ellipsis.
const MaxShown = 1000

// Command returns the command of a job as a line for sh, with the placeholders that were typed. It returns "" if the job has a script, or
// several stages.
func (o Origin) Command() string {
	switch {
	case len(o.spec.Stages) != 1:
		return ""
	case o.Kind == Launcher && o.HasRunLine():
		return clip.End(runline.WithoutSchedule(o.Line), MaxShown)
	}
	return o.commandOf(&o.spec.Stages[0])
}

func (o Origin) commandOf(st *task.StageSpec) string {
	switch {
	case o.Kind == Crontab:
		return join(st.Command, func(word string) string { return quote(unescaped(word)) })
	case o.Kind == Command && len(st.Items) > 0:
		return join(shell.AsWritten(st.Command), func(word string) string { return o.typedWord(st, word) })
	}
	return join(shell.AsWritten(st.Command), quote)
}

func unescaped(word string) string { return strings.ReplaceAll(word, "$${", "${") }

var needsNoQuotes = lazy.Regexp(`^([\pL\pN_@%+=:,./-]|\{[+#/.]*\})+$`)

// quote is like paste.QuoteForSh, but leaves placeholders such as {} without quotes.
func quote(word string) string {
	if needsNoQuotes().MatchString(word) {
		return word
	}
	return paste.QuoteForSh(word)
}

// join returns a line for sh, with each word as asTyped writes it.
func join(words []string, asTyped func(string) string) string {
	var line strings.Builder
	for _, word := range words {
		if line.Len() > 4*MaxShown {
			break
		}
		line.WriteString(" " + asTyped(clip.Bytes(word, 4*MaxShown)))
	}
	return clip.End(strings.TrimPrefix(line.String(), " "), MaxShown)
}

// Step is what one stage runs: a line for sh, or the script of a job file.
type Step struct{ Stage, Command, Script string }

// Steps returns what each stage runs. Unlike Command, it leaves out the shell around a line of a crontab.
func (o Origin) Steps() []Step {
	if line, found := o.cronLine(); found {
		return []Step{{Stage: o.spec.Stages[0].Name, Command: clip.End(line.forPrompt(), MaxShown)}}
	}
	if o.Kind == Launcher {
		return []Step{{Stage: o.spec.Stages[0].Name, Command: o.Command()}}
	}
	return task.Map(o.spec.Stages, func(st task.StageSpec) Step {
		return Step{Stage: st.Name, Command: o.commandOf(&st), Script: clip.End(strings.TrimRight(st.Run, "\n"), MaxShown)}
	})
}

// Summary says in one line what a job runs, with the most telling words first. It is for reading, not for pasting.
func (o Origin) Summary() string {
	if line, found := o.cronLine(); found {
		return firstLine(line.script)
	}
	if arguments := o.Arguments(); arguments != nil {
		return firstLine(join(operandsIn(arguments), quote))
	}
	steps := o.Steps()
	if len(steps) == 1 {
		return firstLine(steps[0].Command + steps[0].Script)
	}
	return clip.End("stages "+strings.Join(task.Map(steps, func(s Step) string { return s.Stage }), ", "), MaxShown)
}

// operandsIn returns the command, or the job file with its values, in the arguments of a launcher.
func operandsIn(arguments []string) []string {
	for i, argument := range arguments {
		if argument == "--" {
			return arguments[i+1:]
		}
		if !strings.HasPrefix(argument, "--") {
			return arguments[i:]
		}
	}
	return nil
}

// preamble matches the lines of a script that say nothing about its work.
var preamble = lazy.Regexp(`^(#.*|set -.*|)$`)

// firstLine returns the first line of a script that does something. An ellipsis stands for further ones.
func firstLine(script string) string {
	lines := task.Map(strings.Split(script, "\n"), strings.TrimSpace)
	working := slices.DeleteFunc(slices.Clone(lines), preamble().MatchString)
	switch len(working) {
	case 0:
		return clip.End(lines[0], MaxShown)
	case 1:
		return clip.End(working[0], MaxShown)
	}
	return clip.End(working[0]+" "+clip.Ellipsis, MaxShown)
}

// cronLine is a line of a crontab without its times.
type cronLine struct{ shell, script, input string }

// cronLine takes apart the command that cli/commands/crontab has made of a line. It reports false for other jobs, and if a person has changed the
// form of that command.
func (o Origin) cronLine() (line cronLine, found bool) {
	if o.Kind != Crontab || len(o.spec.Stages) != 1 {
		return line, false
	}
	words := task.Map(o.spec.Stages[0].Command, unescaped)
	if input, hasInput := cronInput(words); hasInput {
		line.input = input
		words = words[4:]
	}
	if len(words) > 0 && words[0] == "/usr/bin/env" {
		words = words[1:]
		for len(words) > 0 && strings.Contains(words[0], "=") {
			words = words[1:]
		}
	}
	if len(words) != 3 || words[1] != "-c" {
		return line, false
	}
	line.shell = words[0]
	line.script = strings.TrimPrefix(words[2], " ")
	line.script = strings.TrimPrefix(line.script, WaitAlways)
	line.script = strings.TrimPrefix(line.script, WaitAfterFailure)
	return line, true
}

// An import may put one of these traps before a line of a crontab, so that the shell waits for the commands in its background.
const (
	WaitAlways       = "trap wait EXIT; "
	WaitAfterFailure = "trap '[ $? = 0 ] || wait' EXIT; "
)

// cronInput returns the text that the first four words of a command pipe into the others.
func cronInput(words []string) (input string, found bool) {
	if len(words) < 4 || words[1] != "-c" || words[3] != "sh" {
		return "", false
	}
	printing, isPiped := strings.CutSuffix(words[2], ` | "$@"`)
	printf, err := runline.Split(printing)
	if !isPiped || err != nil || len(printf) != 3 || printf[0] != "printf" || printf[1] != "%s" {
		return "", false
	}
	return printf[2], true
}

// readOtherwise matches what a prompt reads in another way than a script: zsh knows no comments there, ! names an earlier command, and
// a character that is not visible gets lost.
var readOtherwise = lazy.Regexp(`(^|[\s;&|])#|![^\s=]|[^\pL\pM\pN\pP\pS ]`)

// forPrompt returns the script if a prompt would read it as cron's shell does, and otherwise a command that starts this shell.
func (l cronLine) forPrompt() string {
	isUsualShell := slices.Contains([]string{"sh", "bash", "dash", "ash"}, path.Base(l.shell))
	if isUsualShell && l.input == "" && !readOtherwise().MatchString(l.script) {
		return l.script
	}
	command := runline.Join([]string{l.shell, "-c", l.script})
	if l.input != "" {
		return runline.Join([]string{"printf", "%s", l.input}) + " | " + command
	}
	return command
}
