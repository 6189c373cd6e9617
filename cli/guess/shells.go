package guess

import (
	"fmt"
	"path"
	"slices"

	"lanjobs/task"
	"lanjobs/task/spec/shell"
	"lanjobs/task/text/paste"
)

// This file is for scripts that sh runs differently than their author expects, often with exit code 0.

const changeFirstLine = "Make its first line #!/usr/bin/env bash"

// ifPlainSh returns an advice, or "" if the interpreter does not need it.
func ifPlainSh(interpreter, advice string) string {
	if listed("sh dash", path.Base(interpreter)) {
		return advice
	}
	return ""
}

// readingOfKey returns how the script or the setup of a stage gets run.
func readingOfKey(st *task.StageSpec, text string) reading {
	name, advice := "the script", "Write  shell: bash"
	if text != st.Run {
		name = "setup"
	}
	if checksPipes(st, text) {
		return reading{name: name, pipefail: true}
	}
	_, hasFirstLine := shell.Shebang(text)
	choosesItself := hasFirstLine && st.Shell != "sh"
	if choosesItself || st.Run == "" { // a command has no key shell
		advice = changeFirstLine
	}
	return reading{name: name, toBash: ifPlainSh(shell.LanguageOf(st, text), advice), pipefail: listed("bash zsh", st.Shell)}
}

// checksPipes reports whether the script or the setup of a stage gets the rule for pipes.
func checksPipes(st *task.StageSpec, text string) bool {
	if text == st.Run {
		return shell.ChecksPipes(st)
	}
	return shell.ChecksPipes(new(shell.SetupOf(st)))
}

// bashUse is a text that plain sh runs, although it has words of bash.
type bashUse struct {
	reading
	words []string
}

// bashWords is silent where sh may well know those words: in an image, and on macOS and Windows, where it is bash.
func (s *stage) bashWords() (all []Finding) {
	isForOtherSystem := slices.ContainsFunc(s.Require, func(r task.Requirement) bool {
		return r.Label == "os" && !r.Accepts("linux", true)
	})
	if s.Image != "" || isForOtherSystem {
		return nil
	}
	for _, u := range slices.Concat(s.setup.bashUses, s.run.bashUses) {
		all = append(all, Finding{What: fmt.Sprintf("%s uses %s, which sh lacks on many machines. %s", u.name, shortList(u.words), u.toBash)})
	}
	return all
}

// swallowedList is for a helper that takes the remaining lines of a loop for the text of its checkpoint.
func (s *stage) swallowedList() []Finding {
	swallows := func(c call) bool {
		return c.Input == shell.LoopInput && c.name() == "lanjobs" && slices.Equal(c.args(), []string{"task", "checkpoint"})
	}
	if !slices.ContainsFunc(s.run.calls, swallows) {
		return nil
	}
	return []Finding{{What: `the checkpoint reads its text from standard input, so it swallows the remaining lines of "while read". For no text, write: ` +
		paste.Line("lanjobs task checkpoint </dev/null")}}
}
