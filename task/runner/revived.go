package runner

import (
	"lanjobs/task"
	"lanjobs/task/format/warning"
)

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
