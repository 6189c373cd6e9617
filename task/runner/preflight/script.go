package preflight

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path"
	"runtime"
	"slices"
	"strings"
	"sync"

	"lanjobs/task"
	"lanjobs/task/runner/files"
	"lanjobs/task/spec/shell"
)

// shellForm says how to run a script with a shell. The script is always passed as a file that only its user can read, because every user of
// the machine can see the arguments of a process.
type shellForm struct {
	programs []string  // names of the shell's program; the first installed one is used
	flags    []string  // arguments before the script file
	suffix   string    // file name extension that the shell requires
	begin    string    // text put before the script
	env      []task.KV // variables that the #! line sets
}

// shells lists the shells that a job file can name.
var shells = map[string]shellForm{
	"sh":      {programs: []string{"sh"}, flags: []string{"-e"}},
	"bash":    {programs: []string{"bash"}, flags: []string{"-e", "-o", "pipefail"}},
	"zsh":     {programs: []string{"zsh"}, flags: []string{"-e", "-o", "pipefail"}},
	"pwsh":    {programs: []string{"pwsh", "powershell"}, flags: []string{"-NoLogo", "-NoProfile", "-NonInteractive", "-ExecutionPolicy", "Bypass", "-Command"}, suffix: ".ps1", begin: byteOrderMark},
	"cmd":     {programs: []string{"cmd"}, flags: []string{"/d", "/c"}, suffix: ".cmd", begin: quietUTF8},
	"python3": {programs: []string{"python3"}, suffix: ".py"},
}

// byteOrderMark makes Windows PowerShell read a script as UTF-8 and not in the system's old code page.
const byteOrderMark = "\ufeff"

// quietUTF8 stops cmd from printing each command before it runs, and makes it read the script as UTF-8. By default cmd uses the system's
// old code page, which turns "Größe" into "GrÃ¶ÃŸe". Without a console chcp fails; ver then sets the exit code back to 0.
const quietUTF8 = "@echo off\nchcp 65001 >nul 2>&1\nver >nul\n"

// shellOf returns the interpreter of a stage's script on a system. The key shell chooses it, or else the script itself.
func shellOf(stage *task.StageSpec, goos string) (name string, form shellForm) {
	if !shell.Chooses(stage) {
		return stage.Shell, shells[stage.Shell]
	}
	if first, ok := shell.Shebang(stage.Run); ok {
		return first.Name(), formOf(first)
	}
	name = "sh"
	if goos == "windows" {
		name = "pwsh"
	}
	name = cmp.Or(shell.WrittenFor(stage), name)
	if name == "sh" {
		return name, strictShell(goos)
	}
	return name, shells[name]
}

// formOf returns how to run a script that has a #! line. A shell stops at the first failure, as in any other script. It gets no -u,
// which would fail scripts that work elsewhere.
func formOf(first shell.FirstLine) shellForm {
	form := shellForm{flags: first.Args, suffix: shells[first.Name()].suffix}
	switch {
	case slices.Contains(shells["pwsh"].programs, first.Name()):
		form = shells["pwsh"]
	case first.IsShell():
		long := 0 // bash takes flags such as --login only before the others
		for long < len(first.Args) && len(first.Args[long]) > 2 && strings.HasPrefix(first.Args[long], "--") {
			long++
		}
		form.flags = slices.Insert(slices.Clone(first.Args), long, "-e")
	}
	form.programs, form.env = []string{first.Program}, first.Env
	if inSystemFolder(first.Program) {
		form.programs = append(form.programs, first.Name())
	}
	if first.Name() == "pwsh" {
		form.programs = append(form.programs, "powershell")
	}
	return form
}

// inSystemFolder reports whether a program may be searched on the PATH if its path does not exist. Systems differ in which of these folders
// has a program. Any other folder is meant exactly, such as that of a virtual environment.
func inSystemFolder(program string) bool {
	return slices.Contains([]string{"/bin", "/usr/bin", "/usr/local/bin", "/opt/homebrew/bin"}, path.Dir(program))
}

// ScriptSuffixes returns every extension that a script file can have, including "".
var ScriptSuffixes = sync.OnceValue(func() []string {
	all := []string{""}
	for _, s := range shells {
		if !slices.Contains(all, s.suffix) {
			all = append(all, s.suffix)
		}
	}
	return all
})

// WriteScript writes the script of a stage and returns its path, or "" if the stage has a command instead.
func WriteScript(p files.Paths, stage *task.StageSpec) (string, error) {
	if stage.Run == "" {
		return "", nil
	}
	name, form := shellOf(stage, runtime.GOOS)
	file := p.Script + form.suffix
	script := form.begin + shell.Normalized(stage.Run)
	if name == "sh" || name == "bash" {
		script = form.begin + shell.Checked(stage)
	}
	switch form.suffix {
	case ".cmd":
		script = strings.ReplaceAll(script, "\n", "\r\n")
	case ".ps1":
		script = withNextItem(script) + powerShellEnd(script)
	}
	return file, os.WriteFile(file, []byte(script), 0o600)
}

// interpreter returns the program and arguments that run the script.
func (s *Request) interpreter(v *vars, dir string) (program string, args []string, err error) {
	name, form := shellOf(&s.Stage, runtime.GOOS)
	if form.programs == nil {
		return "", nil, cannotStart(127, "shell %q is not one of sh, bash, zsh, pwsh, cmd, python3", name)
	}
	v.setAll(form.env)
	last := s.Script
	if form.suffix == ".ps1" {
		last = powerShellLine(s.Script, s.Stage.Run)
	}
	for _, p := range form.programs {
		if program, err = s.look(search{name: p, vars: v, forScript: true}, dir); err == nil {
			return program, slices.Concat([]string{p}, form.flags, []string{last}), nil
		}
	}
	if s.Stage.AsksShell() != "" {
		need := task.Need{Kind: task.NeedShell, Name: name}
		return "", nil, Unmet(need, "%s: %v", need, err)
	}
	// This is no unmet need: the leader would not know what is missing, and would send the shard here again at once.
	if bad, ok := errors.AsType[*StartError](err); ok && shell.WrittenFor(&s.Stage) != "" {
		wanted := name
		if len(form.programs) == 1 {
			wanted = form.programs[0]
		}
		bad := *bad // other attempts may have got the same error
		bad.Text = fmt.Sprintf("the script is written for %s, but %s cannot start that: %s. To choose machines: placement: {programs: [%s]}; to choose another interpreter, set shell",
			name, s.Node, bad.Text, wanted)
		err = &bad
	}
	return "", nil, err
}
