package runner

import (
	"fmt"

	"lanjobs/task"
	"lanjobs/task/format/warning"
	"lanjobs/task/runner/workspace"
	"lanjobs/task/text/wording"
)

// revivedNote returns a line for the start of a task's log, or "". It stands in for the warning where a read leaves no trace, because a
// lock or scratch file would then cause that warning too. w may be nil.
func revivedNote(w *workspace.Workspace) string {
	if w == nil {
		return ""
	}
	names := task.Map(w.UnseenRevived(), task.ShowFile)
	if len(names) == 0 {
		return ""
	}
	return fmt.Sprintf("lanjobs: note: the checkpoint has restored what the task was still writing: %s. If the task takes that for finished, check its results.\n",
		wording.FirstFew(names, 5, ", "))
}

// revivedWarnings returns the warning of an ended attempt about a task.RevivedFile, if it needs one. Only a success does, because after
// any other end the next attempt may still write the file.
func (a *attempt) revivedWarnings(o task.Outcome) []task.Warning {
	w := a.record.Workspace
	if w == nil {
		return nil
	}
	defer w.CloseRevived()
	if !a.succeeded(o) {
		return nil
	}
	name := w.UsedRevived()
	if name == "" {
		return nil
	}
	return []task.Warning{{Kind: warning.Revived, Name: name}}
}
