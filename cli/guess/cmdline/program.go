package cmdline

import (
	"cmp"
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/commands/run/request"
	"lanjobs/cli/terminal/report"
	"lanjobs/task/spec/mentions"
	"lanjobs/task/system/mswin"
)

// windowsPrograms are the extensions of the files that Windows can start.
var windowsPrograms = []string{".exe", ".cmd", ".bat", ".com"}

// ProgramStep is for a program that no machine has on its PATH, if it is a file of the folder or a part of cmd. onWindows says whether
// one of these machines has Windows.
func ProgramStep(c *command.Call, req *request.Request, onWindows bool) report.Step {
	program := req.Command[0]
	if onWindows && mswin.IsCmdBuiltin(program) {
		return request.Correction{Command: append([]string{"cmd", "/c"}, req.Command...)}.Step(report.RunInCmd, c, req)
	}
	file := filepath.Join(cmp.Or(req.Folder(), req.Dir), program)
	isNamedWith := func(extension string) bool {
		return mentions.IsRegular(file+extension) || mentions.IsRegular(file) && strings.EqualFold(filepath.Ext(file), extension)
	}
	switch {
	case onWindows && slices.ContainsFunc(windowsPrograms, isNamedWith):
		program = `.\` + program
	case mentions.IsRegular(file) && isExecutable(file):
		program = "./" + program
	default:
		return report.Step{}
	}
	return request.Correction{Command: append([]string{program}, req.Command[1:]...)}.Step(report.RunFileHere, c, req)
}
