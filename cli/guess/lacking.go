package guess

import (
	"fmt"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/spec/glob"
	"lanjobs/task/spec/mentions"
	"lanjobs/task/spec/origin"
	"lanjobs/task/spec/shell"
	"lanjobs/task/text/names"
)

// This file is for a task that starts in a private folder, and needs a file that it does not get. A word of a command may be an input, an
// output or no file at all, so the guess waits for a failure. It comes before the run only where no failure would show the mistake.

// Failure is a failed attempt of a task.
type Failure struct {
	Stage   string
	Item    string
	InSetup bool
	Output  string // the end of what it has printed, or why it could not start
}

// Lacking returns which files a failed attempt has lacked, and where they are. It returns nothing if the failure seems to have another cause.
func (j *Job) Lacking(failure Failure) []Finding {
	at := j.Spec.Stage(failure.Stage)
	if at < 0 || j.Spec.Stages[at].Workdir != "" {
		return nil
	}
	folder := j.stage(at).taskFolder(failure.Item)
	if failure.InSetup {
		folder = j.stage(at).setupFolder()
	}
	found := folder.explain(outputOf(failure))
	for i := range found {
		found[i].Stage = failure.Stage
	}
	return found
}

func (f *privateFolder) explain(said output) []Finding {
	named := f.named()
	inputs := f.withoutResults(named)
	if said.isEmpty() {
		isItem := func(name string) bool { return slices.Contains(f.Items, name) } // a script names one to compare it with its own
		return f.lacks(slices.DeleteFunc(inputs, isItem))
	}
	missed := slices.DeleteFunc(f.pathsOf(said.missedFiles(named)), f.isCertainResult)
	if len(f.lacks(missed)) > 0 {
		return f.lacks(slices.Concat(inputs, missed)) // the task would fail at the other inputs next
	}
	if !said.endsAtMissingFile() {
		return nil
	}
	if source := f.possibleSource(); source != "" {
		return []Finding{unknownOrigin(source)}
	}
	if f.getsWholeFolder() {
		return nil
	}
	return []Finding{f.job.unknownFile()}
}

// unknownFile returns the finding for a missing file that the guess cannot name.
func (j *Job) unknownFile() Finding {
	const what = "a task starts in a folder that has only the files that you send. "
	if origin.Of(j.Spec).IsTyped() {
		return Finding{What: what + "If it needs others, add --files GLOB, or --files . for the whole folder."}
	}
	return Finding{What: what + "If it needs others, add them to the key files. For the job's whole folder, write  files: [.]"}
}

// Unsent finds the files here that the last stage names and does not get. It is for a job that cannot start.
func (j *Job) Unsent() Finding {
	s := j.stage(len(j.Spec.Stages) - 1)
	if s.Workdir != "" {
		return Finding{}
	}
	f := s.taskFolder(s.firstItem())
	return f.unsent(f.withoutResults(f.named()))
}

// unnoticedLacks is for the files whose lack would fail no task, or only the runs of a schedule, which nobody watches.
func (s *stage) unnoticedLacks() []Finding {
	if s.Workdir != "" {
		return nil
	}
	f := s.taskFolder(s.firstItem())
	named := f.withoutResults(f.named())
	if s.job.MakesSchedule || s.job.Spec.Schedule != nil {
		setup := s.setupFolder()
		return slices.Concat(f.lacks(named), setup.lacks(setup.named()))
	}
	oldResults := slices.DeleteFunc(named, func(name string) bool { return !f.isOldResult(name) })
	return f.lacks(slices.Concat(oldResults, f.withoutResults(f.namedWhereHidden())))
}

// namedWhereHidden returns the paths in the commands whose failure the shell hides. It leaves out what an earlier command may have made.
func (f *privateFolder) namedWhereHidden() (hidden []string) {
	earlier := map[string]bool{}
	for _, c := range f.callsHere() {
		for _, name := range f.namesIn(c) {
			if c.isHidden && !earlier[name] {
				hidden = append(hidden, name)
			}
			earlier[name] = true
		}
	}
	return hidden
}

// withoutResults leaves out the names that the task may keep. Advice to send an old result would let a job succeed with stale data.
func (f *privateFolder) withoutResults(names []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return covers(f.kept(), name, f.vars) && !f.isProgram(name) })
}

// isCertainResult reports whether the task keeps a file by its name or its folder. A pattern such as *.txt also matches inputs.
func (f *privateFolder) isCertainResult(name string) bool {
	return covers(certainPatterns(f.kept(), f.vars), name, f.vars)
}

