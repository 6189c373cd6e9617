package jobfile

import (
	"slices"
	"strings"

	"lanjobs/task"
)

// HasOneAttemptForWorkdir reports whether a stage has one attempt only because it has a workdir, and not because its job asks for that.
// The spec does not tell these apart, so it reads the text.
func HasOneAttemptForWorkdir(spec *task.Spec, stage int) bool {
	st := &spec.Stages[stage]
	isFromJobFile := spec.Source != "" && !spec.FromCommand
	mayBeDefault := st.Workdir != "" && st.Retry.Attempts == 1 && !st.StartsOnce()
	return isFromJobFile && mayBeDefault && !setsAttempts(spec.Source, st.Name)
}

func setsAttempts(source, stage string) bool {
	if !strings.Contains(source, "attempts") { // a list of jobs asks this for each failed one
		return false
	}
	root := treeOf(source)
	if root == nil {
		return true
	}
	f := newWalker(newDiagnostics(0), &remarks{}, valueOf(root, paramsKey) != nil).file(root)
	return slices.ContainsFunc(f.stages, func(s *scope) bool { return s.name == stage && s.nearest("retry.attempts") != nil })
}
