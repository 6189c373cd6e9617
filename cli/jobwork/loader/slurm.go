package loader

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"lanjobs/cli/command"
	"lanjobs/cli/terminal/exit"
	"lanjobs/cli/terminal/report"
	"lanjobs/task"
	"lanjobs/task/spec/slurm"
	"lanjobs/task/text/lazy"
	"lanjobs/task/text/paste"
	"lanjobs/task/text/wording"
)

// This file tells people who bring a script for Slurm's sbatch how to run it.

// SlurmLine is the line of lanjobs run to which advice about a script for Slurm is added.
type SlurmLine struct {
	Flags   []string // begins with "lanjobs run"
	Command []string
	Use     report.Use
}

// mostOptions is how many options or variables a sentence names.
const mostOptions = 20

// ExplainSlurm returns the sentences that say what a script lacks, and the line that supplies it.
func ExplainSlurm(s *slurm.Script, a *slurm.Advice, line SlurmLine) string {
	list := func(items []string) string {
		return wording.FirstFew(task.Map(items, printable), mostOptions, ", ")
	}
	all := []string{cmp.Or(task.ShowFile(s.Name), "the command") + " is written for Slurm."}
	if len(a.Ignored) > 0 {
		all[0] += " lanjobs ignores its #SBATCH lines: " + list(a.Ignored) + "."
	}
	if len(a.Empty) > 0 {
		all = append(all, "It reads what only Slurm sets: $"+wording.FirstFew(a.Empty, mostOptions, ", $")+".")
	}
	if s.IsWindowsText {
		all = append(all, "First save it with Unix line ends (LF) and without a byte order mark, or it cannot run.")
	}
	if a.IsExample {
		all = append(all, "No #SBATCH line has --array, so put your own indexes in the place of 1 to 4.")
	}
	changesNothing := len(a.Flags) == 0 && len(a.Unknown) > 0
	if a.NeedsList {
		all = append(all, fmt.Sprintf("For an array, write its indexes into a file, one on each line. Then use --lines FILE, and put env '%s={}' before the command.", slurm.IndexVar))
	} else if !changesNothing {
		all = append(all, line.with(a).String())
	}
	for _, variable := range a.Unknown {
		all = append(all, fmt.Sprintf("lanjobs has nothing like $%s. Give it a value with --set env.%[1]s=VALUE.", variable))
	}
	if len(a.LeftOut) > 0 {
		all = append(all, "Left out: "+list(a.LeftOut)+".")
	}
	if len(a.Programs) > 0 {
		all = append(all, "It also calls what lanjobs does not provide: "+list(a.Programs)+".")
	}
	return strings.Join(all, "\n"+exit.Indent)
}

// printable returns a text of a script without the control characters that would move the cursor.
func printable(text string) string {
	quoted := strconv.Quote(text)
	return quoted[1 : len(quoted)-1]
}

// with returns the step that runs the corrected line.
func (line SlurmLine) with(a *slurm.Advice) report.Step {
	text := paste.Join(slices.Concat(line.Flags, a.Flags, []string{"--"}, a.Prefix, line.Command))
	if a.Pipe != "" {
		text = a.Pipe + " | " + text
	}
	return report.Step{Kind: report.RunLikeSbatch, Use: line.Use, Command: paste.Line(text)}
}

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
	return task.ShowFile(f.Name) + " is no job file.\n" + exit.Indent + ExplainSlurm(s, advice, SlurmLine{Flags: flags, Command: words})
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
