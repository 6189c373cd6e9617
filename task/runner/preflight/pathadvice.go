package preflight

import (
	"fmt"
	"strings"

	"lanjobs/task/spec/shell"
	"lanjobs/task/system/mswin"
)

// programAdvice says what to do about a program that is not on the PATH. isInFolder means that the task's folder has it. Only cmd looks
// there by itself.
func programAdvice(goos, program string, isInFolder bool) string {
	switch {
	case goos == "windows" && mswin.IsCmdBuiltin(program):
		return fmt.Sprintf("It is a command of cmd: write %s %s", lineRunner(goos, program), program)
	case goos == "windows" && isInFolder:
		return `For the file in the task's folder, write .\` + program
	case isInFolder:
		return "For the file in the task's folder, write ./" + program
	}
	return addFolder(goos)
}

// addFolder tells the user how a typed command or a job file adds a folder to the PATH of a machine with this system.
//
// The reader's shell is unknown, but bash, zsh and PowerShell read these single quotes alike. The folder goes last: if the job also runs
// on a system with the other separator, that spoils only the last folder there, and not the one with the shell.
func addFolder(goos string) string {
	where, path := "", "${PATH}:${HOME}/bin"
	if goos == "windows" { // it has no HOME, and YAML would read \b as a backspace
		where, path = " on Windows", "${PATH};${USERPROFILE}/bin"
	}
	return fmt.Sprintf(`Install it, or add its folder%s with --set 'env.PATH=%s'. In a job file: env: {PATH: "%[2]s"}`, where, path)
}

// lineRunner returns the words that make a shell of a system run the line that follows them.
func lineRunner(goos, line string) string {
	if goos == "windows" {
		return "cmd /c"
	}
	return strings.Join(shell.Runner(line), " ")
}
