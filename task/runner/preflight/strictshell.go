package preflight

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"lanjobs/task"
	"lanjobs/task/runner/output"
	"lanjobs/task/spec/shell"
	"lanjobs/task/text/lazy"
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

// diesAtStop lets SIGTERM end bash without its EXIT trap, as it ends dash. That trap would run at once and with $? = 0, so it would publish
// half of a result, or delete the files of a program that is still saving. bash installs its handlers only for the first EXIT trap, and
// leaves out the signals that have a trap at that moment. The script can still set its own trap for SIGTERM.
const diesAtStop = `trap : TERM; trap : EXIT; trap - TERM EXIT; `

// CutSubshellNote follows "SCRIPT: line N: " in the log if a pipeline has ended a subshell whose failure the script does not notice.
const CutSubshellNote = "a pipeline has failed, and the rest of its subshell did not run"

// The parts of pipeTrap. Of a failed subshell, the script's shell sees only the text of the command, such as n=$(a | b).
const (
	noteFailure    = `_codes=${PIPESTATUS[*]} _command=$BASH_COMMAND; ` // bash 3.2 changes BASH_COMMAND inside a trap
	endsShell      = `$- = *e* && ${BASH_SOURCE-} = "$0"`
	lastSucceeded  = `$_codes = *" 0"`
	pipeInSubshell = `${_command%% *} = *\(* && $_command = *[!\|]\|[!\|]*`
	noteScript     = `[[ $BASH_SUBSHELL = 0 && ` + endsShell + ` && ( ` + lastSucceeded + ` || ` + pipeInSubshell + ` ) ]] && ` +
		`echo "` + output.FailedPipeNote + `$LINENO]" >&2 || :`
	noteSubshell = `; [[ $BASH_SUBSHELL != 0 && ` + endsShell + ` && ` + lastSucceeded + ` && " %s " = *" $LINENO "* ]] && ` +
		`echo "$0: line $LINENO: ` + CutSubshellNote + `" >&2 || :`
)

// pipeTrap prints a note if a pipeline fails although its last command may have succeeded. Such a failure often prints nothing else, as with
// a grep that finds no match. A subshell prints it only in the lines of shell.CuttingPipelines.
func pipeTrap(script string) string {
	action := noteFailure + noteScript
	if lines := shell.CuttingPipelines(script); len(lines) > 0 {
		action += fmt.Sprintf(noteSubshell, strings.Join(task.Map(lines, strconv.Itoa), " "))
	}
	return `set -E; trap '` + action + `' ERR; `
}

// errorTrap matches the name of the trap. With set -E, a script's own one would run again in each subshell.
var errorTrap = lazy.Regexp(`\bERR\b`)

// strictShell returns how to run a script for which shell.IsStrict is true.
func strictShell(script, goos string) shellForm {
	inBash := bashOptions + diesAtStop
	if strings.Contains(script, "|") && !errorTrap().MatchString(script) {
		inBash += pipeTrap(script)
	}
	form := shellForm{programs: []string{"bash", "sh"}, flags: []string{"-eu"}}
	form.begin = `if [ "${BASH_VERSION-}" ]; then ` + inBash + `else ` + shOptions + `fi; `
	if goos == "windows" { // the sh of Git is bash, and another bash may not know the paths of Windows
		form.programs = []string{"sh"}
	}
	return form
}

// strictEnviron returns the environment of a task of a strict stage. An item or a range that the task lacks is unset, so that a script stops
// instead of working on an empty name. Other keys of the job have got "" for it before.
func (s *Request) strictEnviron(v *vars) []string {
	if _, isSet := v.get(task.GPUVar); !isSet {
		v.set(task.GPUVar, "")
	}
	hasRow := len(s.Stage.Columns) > 0 && s.Stage.Size == 0 // its only cell may be empty
	hasItem := s.Item != "" || hasRow
	return slices.DeleteFunc(v.environ(), func(entry string) bool {
		name, value, _ := strings.Cut(entry, "=")
		mayLack := task.IsItemVar(name) && !hasItem || strings.HasPrefix(name, "LANJOBS_RANGE_")
		return mayLack && value == ""
	})
}
