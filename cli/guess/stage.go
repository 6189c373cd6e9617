package guess

import (
	"path"
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/spec/glob"
	"lanjobs/task/spec/jobfile"
	"lanjobs/task/spec/shell"
)

// stage is a stage that is checked.
type stage struct {
	*task.StageSpec
	job        *Job
	run, setup *script
	uses       []use // of run
	setupUses  []use
	sample     [][]task.KV // the variables of the first items
	sent       fileSet     // the files that at least one of its tasks gets from the submitting machine
}

// sampleSize is how many items stand for a list, which may have a million.
const sampleSize = 20

func (j *Job) stage(index int) *stage {
	if s := j.stages[index]; s != nil {
		return s
	}
	st := &j.Spec.Stages[index]
	s := &stage{StageSpec: st, job: j, sent: newFileSet(j.Spec.Files, st.Files, st.ItemFiles, st.OwnFiles.Files)}
	if !slices.Equal(st.Items, []string{jobfile.StandIn}) {
		for _, item := range st.Items[:min(len(st.Items), sampleSize)] {
			s.sample = append(s.sample, st.ItemVars(item, "/"))
		}
	}
	s.run, s.setup = s.withValues(s.newScript()), s.withValues(s.newScript())
	s.readInto(s.setup, s.run)
	s.uses, s.setupUses = s.run.uses(), s.setup.uses()
	if j.stages == nil {
		j.stages = map[int]*stage{}
	}
	j.stages[index] = s
	return s
}

func (s *stage) readInto(setup, run *script) {
	setup.inStageText(s.StageSpec, s.Setup)
	run.inStageText(s.StageSpec, s.Run)
	if len(s.Command) > 0 {
		run.inCall(shell.Call{Words: s.Command})
	}
}

// callsToQuote returns the calls of the setup and the script without the values of env and params, which may be secrets.
func (s *stage) callsToQuote() []call {
	setup, run := s.newScript(), s.newScript()
	s.readInto(setup, run)
	return slices.Concat(setup.calls, run.calls)
}

// checkedUses returns the uses that a finding may be about. Each is compared with all others, so their number has a limit.
func (s *stage) checkedUses() []use { return s.uses[:min(len(s.uses), maxCheckedUses)] }

func (s *stage) newScript() *script {
	sc := &script{dir: s.job.Spec.Dir, getenv: s.job.Getenv, item: s.firstItem(), values: map[string]string{task.ItemsVar: "${LANJOBS_ITEM}"}}
	if s.Workdir != "" {
		sc.dir = ""
		if dir, isKnown := task.Literal(s.Workdir); isKnown && filepath.IsAbs(dir) {
			sc.dir = dir
		}
	}
	return sc
}

// withValues lets a script know the values of params and env.
func (s *stage) withValues(sc *script) *script {
	for _, kv := range task.ParamVars(s.job.Spec.Params) {
		sc.values[kv.Name] = kv.Value
	}
	for _, kv := range s.Env {
		sc.values[kv.Name] = sc.resolve(kv.Value)
	}
	return sc
}

func (s *stage) firstItem() []task.KV {
	if len(s.sample) == 0 {
		return nil
	}
	return s.sample[0]
}

// forFirstItem returns the path that a name means for the first item.
func (s *stage) forFirstItem(name string) string { return path.Clean(fill(name, s.firstItem())) }

// hasPrivateFolder reports whether the tasks start with only the files that are sent, and the check can see which files there are to send.
func (s *stage) hasPrivateFolder() bool { return s.Workdir == "" && s.job.Spec.Dir != "" }

func (s *stage) setsVariable(name string) bool {
	return slices.ContainsFunc(s.Env, func(kv task.KV) bool { return kv.Name == name })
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

// gets reports whether some task may get a file, or a file in a folder of this name.
func (s *stage) gets(name string) bool { return s.sent.has(name) || s.getsIndirectly(name) }

// getsIndirectly reports whether a name is behind a link that is sent, or comes from an earlier stage.
func (s *stage) getsIndirectly(name string) bool {
	leadsToIt := func(l task.Link) bool { return isWithin(strings.ToLower(name), strings.ToLower(l.Name)) }
	hasIt := func(source string) bool {
		at := s.job.Spec.Stage(source)
		return at >= 0 && covers(s.job.Spec.Stages[at].Results, name, nil)
	}
	return slices.ContainsFunc(s.Links, leadsToIt) || slices.ContainsFunc(s.sources(), hasIt)
}

// sources returns the stages whose results the tasks get.
func (s *stage) sources() []string {
	return slices.DeleteFunc(append(s.FileStages(), s.ItemsFrom()), func(name string) bool { return name == "" })
}

// keeps reports whether a name is that of a result, a report or a checkpoint file of an item. Here it would be from an earlier run.
func (s *stage) keeps(name string, item []task.KV) bool {
	vars := slices.Concat(item, s.Env, task.ParamVars(s.job.Spec.Params))
	return covers(slices.Concat(s.Results, s.Reports, s.CheckpointFiles), name, vars)
}

// covers reports whether a pattern matches a name, a folder above it, or files below it. A variable that vars lacks matches any text.
func covers(patterns []string, name string, vars []task.KV) bool {
	return slices.ContainsFunc(patterns, func(pattern string) bool {
		pattern = path.Clean(asPattern(pattern, vars))
		isFolder := !glob.HasWildcard(pattern) && isWithin(name, pattern)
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

func isWithin(name, folder string) bool {
	rest, found := strings.CutPrefix(name, folder)
	return found && (rest == "" || rest[0] == '/')
}

// writes reports whether the script writes a name or a folder above it, or asks whether it exists.
func (s *stage) writes(name string) bool {
	return slices.ContainsFunc(s.uses, func(u use) bool {
		return u.role == asOutput && (isWithin(name, u.file) || isWithin(u.file, name))
	})
}

// mayHaveMade reports whether a command before a use may have made its file: it names the file too, or one that differs in its extension.
func (s *stage) mayHaveMade(later use) bool {
	root := func(name string) string { return strings.TrimSuffix(name, path.Ext(name)) }
	name := later.file
	return slices.ContainsFunc(s.uses, func(u use) bool {
		if u.call >= later.call || u.role < asInput {
			return false
		}
		earlier := u.file
		if earlier == name {
			return u.role != asInput
		}
		isConverted := root(earlier) == root(name) || earlier == root(name) || root(earlier) == name
		mayBeFolder := u.role != asInput && isWithin(name, earlier)
		return isConverted || mayBeFolder
	})
}
