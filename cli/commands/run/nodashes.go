package run

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"

	"lanjobs/cli/command"
	"lanjobs/cli/commands/run/request"
	"lanjobs/cli/guess/cmdline"
	"lanjobs/cli/jobwork/loader"
	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/report"
	"lanjobs/task"
	"lanjobs/task/spec/jobfile"
	"lanjobs/task/spec/recipe"
	"lanjobs/task/text/paste"
)

// This file is for people who have left out the "--" before a command, so that its program is mistaken for a job file, and for
// those who add a list with :::.

// suggestList replaces the error about the operands if they have a list as GNU parallel takes it. Its advice corrects both mistakes at once.
func (e *Executor) suggestList(err error) error {
	name := e.request.Operands[0]
	_, isRecipe := recipe.Text(name)
	if isRecipe || loader.LooksLikeJobFile(name) || !cmdline.HasColons(e.request.Operands) {
		return err
	}
	meant := e.call.WithDashes()
	req, otherMistake := request.Read(meant)
	if otherMistake != nil {
		return err
	}
	marker, advice := cmdline.ColonsAdvice(meant, req)
	return e.call.Usage("a command needs -- before it, and %s starts no list here.\n%s%s", marker, exit.Indent, advice)
}

// suggestCommand adds a hint to the error of a job file, if its name may be that of a program.
func (e *Executor) suggestCommand(f *loader.File, err error) error {
	refused, isExplained := errors.AsType[*exit.Error](err)
	if !isExplained || refused.Cause != task.ErrInvalid || loader.LooksLikeJobFile(f.Name) || f.IsSlurmScript() {
		return err
	}
	info, unseen := os.Stat(e.call.Input.Path(f.Name))
	_, notInstalled := exec.LookPath(f.Name)
	switch {
	case unseen == nil && isProgram(f, info):
		refused.Detail = task.ShowFile(f.Name) + " is no job file."
		refused.Hint = e.runLocalProgram(f.Name).String()
	case !errors.Is(unseen, fs.ErrNotExist), f.IsRecipe && notInstalled != nil:
	default:
		refused.Hint = report.Typing(report.MeantProgram, e.call.AsCommand(e.request.Operands)).String()
		if near := command.Nearest(recipe.Names(), f.Name); near != "" && !f.IsRecipe {
			refused.Hint = "Did you mean " + near + "? " + refused.Hint
		}
	}
	return refused
}

// isProgram reports whether a file may be started, and does not look like a job. On some disks, all files may be started.
func isProgram(f *loader.File, info fs.FileInfo) bool {
	hasName := func(job jobfile.Outline) bool { return job.Name != "" }
	isExecutable := info.Mode().IsRegular() && info.Mode()&0o100 != 0
	return isExecutable && !hasJobKey(f.Text) && !slices.ContainsFunc(jobfile.Outlines(f.Text), hasName)
}

// hasJobKey reports whether a line of a text begins with a main key of a job file. The text need not be valid YAML.
func hasJobKey(text []byte) bool {
	for line := range bytes.Lines(text) {
		key, _, hasColon := bytes.Cut(line, []byte(":"))
		if hasColon && slices.Contains([]string{"name", "run", "stages"}, string(key)) {
			return true
		}
	}
	return false
}

// runLocalProgram returns the step that runs the file which the first operand names.
func (e *Executor) runLocalProgram(name string) report.Step {
	line, _ := e.call.WithDashes().RetypeWithout()
	words := e.call.FromFirstOperand()
	if filepath.Base(name) == name { // a bare name would be looked up on the PATH
		words[0] = "./" + name
	}
	return report.Typing(report.MeantProgram, paste.Words(slices.Concat(line, []string{"--"}, words)...))
}

// confirmColons shows the line that was probably meant if a command has a list as GNU parallel takes it, and asks whether to run it as it is
// typed. It returns an error if the answer is no.
func confirmColons(ctx context.Context, c *command.Call, req *request.Request) error {
	if !cmdline.HasColons(req.Command) {
		return nil
	}
	marker, advice := cmdline.ColonsAdvice(c, req)
	c.Report.Warn("lanjobs: %s starts no list here. It and all words after it would be arguments of the command.", marker)
	c.Report.Warn("%s%s", exit.Indent, advice)
	return c.ConfirmBriefly(ctx, "Run the command as you have typed it?", "the command runs as it is typed")
}
