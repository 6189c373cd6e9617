package workspace

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"lanjobs/task"
	"lanjobs/task/folders/share"
	"lanjobs/task/runner/files"
	"lanjobs/task/spec/glob"
)

// This file finds the results that are only common inputs, which the task has not changed. The ledger prefers a result that a task has made.

// NoteCommon remembers the stamps of the common inputs that match the results, and those for NewResults. Call it after NoteStart, and before the task starts.
func (w *Workspace) NoteCommon() {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, pattern := range w.NewResults.Patterns {
		w.noteSubmitted(w.givenMatches(pattern))
	}
	if len(w.Common) == 0 {
		return
	}
	w.Untouched = map[string]files.Stamp{}
	for _, pattern := range w.Results {
		for _, name := range w.givenMatches(pattern) {
			if _, isCommon := slices.BinarySearch(w.Common, name); isCommon {
				w.noteStamp(w.Untouched, name)
			}
		}
	}
	w.Common = nil
}

// givenMatches returns the inputs that a pattern matches, or may match for some item of a batch.
func (w *Workspace) givenMatches(pattern string) []string {
	if slices.ContainsFunc(task.VarsIn(pattern), task.IsItemVar) {
		fixed, _, _ := strings.Cut(pattern, "${")
		dir := glob.Dir(fixed)
		return slices.DeleteFunc(slices.Clone(w.Common), func(name string) bool { return dir != "." && !strings.HasPrefix(name, dir+"/") })
	}
	if top := glob.Dir(pattern + "/*"); !share.HasSpellings(top) && !w.Has(top) { // most results have no namesake among the inputs
		return nil
	}
	found, _ := w.findWithFolder(pattern) // SaveAll meets the same errors
	return found.Files
}

// noteStamp adds the stamp of an input to stamps.
func (w *Workspace) noteStamp(stamps map[string]files.Stamp, name string) {
	stamp, err := w.stampAt(name)
	if err == nil && stamp.Modified == w.began { // it came without a date, and a write in this step of the clock would not change its stamp
		const longestStep = 2 * time.Second
		_ = os.Chtimes(filepath.Join(w.Dir, name), time.Time{}, time.Unix(0, stamp.Modified).Add(-longestStep))
		stamp, err = w.stampAt(name)
	}
	if err == nil {
		stamps[name] = stamp
	}
}

// isUntouched reports whether a file is a common input that the task has not written.
func (w *Workspace) isUntouched(name string) bool { return w.hasStamp(w.Untouched, name) }

// hasStamp reports whether a file is still as noteStamp has found it.
func (w *Workspace) hasStamp(stamps map[string]files.Stamp, name string) bool {
	was, isNoted := stamps[name]
	if !isNoted {
		return false
	}
	is, err := w.stampAt(name)
	return err == nil && is == was
}

// cutUntouched divides names into the files that the task has made, and the untouched inputs. Both lists are sorted, without duplicates.
func (w *Workspace) cutUntouched(names []string) (made, untouched []string) {
	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		if w.isUntouched(name) {
			untouched = append(untouched, name)
		} else {
			made = append(made, name)
		}
	}
	return made, untouched
}

// saveUntouched saves the untouched inputs that the ledger does not know yet.
func (w *Workspace) saveUntouched(ctx context.Context, c Carrier, names []string, leftOut []task.Omission) error {
	names = slices.DeleteFunc(slices.Clone(names), func(name string) bool {
		_, isKnown := slices.BinarySearch(w.KnownUntouched, name)
		return isKnown
	})
	for some := range slices.Chunk(names, task.MaxResults) {
		described, err := w.describeAll(some)
		if err != nil {
			return err
		}
		if err := c.Save(ctx, w, FileSet{Files: described, Untouched: true, LeftOut: leftOut}); err != nil {
			return err
		}
	}
	return nil
}
