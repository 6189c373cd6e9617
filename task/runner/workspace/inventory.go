package workspace

import (
	"io/fs"
	"math"
	"path"
	"slices"
	"strings"
	"sync"
)

// Inventory lists the files that a task was given, so that those which it has written can be told from them. Dates alone cannot tell that,
// because cp -p and rsync keep them.
type Inventory struct {
	mu    sync.Mutex
	Given map[string]Stamp `json:",omitempty"`
}

// Written is a file that a task has made or changed.
type Written struct {
	Name string
	Size int64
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

// maxNewEntries is after how many files and folders, besides the given ones, the look at an ended task stops.
const maxNewEntries = 1000

// Written returns files that the task has made or changed, other than litter and those of its checkpoints, a venv or a checkout.
func (i *Inventory) Written(w *Workspace) (written []Written) {
	i.mu.Lock()
	defer i.mu.Unlock()
	w.eachFile(maxNewEntries+i.entries(), func(name string, info fs.FileInfo) {
		if !i.isUntouched(name, info) && !w.isCheckpointed(name) {
			written = append(written, Written{name, info.Size()})
		}
	})
	return written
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

// eachFile visits the regular files that are no litter, among the first so many entries of the directory. It follows no link. It takes
// the upper folders first, so that one large tree does not hide a file beside it.
func (w *Workspace) eachFile(limit int, visit func(name string, info fs.FileInfo)) {
	for queue := []string{"."}; len(queue) > 0 && limit > 0; queue = queue[1:] {
		entries := w.firstEntries(queue[0], limit)
		if slices.ContainsFunc(entries, marksCopyOrCache) {
			continue
		}
		for _, e := range entries {
			if isLitter(e) {
				continue
			}
			limit--
			name := path.Join(queue[0], e.Name())
			if e.IsDir() {
				queue = append(queue, name)
			} else if info, err := e.Info(); err == nil && info.Mode().IsRegular() {
				visit(name, info)
			}
		}
	}
}

func (w *Workspace) firstEntries(name string, limit int) []fs.DirEntry {
	dir, err := w.OpenFile(name)
	if err != nil {
		return nil
	}
	defer dir.Close()
	entries, _ := dir.ReadDir(limit)
	return entries
}

// isLitter reports whether a file or folder is hidden, or one that tools make for themselves.
func isLitter(e fs.DirEntry) bool {
	name := strings.ToLower(e.Name())
	if !e.IsDir() {
		return strings.HasPrefix(name, ".") || strings.HasSuffix(name, ".pyc")
	}
	isCache := name == "__pycache__" || strings.HasSuffix(name, "cache")
	return strings.HasPrefix(name, ".") || isCache || name == "node_modules" || strings.HasSuffix(name, ".egg-info")
}

// marksCopyOrCache reports whether an entry shows that its folder is a git checkout, an environment of Python, or a cache such as Cargo's.
func marksCopyOrCache(e fs.DirEntry) bool {
	return e.Name() == ".git" || marksVenvOrCache(e)
}
