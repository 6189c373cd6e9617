package guess

import (
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/spec/mentions"
	"lanjobs/task/spec/shell"
	"lanjobs/task/text/paste"
)

// choosesPrograms reports whether the author of a stage has said where its programs come from.
func (s *stage) choosesPrograms() bool {
	return s.Image != "" || s.setsVariable("PATH") || s.run.setsPath
}

// activePython is for a command that starts a program of the Python environment that is active in the person's shell. Tasks have the PATH of
// their machine, so they would run another Python.
func (s *stage) activePython() []Finding {
	if s.job.Getenv == nil || s.Setup != "" || s.choosesPrograms() || s.sharedPython() != nil {
		return nil
	}
	vars := s.variablesOf(s.firstItem())
	for _, c := range s.run.calls {
		name := fill(c.program(), vars)
		if path.Ext(name) == ".py" { // its first line most likely searches the PATH
			name = "python3"
		}
		if name == "" || isPath(name) {
			continue
		}
		for _, top := range s.job.environments() {
			program := programIn(top, name)
			if program != "" && s.job.Cluster().Exists {
				what := fmt.Sprintf("tasks do not get your active Python environment; each machine runs its own %s.", name)
				return []Finding{{Kind: ActivePython, What: what, Names: []string{program}}}
			}
		}
	}
	return nil
}

// environments returns the folders of the active Python environments. Conda's base is active in every shell, whatever a job file needs.
func (j *Job) environments() []string {
	tops := []string{j.Getenv("VIRTUAL_ENV")}
	if j.isTyped() || j.Getenv("CONDA_DEFAULT_ENV") != "base" {
		tops = append(tops, j.Getenv("CONDA_PREFIX"))
	}
	return slices.DeleteFunc(tops, func(top string) bool { return top == "" })
}

// programIn returns the path of a program in an environment, or "". On Windows, conda has its Python at the top.
func programIn(top, name string) string {
	forWindows := strings.TrimSuffix(name, ".exe") + ".exe"
	for _, file := range []string{filepath.Join(top, "bin", name), filepath.Join(top, "Scripts", forWindows), filepath.Join(top, forWindows)} {
		if mentions.IsRegular(file) {
			return file
		}
	}
	return ""
}

// sharedPython is for a job that installs its packages into the Python of the machine, as is usual where each job gets a new machine.
func (s *stage) sharedPython() []Finding {
	makesEnvironment := func(c call) bool { return listed("venv virtualenv uv conda mamba micromamba", c.name()) }
	calls := slices.Concat(s.setup.calls, s.run.calls)
	makesOwn := slices.ContainsFunc(calls, makesEnvironment)
	if makesOwn || s.choosesPrograms() || s.setup.setsPath || s.Broadcast {
		return nil
	}
	for i, c := range calls {
		at := slices.Index(c.Words, "install")
		isTheJob := i == len(calls)-1
		if at < 0 || !listed("pip pip3", c.name()) || isPath(c.program()) || isTheJob {
			continue
		}
		args := c.Words[at+1:]
		choosesPlace := slices.ContainsFunc(args, func(arg string) bool {
			flag, _, _ := strings.Cut(arg, "=")
			return listed("-t --target --prefix --root --user --break-system-packages", flag)
		})
		upgradesPip := slices.Contains(args, "pip")
		if !choosesPlace && !upgradesPip {
			const what = "pip install would change the machine's own Python, which many systems refuse."
			return []Finding{{Kind: SharedPython, What: what, Names: args}}
		}
	}
	return nil
}

// environmentOf returns the Python environment in the job's folder that has a program such as venv/bin/activate, or "".
func (s *stage) environmentOf(program string) string {
	top := path.Dir(path.Dir(program))
	if top == "." || !s.job.isHere(top+"/pyvenv.cfg") {
		return ""
	}
	return top
}

// unsentEnvironment does not advise sending it: an environment works only at its own path, and with the Python that has made it.
func (s *stage) unsentEnvironment(top string) Finding {
	what := fmt.Sprintf("the Python environment %s works only in this folder, so call the programs without it.", task.ShowFile(top))
	return Finding{Kind: SharedPython, What: what, Names: s.job.packages()}
}

// packages returns the arguments of pip install for a job that does not say what it needs.
func (j *Job) packages() []string {
	if j.HasRequirements() {
		return []string{"-r", Requirements}
	}
	return []string{somePackage}
}

// somePackage stands in an advice for the packages that the reader must fill in.
const somePackage = "PACKAGE"

// Requirements is the usual list of the packages that a Python program needs.
const Requirements = "requirements.txt"

// HasRequirements reports whether the job's folder has the file Requirements.
func (j *Job) HasRequirements() bool {
	return mentions.IsRegular(filepath.Join(j.Spec.Dir, Requirements))
}

// PythonSetup returns a setup script that makes an environment, and runs pip install with some arguments.
func PythonSetup(args ...string) string {
	return fmt.Sprintf(`python3 -m venv "$%s" && pip install %s`, task.SetupDirVar, strings.Join(task.Map(args, asPipArgument), " "))
}

// asPipArgument quotes a word of an outline so that its variables still expand. What only the run can tell is left to the reader.
func asPipArgument(word string) string {
	switch {
	case strings.Contains(word, shell.Unknown):
		return somePackage
	case strings.Contains(word, "${") && !strings.ContainsAny(word, "\"\\`"):
		return `"` + word + `"`
	}
	return paste.QuoteForSh(word)
}
