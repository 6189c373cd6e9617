package guess

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/spec/glob"
	"lanjobs/task/text/lazy"
)

// This file is for what a stage expects of the stages before it.

// ancestors returns the stages that must end before this one starts, the latest first.
func (s *stage) ancestors() []*task.StageSpec { return ancestorsOf(s.job.Spec, s.StageSpec) }

func ancestorsOf(spec *task.Spec, later *task.StageSpec) (before []*task.StageSpec) {
	needed := slices.Clone(later.Needs)
	for i := spec.Stage(later.Name) - 1; i >= 0; i-- {
		if st := &spec.Stages[i]; slices.Contains(needed, st.Name) {
			before = append(before, st)
			needed = append(needed, st.Needs...)
		}
	}
	return before
}

// makerOf returns the latest of the needed stages that has a name among its results, or nil. A pattern such as * tells nothing about a name.
func (s *stage) makerOf(name string) *task.StageSpec {
	for _, st := range s.ancestors() {
		telling := slices.DeleteFunc(slices.Clone(st.Results), func(pattern string) bool { return strings.Trim(asPattern(pattern, nil), "*/.") == "" })
		if covers(telling, name, nil) {
			return st
		}
	}
	return nil
}

// unreceived is for a script that names a file of an earlier stage. Each stage has its own folder, and needs passes no files.
func (s *stage) unreceived() (all []Finding) {
	if s.Workdir != "" || len(s.Needs) == 0 {
		return nil
	}
	var files, makers, unkept []string
	for _, u := range s.checkedUses() {
		name := asPattern(u.name, s.firstItem())
		isOwn := s.writes(name) || s.keeps(name, s.firstItem()) && u.role != asInput
		if u.role == asOutput || u.role == asImport || !filepath.IsLocal(name) || isOwn || s.getsIndirectly(name) {
			continue
		}
		maker := s.makerOf(name)
		switch {
		case maker != nil && (!s.gets(name) || slices.Contains(maker.Results, name)): // a file of that name that is sent is an old result
			files, makers = appendNew(files, task.ShowFile(name)), appendNew(makers, maker.Name)
		case maker == nil && !s.gets(name) && !s.mayHaveMade(u):
			unkept = appendNew(unkept, name)
		}
	}
	for _, name := range unkept {
		if writer := s.writerOf(name); writer != "" {
			what := fmt.Sprintf("the script names %s of the stage %s, but each stage starts in an empty folder.", task.ShowFile(name), writer)
			all = append(all, Finding{Kind: UnkeptFile, What: what, Names: []string{writer, name}})
		}
	}
	if len(files) == 0 {
		return all
	}
	slices.SortFunc(makers, func(a, b string) int { return s.job.Spec.Stage(a) - s.job.Spec.Stage(b) })
	what := fmt.Sprintf("the script names %s, but the results of %s do not reach it: needs passes no files.", shortList(files), shortList(makers))
	return append(all, Finding{Kind: UnreceivedFile, What: what, Names: makers})
}

// dataFile matches a name that is hardly that of a host or a setting.
var dataFile = lazy.Regexp(`\.(csv|tsv|json|jsonl|txt|bin|pt|pkl|joblib|npy|npz|parquet|db|sqlite|gz|tgz|tar|zip)$`)

// writerOf returns the needed stage that writes a file into its private folder, and does not have it as a result. It returns "" for none.
func (s *stage) writerOf(name string) (writer string) {
	if glob.HasWildcard(name) || name == "." {
		return ""
	}
	isData := dataFile().MatchString(name)
	mustBeMade := isData && !s.isHere(name) // so the first stage that names it makes it
	for _, st := range s.ancestors() {
		if st.Workdir != "" || covers(st.Results, name, nil) {
			continue
		}
		earlier := s.job.stage(s.job.Spec.Stage(st.Name))
		mayBeTarget := isData && len(st.Results) == 0 && !earlier.gets(name) // with results, the output would be one of them
		for _, u := range earlier.uses {
			switch {
			case u.name != name, listed("rm rmdir mkdir test [", earlier.run.calls[u.call].name()):
			case u.role == asOutput:
				return st.Name
			case mustBeMade && (u.role == asArgument || u.role == asTarget), mayBeTarget && u.role == asTarget:
				writer = st.Name
			}
		}
	}
	return writer
}

// afterCleanup is for a stage that follows a cleanup only by its place in the job file. It looks at the cleanup alone, which succeeds
// after the work has failed.
func (s *stage) afterCleanup() []Finding {
	spec := s.job.Spec
	at := spec.Stage(s.job.Written[s.Name].Follows)
	if at < 0 || spec.Stages[at].When == task.WhenSuccess || len(s.Undoes) > 0 {
		return nil
	}
	cleanup := &spec.Stages[at]
	work := workBefore(spec, cleanup)
	if len(work) == 0 {
		return nil
	}
	what := fmt.Sprintf("it waits only for the cleanup %s, so it also runs after %s has failed. To prevent that, write  needs: [%s]",
		cleanup.Name, strings.Join(work, " or "), strings.Join(append(work, cleanup.Name), ", "))
	return []Finding{{What: what}}
}

// workBefore returns the nearest stages before a cleanup that are no cleanups themselves.
func workBefore(spec *task.Spec, cleanup *task.StageSpec) (work []string) {
	needed := slices.Clone(cleanup.Needs)
	for i := 0; i < len(needed); i++ {
		if st := &spec.Stages[spec.Stage(needed[i])]; st.When == task.WhenSuccess {
			work = append(work, st.Name)
		} else {
			needed = appendNew(needed, st.Needs...)
		}
	}
	return work
}
