package jobs

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/task"
	"lanjobs/task/itemlist"
)

// missingWorkdirLevel is the level at which machines know the key missing_workdir.
const missingWorkdirLevel = 4

// chooseWorkdir decides where a command runs. Unless files are sent, that is the current directory, which other machines may lack.
// A command that depends on it then goes to another machine. A list or --all is meant for all machines, so they use a private directory.
func (f *commandFile) chooseWorkdir(ctx context.Context, c *command.Call, list *itemlist.List) {
	switch dir := c.Flags.String("workdir"); {
	case dir != "" && !strings.HasPrefix(dir, "${"):
		f.Workdir = c.Input.Path(dir)
		return
	case c.Flags.IsSet("workdir"):
		f.Workdir = dir
		return
	case len(f.Files)+len(f.Results)+len(f.OptionalResults) > 0:
		return
	}
	f.Workdir = c.Input.Dir
	anywhere := f.Broadcast || list != nil && len(f.Shards.Files) == 0 && !namesLocalFile(c.Input, c.After) && !listsLocalFiles(c.Input, list)
	if c.Flags.Bool("local") || !anywhere && (len(f.Shards.Files) > 0 || c.Flags.IsSet("on")) {
		return
	}
	switch v := c.API.Status(ctx); {
	case v == nil, len(v.Nodes) < 2 && !anywhere:
	case v.Level >= missingWorkdirLevel && anywhere:
		f.MissingWorkdir = task.WorkdirPrivate
	case v.Level >= missingWorkdirLevel:
		f.MissingWorkdir = task.WorkdirElsewhere
	case anywhere:
		f.Workdir = ""
		c.Screen.Say("lanjobs: until all machines are upgraded, the command runs in a private directory, and files that it writes there are deleted. To keep them, add --results GLOB or --workdir .")
	}
}

func isLocalFile(in *command.Input, name string) bool {
	if name == "" || filepath.IsAbs(name) {
		return false
	}
	_, err := os.Lstat(in.Path(name))
	return err == nil
}

// namesLocalFile reports whether a command seems to need something in the current directory, such as its script or a folder for its output.
func namesLocalFile(in *command.Input, words []string) bool {
	args := words
	if !strings.ContainsAny(words[0], `/\`) { // the program is on PATH
		args = words[1:]
	}
	parts := strings.FieldsFunc(strings.Join(args, " "), func(r rune) bool { return strings.ContainsRune(" \t\n\"'=<>|;&()", r) })
	return slices.ContainsFunc(slices.Concat(args, parts), func(name string) bool {
		folder, _, _ := strings.Cut(name, "/")
		return isLocalFile(in, name) || isLocalFile(in, folder)
	})
}

// listsLocalFiles reports whether most of the first items name files in the current directory, or have a cell that does.
func listsLocalFiles(in *command.Input, list *itemlist.List) bool {
	sample, found := list.Items[:min(len(list.Items), 20)], 0
	for _, item := range sample {
		cells := []string{item}
		if len(list.Columns) > 0 {
			cells = task.SplitRow(item)
		}
		if slices.ContainsFunc(cells, func(name string) bool { return isLocalFile(in, name) }) {
			found++
		}
	}
	return 2*found > len(sample)
}
