package transfer

import (
	"fmt"
	"path/filepath"
	"slices"

	"lanjobs/cli/folder"
	"lanjobs/task"
	"lanjobs/task/apitype"
	"lanjobs/task/text/paste"
)

// endangersSource reports whether a result that may be cut off would replace an input of its job. The Gate of --sync sees to that itself.
func (r *Results) endangersSource(v apitype.ResultView, into string) bool {
	if v.Stopped == "" || !v.IsResult() {
		return false
	}
	if r.Gate == nil { // the user may not see the inputs, so any file may be one
		return true
	}
	sources, isSources := r.Gate.(*Sources)
	return isSources && sources.isInput(filepath.Join(into, r.NameOf(v)), v)
}

// isInput reports whether a path leads to a file that the job has sent, or to an item that the stage of a result has read where it is.
func (s *Sources) isInput(path string, v apitype.ResultView) bool {
	isSent := func(name string) bool { return folder.SameFile(path, PathOf(s.spec, name)) }
	isItem := func(name string) bool {
		return filepath.IsAbs(name) && lastPart(name) == lastPart(path) && folder.SameFile(path, name)
	}
	stage := s.spec.Stage(v.Stage)
	return slices.ContainsFunc(s.inputs[lastPart(path)], isSent) || stage >= 0 && slices.ContainsFunc(s.spec.Stages[stage].Items, isItem)
}

// sourceKept returns the error for a result that endangersSource.
func (r *Results) sourceKept(v apitype.ResultView) error {
	detail := fmt.Sprintf("this input was kept, even with --force: its result may be incomplete, because a task %s.", task.StopReason(v.Stopped).Doubt())
	hint := fmt.Sprintf("To make it again, run the job again for this file. To look at the result: %s", paste.Command("lanjobs get %s --into DIR", r.Job))
	return task.NewProblem(task.ErrConflict, detail, hint)
}
