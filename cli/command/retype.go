package command

import (
	"runtime"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/spec/jobfile"
	"lanjobs/task/spec/origin"
	"lanjobs/task/spec/shell"
	"lanjobs/task/text/paste"
)

// This file rebuilds the user's line for a message that says what to type instead.

// Retype returns the command and its flags with the meaning that they were typed with, followed by other words.
func (c *Call) Retype(words ...string) []string {
	return slices.Concat(strings.Fields(c.Path), c.retypeFlags(c.Words), words)
}

// RetypeOnly returns those of the named flags that were typed, for a line with another command.
func (c *Call) RetypeOnly(names ...string) []string {
	isOther := func(word string) bool {
		name, _, _ := strings.Cut(strings.TrimPrefix(word, "--"), "=")
		return word != "--" && !slices.Contains(names, name)
	}
	return c.retypeFlags(slices.DeleteFunc(slices.Clone(c.Words), isOther))
}

// RetypeWithout returns the words of the command and its flags, without the named flags. It also returns the operands, with the "--" of a
// command.
func (c *Call) RetypeWithout(names ...string) (line, operands []string) {
	end := slices.Index(c.Words, "--")
	flags := slices.DeleteFunc(slices.Clone(c.Words[:end+1]), func(word string) bool {
		name, _, _ := strings.Cut(word[len("--"):], "=")
		return slices.Contains(names, name)
	})
	return slices.Concat(strings.Fields(c.Path), c.retypeFlags(flags)), slices.Clone(c.Words[end+1:])
}

// AsCommand returns the marked line that runs the operands as a program. All words from the first operand on are that program's, also
// those that look like flags of lanjobs.
func (c *Call) AsCommand(operands []string) string {
	if !c.Command.Line {
		return paste.Command("lanjobs run -- %s", withShell(operands))
	}
	line, words := c.WithDashes().RetypeWithout()
	return paste.Words(slices.Concat(line, words)...)
}

// WithDashes returns the call for the line with "--" before its first operand. It can be parsed and retyped, but not run.
func (c *Call) WithDashes() *Call {
	flags, at := c.beforeOperands()
	words := slices.Concat(flags, []string{"--"}, withShell(c.AsTyped[at:]))
	return &Call{Command: c.Command, Path: c.Path, Words: words, Screen: c.Screen, Report: c.Report, Input: c.Input, Machine: c.Machine}
}

// FromFirstOperand returns the first operand and all that was typed after it.
func (c *Call) FromFirstOperand() []string {
	_, at := c.beforeOperands()
	return slices.Clone(c.AsTyped[at:])
}

// beforeOperands returns the flags before the first operand as Sort does, and the place of that operand in AsTyped.
func (c *Call) beforeOperands() (flags []string, at int) {
	flags = []string{"--"}
	for i := range c.AsTyped {
		sorted, _, err := c.Command.Sort(c.AsTyped[:i+1])
		if err != nil { // the value of a flag follows
			continue
		}
		if hasOperand := slices.Index(sorted, "--") < len(sorted)-1; hasOperand {
			break
		}
		flags, at = sorted, i+1
	}
	return flags, at
}

// withShell lets a shell run a whole line that was given as one word, such as 'ls | wc'.
func withShell(words []string) []string {
	isLine := len(words) == 1 && strings.ContainsAny(words[0], " |;&<>")
	if !isLine || runtime.GOOS == "windows" {
		return words
	}
	return append(shell.Runner(words[0]), words[0])
}

// retypeFlags returns the flags in a result of Sort. It says so if it must leave out a value.
func (c *Call) retypeFlags(sorted []string) (line []string) {
	for _, word := range sorted[:slices.Index(sorted, "--")] {
		name, value, _ := strings.Cut(word[len("--"):], "=")
		flag := task.KV{Name: name, Value: value}
		key, variable, text := variableOf(flag)
		switch {
		case text == "" || !c.maySpillSecret(variable, text):
		case key == "env."+variable && task.EscapeVars(c.Machine.Getenv(variable)) == text: // this means the same
			flag.Value = key
		case !c.Screen.ErrTTY:
			flag.Value = key
			c.Report.Warn("lanjobs: note: the line below lacks the value of --set %s, which may be a secret. Add it again.", paste.Quote(key))
		}
		line = append(line, c.Command.wordsOf(flag)...)
	}
	return line
}

// maySpillSecret reports whether the value of an environment variable should stay out of a log. In a task, such as the launcher of a
// schedule, the line has values that nobody has typed.
func (c *Call) maySpillSecret(variable, value string) bool {
	inTask := c.Machine.Getenv("LANJOBS_JOB_ID") != ""
	mayBePrivate := inTask && !origin.IsPublic(variable)
	return jobfile.LooksSecret(variable) || origin.HasPasswordInURL(value) || mayBePrivate
}
