package runner

import (
	"cmp"

	"lanjobs/task/runner/workspace"
)

// This file notes the files that a task is given, so that those which it writes can be kept (written.go).

// maxStoredInventory is how many given files a record may list. With more, a node that has restarted cannot tell them from written ones.
const maxStoredInventory = 20

// takeInventory notes the files with which a task starts. It reads the folder only if the job has put something there.
func (r *record) takeInventory(hasSmallFiles bool) {
	if !r.KeepsWritten {
		return
	}
	r.Boot = bootID()
	r.inventory = &workspace.Inventory{}
	if hasSmallFiles || r.Workspace != nil {
		r.inventory = r.folder().TakeInventory()
	}
	if r.Workspace != nil {
		r.Workspace.Inventory = r.inventory
	}
	getsFilesLater := r.Batch.Travel || r.Batch.OwnFiles
	if len(r.inventory.Given) <= maxStoredInventory && !getsFilesLater {
		r.StoredInventory = r.inventory
	}
}

// givenFiles returns nil if nobody looks for the files that the task writes.
func (r *record) givenFiles() *workspace.Inventory { return cmp.Or(r.inventory, r.StoredInventory) }

// folder returns the private folder of an attempt, also of one that transfers no files.
func (r *record) folder() *workspace.Workspace {
	if r.Workspace != nil {
		return r.Workspace
	}
	return &workspace.Workspace{Ref: r.Assignment.Ref(), Fence: r.Assignment.Fence, Dir: r.Info.Dir, Owner: r.Owner}
}
