package loader

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/guess/slurm"
	"lanjobs/cli/terminal/exit"
	"lanjobs/task"
	"lanjobs/task/text/lazy"
	"lanjobs/task/text/paste"
)

// This file tells people who bring a script for Slurm's sbatch how to run it.

// beginsAsYAML matches a text whose first line after the comments belongs to a job file.
var beginsAsYAML = lazy.Regexp(`\A\x{feff}?(\s*#.*\n)*\s*(---|\{\s*["']?\w+["']?\s*:|["']?\w+["']?:(\s|$))`)

// slurmScript returns the script for Slurm in a file that has failed as a job file, or nil. #SBATCH is a valid comment in a job file.
func (f *File) slurmScript() *slurm.Script {
	name := f.Name
	switch {
	case name == "-":
		name = "SCRIPT"
	case LooksLikeJobFile(name):
		return nil
	}
	if beginsAsYAML().Match(f.Text) {
		return nil
	}
	return slurm.Parse(name, string(f.Text))
}

// IsSlurmScript reports whether a file that has failed as a job file is a script for Slurm. Its error then says how to run it.
func (f *File) IsSlurmScript() bool { return f.slurmScript() != nil }

// explainSlurmFile returns the error text for a script for Slurm that was given as a job file, or "" for any other file.
func explainSlurmFile(c *command.Call, f *File) string {
	s := f.slurmScript()
	if s == nil {
		return ""
	}
	info, err := os.Stat(c.Input.Path(f.Name))
	isExecutable := err == nil && info.Mode()&0o100 != 0
	flags, args := runFlagsFor(c, f)
	words := slices.Concat(s.Command(isExecutable), args)
	var keys []string
	for _, word := range flags {
		key, _, _ := strings.Cut(strings.TrimPrefix(word, "--set="), "=")
		keys = append(keys, key)
	}
	if len(c.RetypeOnly("here", "local", "on", "require", "workdir")) == 0 { // under Slurm, all machines share the folder
		flags = append(flags, "--here")
	}
	advice := s.Advise(slurm.Line{Keys: keys, Dir: c.Input.Dir, MayBePipe: paste.Here() == paste.Unix})
	return task.ShowFile(f.Name) + " is no job file.\n" + exit.Indent + slurm.Explain(s, advice, slurm.TypedLine{Flags: flags, Command: words})
}

// runFlagsFor returns the beginning of the line of lanjobs run that stands for the typed one, and the arguments of the script.
func runFlagsFor(c *command.Call, f *File) (flags, args []string) {
	if c.Command.Line {
		flags, _ = c.WithDashes().RetypeWithout()
		return flags, c.FromFirstOperand()[1:]
	}
	flags = append([]string{"lanjobs", "run"}, c.RetypeOnly("set", "dry-run", "cluster", "data-dir")...)
	if len(c.RetypeOnly("wait")) == 0 {
		flags = append(flags, "--detach")
	}
	extension := filepath.Ext(f.Name)
	isAnotherJob := func(word string) bool {
		return LooksLikeJobFile(word) || extension != "" && filepath.Ext(word) == extension
	}
	if !slices.ContainsFunc(f.following, isAnotherJob) {
		args = f.following
	}
	return flags, args
}
