package guess

import (
	"fmt"
	"slices"
	"strings"

	"lanjobs/task"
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
func (f *privateFolder) makerOf(name string) *task.StageSpec {
	if f.isSetup {
		return nil
	}
	for _, st := range f.ancestors() {
		telling := slices.DeleteFunc(slices.Clone(st.Results), func(pattern string) bool { return strings.Trim(asPattern(pattern, nil), "*/.") == "" })
		if covers(telling, name, nil) {
			return st
		}
	}
	return nil
}

// isOldResult reports whether a file that is sent stands in for the result of an earlier stage. The task would succeed with stale data.
func (f *privateFolder) isOldResult(name string) bool {
	maker := f.makerOf(name)
	return maker != nil && f.sent.has(name) && !f.receives(name) && covers(certainPatterns(maker.Results, nil), name, nil)
}

// unreceived returns the finding for the results of earlier stages. Each stage has its own folder, and needs passes no files.
func (f *privateFolder) unreceived(names []string) Finding {
	if len(names) == 0 {
		return Finding{}
	}
	var makers []string
	for _, name := range names {
		makers = appendNew(makers, f.makerOf(name).Name)
	}
	slices.SortFunc(makers, func(a, b string) int { return f.job.Spec.Stage(a) - f.job.Spec.Stage(b) })
	what := fmt.Sprintf("the task needs %s, but the results of %s do not reach it: needs passes no files.",
		shortList(task.Map(names, task.ShowFile)), shortList(makers))
	if slices.ContainsFunc(names, f.isOldResult) {
		what += " It gets an old copy from the job's folder instead."
	}
	return Finding{Kind: UnreceivedFile, What: what, Names: makers}
}

// writerOf returns the latest needed stage that visibly writes a file into its private folder, or nil.
func (f *privateFolder) writerOf(name string) *task.StageSpec {
	if f.isSetup {
		return nil
	}
	for _, st := range f.ancestors() {
		earlier := f.job.stage(f.job.Spec.Stage(st.Name))
		if st.Workdir == "" && slices.ContainsFunc(earlier.run.calls, func(c call) bool { return slices.Contains(f.pathsOf(c.Writes), name) }) {
			return st
		}
	}
	return nil
}

// unkept returns the finding for a file that an earlier stage writes, and does not have as a result.
func unkept(name string, writer *task.StageSpec) Finding {
	what := fmt.Sprintf("the task needs %s of the stage %s, but each stage starts in a folder of its own.", task.ShowFile(name), writer.Name)
	return Finding{Kind: UnkeptFile, What: what, Names: []string{writer.Name, name}}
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
