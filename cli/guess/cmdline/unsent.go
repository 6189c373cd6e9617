package cmdline

import (
	"os"
	"path/filepath"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/commands/run/request"
	"lanjobs/cli/guess"
	"lanjobs/cli/terminal/report"
	"lanjobs/task"
	"lanjobs/task/spec/shell"
	"lanjobs/task/text/paste"
)

// This file is for a command that cannot start, or has failed, in a private folder. It gives the whole line that sends the missing files.

// UnsentProgram is for a program such as ./clean.sh that is not sent.
func UnsentProgram(c *command.Call, req *request.Request, spec *task.Spec) guess.Finding {
	if !lacksProgram(req, spec) {
		return guess.Finding{}
	}
	return WithCorrectedLine(c, req, unsentFiles(req, spec))
}

// lacksProgram reports whether the program is a file of the current folder that the tasks do not get.
func lacksProgram(req *request.Request, spec *task.Spec) bool {
	program := req.Command[0]
	return strings.Contains(filepath.ToSlash(program), "/") && unsentFiles(req, spec).Sends(program)
}

// unsentFiles finds the files that the tasks lack, if they start in a private folder.
func unsentFiles(req *request.Request, spec *task.Spec) guess.Finding {
	if req.Folder() != "" {
		return guess.Finding{}
	}
	return (&guess.Job{Spec: spec}).Unsent()
}

// WithCorrectedLine adds the step that sends the files of a finding. If one of them is the program, the line also lets it start.
func WithCorrectedLine(c *command.Call, req *request.Request, found guess.Finding) guess.Finding {
	if !isUnsent(found) || req.Sets("files") { // it excludes --files
		found.Step = stepFor(req, found)
		return found
	}
	fix := request.Correction{With: eachWith("--files", found.Names)}
	program := req.Command[0]
	startsByItself := found.Sends(program) && c.Machine.GOOS != "windows"
	if startsByItself && lacksShebang(req.Dir, program) {
		fix.Command = append([]string{"sh"}, req.Command...)
	}
	step := fix.Step(sendingKind(found), c, req)
	needsMode := startsByItself && fix.Command == nil && !isExecutable(filepath.Join(req.Dir, program))
	switch {
	case !needsMode:
	case step.Use == report.AsLine && step.Command != "":
		step.Command = paste.Command("chmod +x %s && %s", program, paste.Raw(step.Command))
	default:
		found.What += " The program must also be executable."
	}
	found.Step = step
	return found
}

func isUnsent(found guess.Finding) bool {
	return found.Kind == guess.UnsentFiles || found.Kind == guess.UnsentForItems
}

func sendingKind(found guess.Finding) report.StepKind {
	if found.Kind == guess.UnsentForItems {
		return report.SendItems
	}
	return report.SendFiles
}

// lacksShebang reports whether a file is a script for sh without a #! line. A shell starts such a file, but the system does not.
func lacksShebang(dir, name string) bool {
	if filepath.Ext(name) != ".sh" {
		return false
	}
	text, _ := os.ReadFile(filepath.Join(dir, name)) // the upload reports a file that cannot be read
	_, found := shell.Shebang(string(text))
	return !found
}

func isExecutable(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode()&0o100 != 0
}
