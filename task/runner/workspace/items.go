package workspace

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"

	"lanjobs/task"
	"lanjobs/task/runner/files"
	"lanjobs/task/spec/glob"
)

// This file serves a task that takes its items one by one. The task runs meanwhile, and may belong to another user.

// SetItem sets the variables of the current item, which the patterns of results may use.
func (w *Workspace) SetItem(vars []task.KV) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.item = vars
}

// FinishItem stores the reports and results of the current item, and passes the results to record. If that succeeds, they no longer count for later items.
func (w *Workspace) FinishItem(ctx context.Context, c Carrier, record Recorder) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if err := w.saveReports(ctx, c); err != nil {
		return err
	}
	found, err := w.newResults()
	if err != nil {
		return err
	}
	if err := w.saveUntouched(ctx, c, found.untouched, nil); err != nil {
		return err
	}
	if len(found.made) == 0 {
		err = record(ctx, nil, nil)
	} else {
		err = c.Save(ctx, w, FileSet{Files: slices.Clone(found.made), Record: record})
	}
	if err == nil {
		w.noteFinished(found)
	}
	return err
}

func (w *Workspace) noteFinished(found *foundResults) {
	if w.finished == nil && len(found.made)+len(found.untouched) > 0 {
		w.finished, w.passedOn = map[string]version{}, map[string]bool{}
	}
	for _, f := range found.made {
		w.finished[f.Name] = versionOf(f)
	}
	for _, name := range found.untouched {
		w.passedOn[name] = true
	}
}

// ofFinishedItem reports whether a file is the unchanged result of an earlier item.
func (w *Workspace) ofFinishedItem(name string) bool {
	if w.passedOn[name] && w.isUntouched(name) {
		return true
	}
	was, known := w.finished[name]
	if !known {
		return false
	}
	f, err := w.describe(name)
	return err == nil && versionOf(f) == was
}

// FetchItem puts the files of the item at a position into the directory. borrowed has those whose names were not there before, and
// each new folder before its content. The files are downloaded into the folder incoming, which the task cannot reach, and then moved.
func (w *Workspace) FetchItem(ctx context.Context, c Carrier, incoming string, position int64) (borrowed []string, err error) {
	if err := errors.Join(files.RemoveTree(incoming), os.Mkdir(incoming, 0o700)); err != nil {
		return nil, err
	}
	defer func() { _ = files.RemoveTree(incoming) }() // the next call or the end of the attempt tries again
	if err := c.Fetch(ctx, &Workspace{Ref: w.Ref, Fence: w.Fence, Dir: incoming, Owner: w.Owner, OnlyItem: &position}); err != nil {
		return nil, err
	}
	var names []string // of the files, and of the folders that the directory lacks
	err = fs.WalkDir(os.DirFS(incoming), ".", func(name string, e fs.DirEntry, err error) error {
		if err == nil && (!e.IsDir() || !w.Has(name)) {
			names = append(names, name)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	borrowed = slices.DeleteFunc(slices.Clone(names), w.Has)
	for _, top := range slices.Compact(task.Map(names, w.withMissingFolders)) {
		dir, err := w.OpenFile(path.Dir(top))
		if err == nil {
			err = errors.Join(files.MoveInto(dir, path.Base(top), filepath.Join(incoming, top)), dir.Close())
		}
		if err != nil {
			return nil, End(task.EndStartFailed, 0, "%s cannot be put into the task's directory: %v", task.ShowFile(top), files.Reason(err))
		}
	}
	w.Inventory.Add(w, names)
	w.Baseline.Add(w, names)
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, pattern := range w.NewResults.Patterns {
		found, _ := w.findWithFolder(pattern) // FinishItem meets the same errors
		w.noteSubmitted(slices.DeleteFunc(found.Files, func(name string) bool { return !slices.Contains(names, name) }))
	}
	for _, name := range names {
		if slices.ContainsFunc(w.Reports, func(pattern string) bool { return glob.Match(w.forItem(pattern), name) }) {
			w.noteUnwritten(name)
		}
	}
	return borrowed, nil
}

// withMissingFolders returns what must move into the directory for a file: the outermost missing folder on its path, or the file itself.
func (w *Workspace) withMissingFolders(name string) string {
	for path.Dir(name) != "." && !w.Has(path.Dir(name)) {
		name = path.Dir(name)
	}
	return name
}

// DropItem removes what a finished item has borrowed, so that a long batch does not fill the disk. The task may have removed a file already.
// A folder stays if the task has left a file in it.
func (w *Workspace) DropItem(borrowed []string) {
	for _, name := range slices.Backward(borrowed) {
		if dir, err := w.OpenFile(path.Dir(name)); err == nil {
			_ = errors.Join(files.RemoveFrom(dir, path.Base(name)), dir.Close())
		}
	}
}
