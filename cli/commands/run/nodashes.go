package run

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"os/exec"

	"lanjobs/cli/command"
	"lanjobs/cli/commands/run/request"
	"lanjobs/cli/guess/cmdline"
	"lanjobs/cli/jobwork/loader"
	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/report"
	"lanjobs/task"
	"lanjobs/task/spec/recipe"
)

// This file explains two mistakes: a missing "--" before the command, which makes its program look like a job file, and a list in GNU
// parallel's ::: syntax.

// explainColonList replaces err if the operands are a command with a ::: list and no "--". The new error corrects both mistakes at once.
func (e *Executor) explainColonList(err error) error {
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

// suggestMissingDashes adds a hint to the error from loading a job file, if the file's name may be a program that lacks the "--" before
// it.
func (e *Executor) suggestMissingDashes(f *loader.File, err error) error {
	refused, isExplained := errors.AsType[*exit.Error](err)
	if !isExplained || refused.Cause != task.ErrInvalid || loader.LooksLikeJobFile(f.Name) {
		return err
	}
	info, unseen := os.Stat(e.call.Input.Path(f.Name))
	_, notInstalled := exec.LookPath(f.Name)
	switch {
	case unseen == nil && cmdline.IsProgram(f.Text, info):
		refused.Detail = task.ShowFile(f.Name) + " is no job file."
		refused.Hint = cmdline.RunLocalProgram(e.call, f.Name).String()
	case !errors.Is(unseen, fs.ErrNotExist), f.IsRecipe && notInstalled != nil:
	default:
		refused.Hint = report.Typing(report.MeantProgram, e.call.AsCommand(e.request.Operands)).String()
		if near := command.Nearest(recipe.Names(), f.Name); near != "" && !f.IsRecipe {
			refused.Hint = "Did you mean " + near + "? " + refused.Hint
		}
	}
	return refused
}

// confirmColonList warns if a command contains a ::: list, shows the command that was probably meant, and asks whether to run it as typed.
// It returns an error if the user declines. If nobody answers, the command runs.
func confirmColonList(ctx context.Context, c *command.Call, req *request.Request) error {
	if !cmdline.HasColons(req.Command) {
		return nil
	}
	marker, advice := cmdline.ColonsAdvice(c, req)
	c.Report.Warn("lanjobs: %s starts no list here. It and all words after it would be arguments of the command.", marker)
	c.Report.Warn("%s%s", exit.Indent, advice)
	return c.ConfirmBriefly(ctx, "Run the command as you have typed it?", "the command runs as it is typed")
}
