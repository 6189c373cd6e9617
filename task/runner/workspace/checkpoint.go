package workspace

import (
	"context"
	"errors"
	"maps"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/runner/files"
	"lanjobs/task/spec/glob"
	"lanjobs/task/text/names"
)

// This file saves and restores the files that the stage's checkpoint_files names.

// storedFile is a file whose content the store has, as long as it keeps its stamp.
type storedFile struct {
	stamp files.Stamp
	sum   task.Sum
	size  int64 // of what is stored; see FileSet.Cut
}

// Covers reports whether a name belongs to the patterns of checkpoint_files. A folder that matches stands for everything in it. Unlike
// results, hidden files match too, because a task would resume differently without them.
func Covers(patterns []string, name string) bool {
	for ; name != "."; name = path.Dir(name) {
		matches := func(pattern string) bool { return glob.Match(strings.TrimSuffix(pattern, "/**"), name) }
		if slices.ContainsFunc(patterns, matches) {
			return true
		}
	}
	return false
}

// CheckpointRecorder tells the ledger about the stored files of a checkpoint.
type CheckpointRecorder func(context.Context, *task.CheckpointFiles) error

// journalTries is how often a checkpoint is tried while a journal changes under it.
const journalTries = 3

// SaveCheckpoint stores the files that CheckpointFiles covers and the journals of its databases, and then calls record. It reads only the
// files that have changed. If a journal is in the way, the error is an *UnsavedJournalError.
func (w *Workspace) SaveCheckpoint(ctx context.Context, c Carrier, record CheckpointRecorder) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	for try := 1; ; try++ {
		found, err := w.listCovered()
		if err != nil {
			return err
		}
		if len(found.journals) > 0 && found.isTooMany() {
			return &UnsavedJournalError{slices.Min(slices.Collect(maps.Keys(found.journals)))}
		}
		err = w.saveCovered(ctx, c, found, record)
		changed, hasChanged := errors.AsType[*changedError](err)
		switch {
		case !hasChanged || !found.isJournal(changed.name):
			return err
		case try == journalTries:
			return &UnsavedJournalError{changed.name}
		}
	}
}

// SaveCheckpointWithoutJournals stores the files that CheckpointFiles covers, without the journals of their databases, and then calls
// record.
func (w *Workspace) SaveCheckpointWithoutJournals(ctx context.Context, c Carrier, record CheckpointRecorder) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	found, err := w.listCovered()
	if err != nil {
		return err
	}
	for name := range found.journals {
		delete(found.stamps, name)
	}
	clear(found.journals)
	return w.saveCovered(ctx, c, found, record)
}

func (w *Workspace) saveCovered(ctx context.Context, c Carrier, found *coveredFiles, record CheckpointRecorder) error {
	set := FileSet{Checkpoint: true}
	for _, name := range slices.Sorted(maps.Keys(found.stamps)) {
		stamp := found.stamps[name]
		f := task.File{Name: name, Mode: uint32(stamp.Mode.Perm()), Size: stamp.Size, Modified: stamp.Modified}
		if committed := found.journals[name].wal.size; committed > 0 {
			f.Size = min(f.Size, committed)
			set.Cut = append(set.Cut, name)
		}
		if known := w.checkpointed[name]; known.stamp == stamp && known.size == f.Size {
			f.Sum = known.sum
		}
		set.Files = append(set.Files, f)
	}
	set.Record = func(ctx context.Context, stored []task.File, keepers []task.NodeID) error {
		if err := w.noteStored(stored, found); err != nil {
			return err
		}
		return record(ctx, found.asCheckpoint(stored, keepers))
	}
	if len(set.Files) == 0 {
		return set.Record(ctx, nil, nil)
	}
	return c.Save(ctx, w, set)
}

// noteStored remembers the checksums of files that were just read. It fails if one was rewritten meanwhile, because it might not fit to the
// others. A file that has only grown is a log, and counts as far as it was read.
func (w *Workspace) noteStored(stored []task.File, found *coveredFiles) error {
	for name := range found.journals {
		if !w.stillFits(found, name) {
			return ChangedWhileSaved(name)
		}
	}
	known := make(map[string]storedFile, len(stored))
	for _, f := range stored {
		was := found.stamps[f.Name]
		is, err := w.stampAt(f.Name)
		hasGrown := err == nil && is.Inode == was.Inode && is.Size > was.Size
		if is != was && !hasGrown && !found.isJournal(f.Name) {
			return ChangedWhileSaved(f.Name)
		}
		if is == was && is.IsSettled() {
			known[f.Name] = storedFile{is, f.Sum, f.Size}
		}
	}
	w.checkpointed = known
	return nil
}

// ChangedWhileSaved returns the error for a file that a task has rewritten while it was read.
func ChangedWhileSaved(name string) error {
	problem := task.NewProblem(task.ErrInvalid, task.ShowFile(name)+" has changed while it was saved", "finish writing the file before the call, and do not write it until the call returns")
	return &changedError{problem, name}
}

type changedError struct {
	error
	name string
}

func (e *changedError) Unwrap() error { return e.error }

// Restored completes the directory after the Carrier has put the files of a checkpoint into it.
func (w *Workspace) Restored(set *task.CheckpointFiles) error {
	w.restored = set.Patterns
	folders := slices.Clone(set.Folders)
	for _, link := range set.Links {
		if dir := path.Dir(link.Name); !w.Has(dir) { // the link has no copy
			folders = append(folders, dir)
		}
	}
	for _, name := range folders {
		err := names.Storable(runtime.GOOS, name)
		if err == nil {
			err = w.makeDir(name)
		}
		if err != nil {
			return End(task.EndNoRoom, 0, "the folder %s of the checkpoint cannot be made here: %v", task.ShowFile(name), files.Reason(err))
		}
	}
	for _, link := range set.Links {
		if err := w.restoreLink(link); err != nil {
			return End(task.EndNoRoom, 0, "the link %s of the checkpoint cannot be made here: %v", task.ShowFile(link.Name), files.Reason(err))
		}
	}
	w.watchRevived(set)
	w.checkpointed = make(map[string]storedFile, len(set.Files))
	for _, f := range set.Files {
		stamp, err := w.stampAt(f.Name)
		if err == nil && stamp.IsSettled() {
			w.checkpointed[f.Name] = storedFile{stamp, f.Sum, f.Size}
		}
	}
	return nil
}

// IsDecided reports whether the restored checkpoint decides what a name holds, so that no file of the job may take its place.
func (w *Workspace) IsDecided(name string) bool { return Covers(w.restored, name) }

func (w *Workspace) stampAt(name string) (files.Stamp, error) {
	return files.StampOf(filepath.Join(w.Dir, name))
}
