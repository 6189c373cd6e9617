package workspace

import (
	"io/fs"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/runner/files"
	"lanjobs/task/spec/glob"
)

// This file finds what a task has written, and its next attempt would not get. What it finds only leads to a warning, so it ignores errors.

// NoteStart notes the time from which a file counts as written by the task. It asks the file system, whose clock lags behind the system's.
func (w *Workspace) NoteStart() {
	stamp, err := files.Touch(w.Dir)
	if err != nil {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.began = stamp.Modified
}

// UnsavedResult returns a file that matches the results or reports, and that neither lanjobs task result nor a checkpoint saves, or "".
func (w *Workspace) UnsavedResult() string {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, pattern := range slices.Concat(w.Results, w.Reports) {
		found, _ := w.findWithFolder(pattern)
		for _, name := range found.Files {
			if w.isCheckpointed(name) {
				continue
			}
			stamp, err := w.stampAt(name)
			if err != nil {
				continue
			}
			isCopiedWithDate := w.began != 0 && stamp.Touched > w.began
			isNew := w.isWritten(stamp) || isCopiedWithDate
			if isNew && w.saved[name].Stamp != stamp {
				return name
			}
		}
	}
	return ""
}

// UnsavedWork returns any other file that the task has written, or "". It leaves out litter, and a file that has the
// size of the checkpoint's text and probably is that text.
func (w *Workspace) UnsavedWork(textSize int) (first string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.hasChosenFiles() {
		return ""
	}
	_ = fs.WalkDir(w, ".", func(name string, e fs.DirEntry, err error) error {
		if err != nil || name == "." {
			return nil
		}
		if isLitter(e) && e.IsDir() {
			return fs.SkipDir
		}
		if isLitter(e) || !e.Type().IsRegular() || task.BadFileName(name) != "" || w.isCheckpointed(name) {
			return nil
		}
		stamp, err := w.stampAt(name)
		if err == nil && w.isWritten(stamp) && stamp.Size != int64(textSize) {
			first = name
			return fs.SkipAll
		}
		return nil
	})
	return first
}

// hasChosenFiles reports whether the job has said which files it needs, by lanjobs task result or by checkpoint_files. A name there that
// does not exist may be misspelt.
func (w *Workspace) hasChosenFiles() bool {
	isMissing := func(pattern string) bool { return !w.Has(glob.Dir(pattern + "/*")) }
	if slices.ContainsFunc(w.CheckpointFiles, isMissing) {
		return false
	}
	return len(w.saved)+len(w.CheckpointFiles) > 0
}

// isWritten reports whether the task has written a file. An input has the date of its original, which a wrong clock may put into the future.
func (w *Workspace) isWritten(s files.Stamp) bool {
	return w.began != 0 && s.Modified >= w.began && s.Touched >= s.Modified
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
