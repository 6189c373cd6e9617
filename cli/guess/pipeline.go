package guess

import (
	"fmt"
	"slices"
	"strings"

	"lanjobs/task"
)

// This file is for what a stage expects of the stages before it.

// ancestors returns the stages that must end before this one starts, the latest first.
func (s *stage) ancestors() (before []*task.StageSpec) {
	spec := s.job.Spec
	needed := slices.Clone(s.Needs)
	for i := spec.Stage(s.Name) - 1; i >= 0; i-- {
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
	what := fmt.Sprintf("the task needs %s, but the results of %s do not reach it, because each stage starts in a folder of its own.",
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

// possibleSource returns an earlier stage that could pass a file on to the task, or "". It prefers the latest whose results the task lacks.
func (f *privateFolder) possibleSource() (source string) {
	if f.isSetup {
		return ""
	}
	spec := f.job.Spec
	for _, st := range spec.Stages[:spec.Stage(f.Name)] {
		isReceived := slices.Contains(f.FileStages(), st.Name)
		if st.Workdir == "" && (source == "" || !isReceived) {
			source = st.Name
		}
	}
	return source
}

// unknownOrigin returns the finding for a missing file that may be the user's own, or that of an earlier stage such as source.
func unknownOrigin(source string) Finding {
	const what = "each stage starts in a folder of its own. If the missing file is one of yours, add it to the key files."
	return Finding{Kind: UnknownOrigin, What: what, Names: []string{source}}
}