func certainPatterns(patterns []string, vars []task.KV) []string {
	return slices.DeleteFunc(slices.Clone(patterns), func(pattern string) bool {
		top, _, _ := strings.Cut(path.Clean(asPattern(pattern, vars)), "/")
		return glob.HasWildcard(top)
	})
}

func (f *privateFolder) isProgram(name string) bool {
	starts := func(c call) bool { return slices.Contains(f.pathsOf([]string{c.scriptFile()}), name) }
	return shell.LooksLikeScript(name) || f.job.isHere(name) && slices.ContainsFunc(f.script.calls, starts)
}

// getsWholeFolder reports whether the job's folder is known to have nothing more to send.
func (f *privateFolder) getsWholeFolder() bool {
	isUnsent := func(name string) bool { return !f.gets(name) && !covers(f.kept(), name, f.vars) }
	return f.job.Spec.Dir != "" && !slices.ContainsFunc(visibleFiles(f.job.Spec.Dir, "", ""), isUnsent)
}

// lacks returns the findings for those of some names that the folder does not have, although an earlier stage or the job's folder does.
func (f *privateFolder) lacks(names []string) (all []Finding) {
	var ofStages, others []string
	for _, name := range withoutRepeats(names) {
		switch {
		case f.writes(name):
		case f.isOldResult(name):
			ofStages = append(ofStages, name)
		case f.gets(name):
		case f.makerOf(name) != nil:
			ofStages = append(ofStages, name)
		case f.writerOf(name) != nil:
			all = append(all, unkept(name, f.writerOf(name)))
		case f.environmentOf(name) != "":
			all = append(all, f.unsentEnvironment(f.environmentOf(name)))
		default:
			others = append(others, name)
		}
	}
	all = append(all, f.unsent(others), f.unreceived(ofStages))
	return slices.DeleteFunc(all, func(found Finding) bool { return found.What == "" })
}

func withoutRepeats(names []string) (first []string) {
	seen := map[string]bool{}
	for _, name := range names {
		if !seen[name] {
			first = append(first, name)
		}
		seen[name] = true
	}
	return first
}

// mostListed is how many files an advice lists. For more, it names the job's folder.
const mostListed = 50

// unsent returns the finding for those of some paths that are in the job's folder, and are not sent.
func (f *privateFolder) unsent(paths []string) Finding {
	found := Finding{Kind: UnsentFiles}
	var shown []string
	for _, name := range paths {
		matches := f.job.filesHere(name)
		isCovered := slices.ContainsFunc(shown, func(earlier string) bool { return names.IsWithin(name, earlier) })
		if len(matches) == 0 || isCovered || slices.ContainsFunc(matches, f.gets) {
			continue
		}
		pattern := f.patternForEachItem(name)
		if pattern != "" {
			found.Kind = UnsentForItems
		} else {
			pattern = f.escaped(name, name)
		}
		matchesFolders := matches[0] != name && !mentions.IsRegular(filepath.Join(f.job.Spec.Dir, matches[0]))
		if matchesFolders {
			pattern += "/**"
		}
		found.Names = append(found.Names, pattern)
		found.IsData = found.IsData || !f.isProgram(name)
		shown = append(shown, name)
	}
	switch {
	case len(shown) == 0:
		return Finding{}
	case f.isSetup && f.SetupFiles != nil: // otherwise the setup gets all files that are sent
		found.Kind = UnsentForSetup
	case len(shown) > mostListed:
		found.Names = []string{"."}
	}
	found.What = f.notSent(shown)
	return found
}

// escaped returns a part of a name for a pattern. Its wildcards stay wildcards, unless a file has that very name.
func (f *privateFolder) escaped(part, name string) string {
	if f.job.isHere(name) {
		return glob.Escape(part)
	}
	return part
}

func (f *privateFolder) notSent(files []string) string {
	who := "the tasks do"
	if f.isSetup {
		who = "the setup does"
	}
	if len(files) > 1 {
		return fmt.Sprintf("%s are here, but %s not get them.", shortList(task.Map(files, task.ShowFile)), who)
	}
	return fmt.Sprintf("%s is here, but %s not get it.", task.ShowFile(files[0]), who)
}

// Sends reports whether the patterns of a finding about unsent files have one for this very file.
func (f Finding) Sends(file string) bool {
	return slices.Contains(f.Names, glob.Escape(filepath.ToSlash(filepath.Clean(file))))
}
