package runner

import (
	"cmp"
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/runner/workspace"
)

// This file notes the files that a task is given, and finds what a successful task has made in vain (task.Dropped).

// mayDropFiles reports whether a stage works in a private folder, and returns neither files nor an output that is read as data. The folder
// of a stage with leave_running is there for its programs. A strict stage drops files only if its job says so.
func mayDropFiles(spec *task.Spec, stage *task.StageSpec) bool {
	returnsData := stage.KeepsFiles() || stage.HasBlocks() || spec.Reader == task.ReaderInOrder
	hasPrivateFolder := stage.Workdir == "" && !spec.IsExec()
	return hasPrivateFolder && !returnsData && !stage.LeaveRunning && !stage.Strict && !stage.KeepsWritten
}

// maxStoredInventory is how many given files a record may list. With more, a node that has restarted cannot tell them from written ones.
const maxStoredInventory = 20

// takeInventory notes the files with which a task starts. It reads the folder only if the job has put something there.
func (r *record) takeInventory(hasSmallFiles bool) {
	if !r.mayDropFiles && !r.KeepsWritten {
		return
	}
	if r.KeepsWritten {
		r.Boot = bootID()
	}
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

// hasManyGivenFiles reports whether the look for dropped files may take long enough to delay other attempts.
func (r *record) hasManyGivenFiles() bool { return r.inventory != nil && r.StoredInventory == nil }

// folder returns the private folder of an attempt, also of one that transfers no files.
func (r *record) folder() *workspace.Workspace {
	if r.Workspace != nil {
		return r.Workspace
	}
	return &workspace.Workspace{Ref: r.Assignment.Ref(), Fence: r.Assignment.Fence, Dir: r.Info.Dir, Owner: r.Owner}
}

// droppedFile returns the largest file that a task has written in vain, or "". If the task has outputs, they are its result, and its files
// are scratch. Only a file that an output names was meant to last.
func (a *attempt) droppedFile() string {
	given := a.record.givenFiles()
	if given == nil || a.record.Strict {
		return a.record.folder().UnmergedLog()
	}
	written := given.Written(a.record.folder())
	if lines, hasOutputs := a.outputs.lines(); hasOutputs && len(written) > 0 {
		named := namesIn(a.record.Info.Dir, lines)
		written = slices.DeleteFunc(written, func(f workspace.Written) bool { return !isOrIsBelow(f.Name, named) })
	}
	if len(written) == 0 {
		return ""
	}
	largest := slices.MaxFunc(written, func(a, b workspace.Written) int {
		return cmp.Or(cmp.Compare(a.Size, b.Size), cmp.Compare(b.Name, a.Name))
	})
	return strings.ToValidUTF8(largest.Name, "?")
}

// namesIn reads texts as paths, and returns them relative to a folder.
func namesIn(dir string, paths []string) map[string]bool {
	resolved, _ := filepath.EvalSymlinks(dir) // as realpath prints it
	names := map[string]bool{}
	for _, path := range paths {
		names[filepath.Clean(path)] = true
		for _, top := range []string{dir, resolved} {
			if name, err := filepath.Rel(top, path); err == nil {
				names[name] = true
			}
		}
	}
	return names
}

func isOrIsBelow(name string, named map[string]bool) bool {
	for name = filepath.FromSlash(name); name != "."; name = filepath.Dir(name) {
		if named[name] {
			return true
		}
	}
	return false
}
