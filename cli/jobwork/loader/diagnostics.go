package loader

import (
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/jobwork/sbatch"
	"lanjobs/cli/terminal/exit"
	"lanjobs/task"
	"lanjobs/task/spec/jobfile"
	"lanjobs/task/spec/recipe"
)

// RenderDiagnostics formats the errors of a job file. If a value is wrong, it lists the parameters.
func RenderDiagnostics(c *command.Call, f *File, diags []task.Diagnostic) string {
	text := jobfile.Render(f.Name, diags)
	if len(f.Params) > 0 && slices.ContainsFunc(diags, jobfile.IsAboutValue) {
		text += "\n" + usageOf(c.Path, f)
	} else if _, is := recipe.Text(f.Name); is && !f.IsRecipe {
		text += fmt.Sprintf("The file %s hides the recipe of that name. For the recipe, rename the file or work in another folder.", f.Name)
	} else if !LooksLikeJobFile(f.Name) {
		text += sbatch.Hint(string(f.Text))
	}
	return strings.TrimRight(text, "\n")
}

// Unreadable returns the text of the error for a job file that cannot be read.
func Unreadable(name string, err error) string {
	hint := ""
	path, hasPath := errors.AsType[*fs.PathError](err)
	switch {
	case name == "":
		return "the file name is empty\n        is a shell variable unset? Write the name of a job file, or - for standard input"
	case errors.Is(err, command.ErrDirectory):
		hint = "\n        name a job file in that directory"
	case errors.Is(err, fs.ErrNotExist) && hasPath && path.Path != name:
		hint = "\n        looked for " + task.ShowFile(path.Path)
	}
	if hasPath {
		err = path.Err
	}
	return fmt.Sprintf("%s: cannot be read: %v%s", name, err, hint)
}

// BadJobFile returns the error for the text of some errors in a job file.
func BadJobFile(text string) error {
	return &exit.Error{Code: exit.BadUsage, Bare: true, Detail: strings.TrimRight(text, "\n"), Cause: task.ErrInvalid}
}

// ErrNothingLeft means that --skip-existing has skipped all items, or that the list of a scheduled line is empty.
var ErrNothingLeft = errors.New("all results exist")
