package preflight

import (
	"slices"
	"strings"

	"lanjobs/task"
)

// This file has the shell of a script that names none: bash -euo pipefail, or sh -eu on a machine without bash.
//
// The script is written before its shell is found, which may happen in a container. So the script itself sets the options that only some
// shells have. It does that in its first line, so that its line numbers stay the same.

const (
	// bashOptions keep aliases, and -e inside $(…), as sh does. Before version 4.4, bash does that only in its mode for sh. The runner
	// reads the errors of bash, so they must be in English. LC_MESSAGES is not exported, and so changes no other program.
	bashOptions = `set -o pipefail; shopt -s expand_aliases inherit_errexit 2>/dev/null || set -o posix; LC_MESSAGES=${LC_MESSAGES:-C}; `
	shOptions   = `if (set -o pipefail) 2>/dev/null; then set -o pipefail; fi; `
)

// diesAtStop lets SIGTERM end bash without its EXIT trap, for as long as the script has no trap for that signal. The EXIT trap would run at
// once and with $? = 0, so it would publish half of a result, or delete the files of a program that is still saving. bash installs its
// handlers only for the first EXIT trap, and leaves out the signals that have a trap at that moment.
const diesAtStop = `trap : TERM; trap : EXIT; trap - TERM EXIT; `

// strictShell returns how to run a script for which shell.IsStrict is true.
func strictShell(goos string) shellForm {
	form := shellForm{programs: []string{"bash", "sh"}, flags: []string{"-eu"}}
	form.begin = `if [ "${BASH_VERSION-}" ]; then ` + bashOptions + diesAtStop + `else ` + shOptions + `fi; `
	if goos == "windows" { // the sh of Git is bash, and another bash may not know the paths of Windows
		form.programs = []string{"sh"}
	}
	return form
}

// taskEnviron returns the environment of a task. An item, a range or a planned time that the task lacks is unset, so that a script stops
// instead of working on an empty name. Other keys of the job have got "" for it before.
func (s *Request) taskEnviron(v *vars) []string {
	if _, isSet := v.get(task.GPUVar); !isSet {
		v.set(task.GPUVar, "")
	}
	hasRow := len(s.Stage.Columns) > 0 && s.Stage.Size == 0 // its only cell may be empty
	hasItem := s.Item != "" || hasRow
	return slices.DeleteFunc(v.environ(), func(entry string) bool {
		name, value, _ := strings.Cut(entry, "=")
		isOfSchedule := name == "LANJOBS_SCHEDULED_FOR" || name == "LANJOBS_AFTER_JOB_ID"
		mayLack := task.IsItemVar(name) && !hasItem || strings.HasPrefix(name, "LANJOBS_RANGE_") || isOfSchedule
		return mayLack && value == ""
	})
}
