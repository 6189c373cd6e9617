package workspace

import (
	"io/fs"
	"math"
	"path"
	"sync"
)

// Inventory lists the files that a task was given, so that those which it has written can be told from them. Dates alone cannot tell that,
// because cp -p and rsync keep them.
type Inventory struct {
	mu    sync.Mutex
	Given map[string]Stamp `json:",omitempty"`
}

// TakeInventory lists the files of a task that has not started yet.
func (w *Workspace) TakeInventory() *Inventory {
	given := map[string]Stamp{}
	_ = w.eachKeepable(math.MaxInt32, func(name string, info fs.FileInfo) { given[name] = stampOfInfo(info) }) // a file that it misses counts as written
	return &Inventory{Given: given}
}

func stampOfInfo(info fs.FileInfo) Stamp { return Stamp{info.Size(), info.ModTime().UnixNano()} }

// Add notes files that the task gets while it runs. It does nothing if i is nil.
func (i *Inventory) Add(w *Workspace, names []string) {
	if i == nil {
		return
	}
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.Given == nil {
		i.Given = map[string]Stamp{}
	}
	for _, name := range names {
		if info, err := fs.Stat(w, name); err == nil {
			i.Given[name] = stampOfInfo(info)
		}
	}
}

// isUntouched reports whether a file is as the task got it. The caller holds i.mu.
func (i *Inventory) isUntouched(name string, info fs.FileInfo) bool {
	was, isGiven := i.Given[name]
	mayBeShared := info.Mode()&0o200 == 0 && was.Size == info.Size() // see Workspace.ReadOnly; the file store changes its date
	return isGiven && (was == stampOfInfo(info) || mayBeShared)
}

// entries counts the given files and their folders.
func (i *Inventory) entries() int {
	folders := map[string]bool{}
	for name := range i.Given {
		for dir := path.Dir(name); dir != "." && !folders[dir]; dir = path.Dir(dir) {
			folders[dir] = true
		}
	}
	return len(i.Given) + len(folders)
}
