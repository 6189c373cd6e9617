package transfer

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"lanjobs/cli/folder"
	"lanjobs/task"
	"lanjobs/task/apitype"
	"lanjobs/task/replaced"
	"lanjobs/task/text/paste"
)

// A result that may be cut off destroys no file. A file that is known to be an input stays. Any other may be one too, or a whole result.

func mayBeCut(v apitype.ResultView) bool { return v.Stopped != "" && v.IsResult() }

// keepReplaced moves the file that such a result is about to replace to replaced.DirName, unless the Gate has done that.
func (r *Results) keepReplaced(ctx context.Context, v apitype.ResultView, into string) error {
	if !mayBeCut(v) {
		return nil
	}
	path := filepath.Join(into, r.NameOf(v))
	info, err := os.Lstat(path)
	if err != nil || info.IsDir() || folder.SumOf(ctx, path) == v.Sum {
		return nil
	}
	kept, err := replaced.Folder{Dir: into, Clock: r.Call.Clock}.Keep(path, replaced.User)
	if err != nil {
		return err
	}
	r.Call.Screen.Say("lanjobs: the new %s may be incomplete; the earlier file is kept as %s", task.ShowFile(r.NameOf(v)), task.ShowFile(kept))
	return nil
}

// endangersSource reports whether a result that may be cut off would replace an input of its job. The Gate of --sync sees to that itself.
func (r *Results) endangersSource(v apitype.ResultView, into string) bool {
	if !mayBeCut(v) {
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
