package runner

import "lanjobs/task"

// An attempt is lenient if 0.14.0 has started it for a job that 0.13.0 had stored. It keeps its rules when this node takes it over: nothing
// that its own release allowed fails it, and it gets the warnings of that release. Its guard and its container are still those of 0.14.0.
//
// All new attempts say that they are not lenient, because 0.14.0 takes them back after a failed trial, and its guard may start them. These
// fields serve only the two directions: record.Strict, record.SavesOutput, Workspace.WholeFolders, and Strict in guard.Launch,
// container.Command and the request for a container. So do Exit.CutPipe and Fate.CutPipe.

func (r *record) isLenient() bool { return !r.Strict }

// assumesFinished reports whether exit code 0 counts after a stop, although the success is in doubt.
func (r *record) assumesFinished() bool { return r.OnStop == "assume" }

// lenientLosses adds what a successful attempt has lost, and what would have been kept or refused if it were not lenient.
func (a *attempt) lenientLosses(dropped *task.Dropped, hasEmptyFolder bool) {
	dropped.Output = a.outputs.firstReplaced()
	if given := a.record.StoredInventory; given != nil && !hasEmptyFolder {
		dropped.File = a.record.folder().FirstWritten(given)
	}
}
