package workspace

import (
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"lanjobs/task"
	"lanjobs/task/runner/files"
)

// This file finds the files for which a checkpoint is refused: the task has written them, and its next attempt would not get them.

// Baseline tells the files that a task has written from those that it was given. Unlike an Inventory it lists every file, because a result
// may be anywhere. The zero value is that of an empty directory.
type Baseline struct {
	mu        sync.Mutex
	given     map[string]Stamp
	restarted int64 // see NoteRestart; in nanoseconds since 1970
}

// NoteAll notes the files of a task that has not started yet.
func (b *Baseline) NoteAll(w *Workspace) {
	_ = fs.WalkDir(os.DirFS(w.Dir), ".", func(name string, e fs.DirEntry, err error) error {
		if err == nil && e.Type().IsRegular() {
			b.note(w, name)
		}
		return nil
	})
}

// Add notes files that the task gets while it runs. It does nothing if b is nil.
func (b *Baseline) Add(w *Workspace, names []string) {
	if b == nil {
		return
	}
	for _, name := range names {
		b.note(w, name)
	}
}

func (b *Baseline) note(w *Workspace, name string) {
	stamp, err := w.stampAt(name)
	if err != nil {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.given == nil {
		b.given = map[string]Stamp{}
	}
	b.given[name] = Stamp{stamp.Size, stamp.Modified}
}

// NoteRestart lets all files count as given until they change. A node that has restarted no longer knows which of them the task has saved.
func (b *Baseline) NoteRestart() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.restarted = files.Now()
}

// Inventory returns the given files that it has noted.
func (b *Baseline) Inventory() *Inventory {
	b.mu.Lock()
	defer b.mu.Unlock()
	return &Inventory{Given: maps.Clone(b.given)}
}

// has reports whether a file is as the task has got it.
func (b *Baseline) has(name string, now files.Stamp) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	was, isGiven := b.given[name]
	mayBeShared := now.Mode&0o200 == 0 // see Workspace.ReadOnly; the file store changes its date
	isUnchanged := isGiven && (was == Stamp{now.Size, now.Modified} || mayBeShared)
	isOlderThanNode := now.Touched != 0 && now.Touched < b.restarted
	return isUnchanged || isOlderThanNode
}

// ResultsLeftBehind returns at most limit results that the task has written, and that neither lanjobs task result nor a checkpoint saves.
func (w *Workspace) ResultsLeftBehind(given *Baseline, limit int) []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.resultsLeftBehind(given, limit)
}

func (w *Workspace) resultsLeftBehind(given *Baseline, limit int) (left []string) {
	for _, pattern := range w.Results {
		found, _ := w.findWithFolder(pattern) // SaveAll meets the same errors
		for _, name := range found.Files {
			isLeft := !w.isCheckpointed(name) && w.isLeftBehind(name, given) && w.isLeftBehind(w.withoutLinks(name), given)
			if isLeft && !slices.Contains(left, name) {
				left = append(left, name)
			}
			if len(left) == limit {
				return left
			}
		}
	}
	return left
}

// withoutLinks returns the name of the file to which a name leads. It returns the name itself if that file is outside the directory.
func (w *Workspace) withoutLinks(name string) string {
	top, _ := filepath.EvalSymlinks(w.Dir) // after an error, Rel fails or finds no local name
	target, _ := filepath.EvalSymlinks(filepath.Join(w.Dir, name))
	inside, err := filepath.Rel(top, target)
	if err != nil || target == "" || !filepath.IsLocal(inside) {
		return name
	}
	return filepath.ToSlash(inside)
}

// FilesLeftBehind is like ResultsLeftBehind, for a stage without checkpoint_files. It also returns any other written file, unless that is in
// a checkout, an environment or a cache.
func (w *Workspace) FilesLeftBehind(given *Baseline, limit int) (left []string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	hasSkipped := false
	for queue := []string{"."}; len(queue) > 0; queue = queue[1:] {
		entries, _ := fs.ReadDir(w, queue[0]) // the task may have removed the folder meanwhile
		if slices.ContainsFunc(entries, marksRemadeFolder) {
			hasSkipped = true
			continue
		}
		for _, e := range entries {
			name := path.Join(queue[0], e.Name())
			switch {
			case isRemade(e), !e.IsDir() && !e.Type().IsRegular():
				hasSkipped = true
			case e.IsDir():
				queue = append(queue, name)
			case !w.isListedAsKept(name, e, given) && w.isLeftBehind(name, given):
				left = append(left, name)
			}
			if len(left) == limit {
				return left
			}
		}
	}
	if len(left) > 0 || !hasSkipped { // without a skipped entry, all results were among these files
		return left
	}
	return w.resultsLeftBehind(given, limit)
}

// isLeftBehind reports whether the task has written a file since it has got or saved it.
func (w *Workspace) isLeftBehind(name string, given *Baseline) bool {
	stamp, err := w.stampAt(name)
	return err == nil && !given.has(name, stamp) && w.saved[name].Stamp != stamp
}

// isListedAsKept reports whether the entry of a folder shows that a file is given or saved. That costs no further look at the disk.
func (w *Workspace) isListedAsKept(name string, e fs.DirEntry, given *Baseline) bool {
	info, err := e.Info()
	if err != nil {
		return false
	}
	now := files.Stamp{Size: info.Size(), Mode: info.Mode(), Modified: info.ModTime().UnixNano()}
	saved := w.saved[name]
	isSaved := saved.Size == now.Size && saved.Modified == now.Modified
	asSent := Stamp{now.Size, task.DateOf(info.ModTime())}
	finished := w.finished[name]
	isOfFinishedItem := Stamp{finished.size, finished.modified} == asSent || w.reported[name] == asSent
	return isSaved || isOfFinishedItem || given.has(name, now)
}

// isRemade reports whether tools, or lanjobs itself, make a file or folder again when they need it.
func isRemade(e fs.DirEntry) bool {
	name := strings.ToLower(e.Name())
	switch {
	case strings.HasPrefix(name, ".lanjobs"):
		return true
	case e.IsDir():
		return name == "__pycache__" || name == "node_modules" || strings.HasSuffix(name, "cache") || strings.HasSuffix(name, ".egg-info")
	}
	return strings.HasSuffix(name, ".pyc") || name == ".ds_store"
}

// marksRemadeFolder reports whether an entry shows that its folder is a git checkout, an environment of Python, or a cache such as Cargo's.
func marksRemadeFolder(e fs.DirEntry) bool {
	return slices.Contains([]string{".git", "pyvenv.cfg", "conda-meta", "CACHEDIR.TAG"}, e.Name())
}
