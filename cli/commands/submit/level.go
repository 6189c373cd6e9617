package submit

import (
	"cmp"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/folders/folderitem"
)

// checkFolderItems refuses a job that sends folder items to a cluster of a lower level. A leader of 0.13.0 would only call their modes invalid.
func checkFolderItems(spec *task.Spec, level int, heldBackBy []string) error {
	isTooOld := level >= task.FirstLevel && level < task.FolderEntries.Level // a node that has just started knows no level
	if !isTooOld || !slices.ContainsFunc(spec.AllFiles(), folderitem.IsArchive) {
		return nil
	}
	who := cmp.Or(strings.Join(heldBackBy, ", "), "every machine")
	return task.NewProblem(task.ErrConflict, "a folder cannot be sent as an item until you upgrade "+who+". Nothing was submitted.", "")
}
