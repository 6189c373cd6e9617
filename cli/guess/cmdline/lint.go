package cmdline

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/commands/run/request"
	"lanjobs/cli/guess"
	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/report"
	"lanjobs/task"
)

// This file words the findings of package guess for a typed line: their fixes are flags.

// LintNotes returns the findings of a line with their fixes. namesUnsent says that another note has named the files which the tasks lack.
func LintNotes(c *command.Call, req *request.Request, cluster guess.Cluster, spec *task.Spec, makesSchedule, namesUnsent bool) (notes []string) {
	job := &guess.Job{Spec: spec, MakesSchedule: makesSchedule, Cluster: func() guess.Cluster { return cluster }}
	if !request.IsLauncher(c) {
		job.Getenv = c.Machine.Getenv
	}
	for _, f := range job.Findings() {
		switch {
		case isUnsent(f) && namesUnsent:
		case f.Kind == guess.ActivePython:
			notes = append(notes, strings.Join(append([]string{f.What}, pythonSteps(req, job, f.Names[0])...), "\n"+exit.Indent))
		default:
			f.Step = stepFor(req, f)
			notes = append(notes, f.String())
		}
	}
	return notes
}

// ExpandedNotes is for a schedule whose command has the files that a pattern matches today.
func ExpandedNotes(req *request.Request) []string {
	pattern := guess.ExpandedPattern(req.Dir, req.Command[1:])
	if pattern == "" {
		return nil
	}
	return []string{fmt.Sprintf("every run will get the same names. If your shell has filled in %s, let each run do that: put the command into sh -c '…'", pattern)}
}

// stepFor returns the flags that fix a finding, or no step if there are none.
func stepFor(req *request.Request, f guess.Finding) report.Step {
	maySend := !req.Sets("files") // it excludes --files
	switch {
	case f.Kind == guess.ShellVariables:
		return report.Adding(report.PassVariables, guess.SetFlags(f.Names)...)
	case f.Kind == guess.SharedPython && !req.Sets("setup") && req.Needs.Setup == "" && req.Folder() == "":
		return report.Adding(report.MakePython, "--setup", guess.PythonSetup(f.Names...))
	case f.Kind == guess.UnsentForSetup && !req.Sets("setup_files"):
		return report.Adding(report.SendFiles, eachWith("--setup-files", f.Names)...)
	case isUnsent(f) && maySend:
		return report.Adding(sendingKind(f), eachWith("--files", f.Names)...)
	}
	return report.Step{}
}

// eachWith returns the values, each preceded by flag.
func eachWith(flag string, values []string) (words []string) {
	for _, value := range values {
		words = append(words, flag, value)
	}
	return words
}

// pythonSteps returns the ways in which tasks get an environment. program is a path in the active one.
func pythonSteps(req *request.Request, job *guess.Job, program string) []string {
	path := fmt.Sprintf("env.PATH=%s%c${PATH}", task.EscapeVars(filepath.Dir(program)), os.PathListSeparator)
	steps := []string{report.Adding(report.UseOwnPython, "--set", path).String()}
	maySendFolder := !req.Place.Here && req.Place.Workdir == nil && !req.Sets("files", "setup_files")
	if !maySendFolder || !job.HasRequirements() {
		return steps
	}
	setup := guess.PythonSetup("-r", guess.Requirements)
	return append(steps, report.Adding(report.MakePython, "--files", ".", "--setup-files", guess.Requirements, "--setup", setup).String())
}
