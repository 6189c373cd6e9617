package guess

import (
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/spec/glob"
	"lanjobs/task/spec/mentions"
	"lanjobs/task/text/names"
)

// privateFolder is the folder in which one task or the setup of a stage starts. It knows which files are there, and which the script names.
type privateFolder struct {
	*stage
	script  *script
	isSetup bool
	item    string // "" if the task has none, or if it is not known
	vars    []task.KV
	sent    fileSet
	written []string // the files and folders that the script visibly makes
}

func (s *stage) taskFolder(item string) *privateFolder {
	sent := newFileSet(s.job.Spec.Files, s.Files, s.FilesAt(slices.Index(s.Items, item)))
	f := &privateFolder{stage: s, script: s.run, item: item, vars: s.variablesOf(item), sent: sent}
	f.findWritten()
	return f
}

func (s *stage) setupFolder() *privateFolder {
	sent := newFileSet(s.FilesOfSetup(slices.Concat(s.job.Spec.Files, s.Files)))
	f := &privateFolder{stage: s, script: s.setup, isSetup: true, vars: s.variablesOf(""), sent: sent}
	f.findWritten()
	return f
}

// Programs whose arguments need not be files that exist.
const (
	printing = "echo printf"
	writing  = "mkdir touch tee rm"
)

func (f *privateFolder) findWritten() {
	for _, c := range f.script.calls {
		f.written = append(f.written, f.pathsOf(c.Writes)...)
		if listed(writing, c.name()) {
			f.written = append(f.written, f.pathsOf(c.args())...)
		}
	}
}

// namesIn returns the paths that a call may read.
func (f *privateFolder) namesIn(c call) []string {
	isModule := func(arg string) bool { return arg == c.name() } // as in python3 -m venv
	args := slices.DeleteFunc(slices.Clone(c.args()), isModule)
	if listed(printing, c.name()) {
		args = nil
	}
	return f.pathsOf(mentions.NamesIn(slices.Concat([]string{c.program()}, args, c.Reads, c.Documents, []string{c.code})))
}

// callsHere returns the calls of the script up to the first that leaves the folder.
func (f *privateFolder) callsHere() []call {
	leaves := slices.IndexFunc(f.script.calls, func(c call) bool { return listed("cd pushd", c.program()) })
	if leaves < 0 {
		return f.script.calls
	}
	return f.script.calls[:leaves+1]
}

// named returns the paths that the script may read.
func (f *privateFolder) named() (names []string) {
	for _, c := range f.callsHere() {
		names = append(names, f.namesIn(c)...)
	}
	return names
}

// pathsOf fills the task's variables into some words, and returns those that may then be paths inside the folder.
func (f *privateFolder) pathsOf(words []string) (names []string) {
	for _, word := range words {
		name := path.Clean(filepath.ToSlash(fill(word, f.vars)))
		if name != "." && filepath.IsLocal(name) && !strings.Contains(name, "${") {
			names = append(names, name)
		}
	}
	return names
}

// writes reports whether the script makes a name, or a folder above it.
func (f *privateFolder) writes(name string) bool {
	return slices.ContainsFunc(f.written, func(made string) bool { return names.IsWithin(name, made) })
}

// gets reports whether the folder starts with a file, or with a file in a folder of this name.
func (f *privateFolder) gets(name string) bool {
	leadsToIt := func(l task.Link) bool { return names.IsWithin(strings.ToLower(name), strings.ToLower(l.Name)) }
	holdsIt := func(item task.File) bool { return item.IsFolder() && !f.isSetup && names.IsWithin(name, item.Name) }
	return f.sent.has(name) || slices.ContainsFunc(f.ItemFiles, holdsIt) || slices.ContainsFunc(f.Links, leadsToIt) || f.receives(name)
}

// receives reports whether a name may be among the results that the task gets from earlier stages.
func (f *privateFolder) receives(name string) bool {
	hasIt := func(source string) bool {
		at := f.job.Spec.Stage(source)
		return at >= 0 && covers(f.job.Spec.Stages[at].Results, name, nil)
	}
	return !f.isSetup && slices.ContainsFunc(append(f.FileStages(), f.ItemsFrom()), hasIt)
}

// kept returns the patterns of the task's results, reports and checkpoint files. A file of that name here would be from an earlier run.
func (f *privateFolder) kept() []string {
	return slices.Concat(f.Results, f.Reports, f.CheckpointFiles)
}

// filesHere returns the file or folder of a name in the job's folder. For a name such as in/*.txt, it returns what matches.
func (j *Job) filesHere(name string) []string {
	if j.isHere(name) {
		return []string{name}
	}
	isPattern := strings.ContainsAny(name, "*?") && strings.Trim(name, "*?./") != "" && !strings.Contains(name, "**")
	if j.Spec.Dir == "" || !isPattern {
		return nil
	}
	matches, _ := fs.Glob(os.DirFS(j.Spec.Dir), name) // a word that is no pattern matches nothing
	return matches
}

// isHere reports whether the job's folder has a file or a folder.
func (j *Job) isHere(name string) bool {
	if j.Spec.Dir == "" || !filepath.IsLocal(name) {
		return false
	}
	info, err := os.Stat(filepath.Join(j.Spec.Dir, name))
	return err == nil && (info.IsDir() || info.Mode().IsRegular())
}

// fileSet has the names of some files and of their folders. They are in lower case, because the disk of a machine may ignore the case.
type fileSet map[string]bool

func newFileSet(lists ...[]task.File) fileSet {
	set := fileSet{}
	for _, list := range lists {
		for _, f := range list {
			for name := strings.ToLower(f.Name); !set[name]; name = path.Dir(name) {
				set[name] = true
			}
		}
	}
	return set
}

// has also finds a program for Windows, which is called without its extension.
func (set fileSet) has(name string) bool {
	return slices.ContainsFunc([]string{"", ".exe", ".cmd", ".bat", ".com"}, func(extension string) bool { return set[strings.ToLower(name)+extension] })
}

// covers reports whether a pattern matches a name, a folder above it, or files below it. A variable that vars lacks matches any text.
func covers(patterns []string, name string, vars []task.KV) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		pattern = path.Clean(asPattern(pattern, vars))
		isFolder := !glob.HasWildcard(pattern) && names.IsWithin(name, pattern)
		if isFolder || glob.Match(pattern, name) {
			return true
		}
		for dir := path.Dir(pattern); dir != "." && dir != "/"; dir = path.Dir(dir) {
			if glob.Match(dir, name) {
				return true
			}
		}
		return false
	})
}

// asPattern fills some variables into a pattern, and writes * for all others.
func asPattern(template string, vars []task.KV) string {
	pattern, _ := task.ExpandVars(template, maxWordBytes, func(name string) (string, bool) { // too long a pattern matches nothing
		if value, known := task.Lookup(vars)(name); known {
			return glob.Escape(value), true
		}
		return "*", true
	})
	return pattern
}
