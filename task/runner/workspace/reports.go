package workspace

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"lanjobs/task"
)

// NoteInputs remembers the files that match the reports before the task starts. The reports of an earlier run are often sent along.
func (w *Workspace) NoteInputs() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.noteMatches(w.Reports)
}

// NoteItemInputs remembers the files that match those patterns of the reports that name the current item. Call it before the task gets that
// item.
func (w *Workspace) NoteItemInputs() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.noteMatches(slices.DeleteFunc(slices.Clone(w.Reports), func(pattern string) bool { return w.forItem(pattern) == pattern }))
}

func (w *Workspace) noteMatches(patterns []string) {
	names, _ := w.findAll(patterns) // SaveReports meets the same errors
	for _, name := range names {
		if !w.IsDecided(name) { // an earlier attempt has written the files of a checkpoint
			w.noteUnwritten(name)
		}
	}
}

func (w *Workspace) noteUnwritten(name string) {
	if f, err := w.describe(name); err == nil {
		w.Unwritten = withStamps(w.Unwritten, f)
	}
}

func withStamps(stamps map[string]Stamp, files ...task.File) map[string]Stamp {
	if stamps == nil {
		stamps = map[string]Stamp{}
	}
	for _, f := range files {
		stamps[f.Name] = stampOf(f)
	}
	return stamps
}

// Stamp reveals whether a task has written a file. It has no mode, because chmod makes no report.
type Stamp struct{ Size, Modified int64 }

func stampOf(f task.File) Stamp { return Stamp{f.Size, f.Modified} }

// SaveReports saves the reports that the task has written since the last call. If some cannot be saved, it saves the others and returns
// the first error. Call it before the results are saved, which changes their dates.
func (w *Workspace) SaveReports(ctx context.Context, c Carrier) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.unlessReported(w.saveReports(ctx, c))
}

func (w *Workspace) saveReports(ctx context.Context, c Carrier) error {
	names, notFound := w.findAll(w.Reports)
	names = slices.DeleteFunc(names, func(name string) bool { return w.isUnchanged(name, w.reported) })
	reports, notRead := w.describeSome(names)
	if len(reports) > 0 {
		if err := c.Save(ctx, w, FileSet{Files: slices.Clone(reports), Reports: true}); err != nil {
			return err
		}
		w.reported = withStamps(w.reported, reports...)
	}
	if err := cmp.Or(notFound, notRead); err != nil {
		return fmt.Errorf("reports: %w", err)
	}
	return nil
}

// isUnchanged reports whether a file still has the stamp that was noted for it.
func (w *Workspace) isUnchanged(name string, noted map[string]Stamp) bool {
	was, known := noted[name]
	if !known {
		return false
	}
	f, err := w.describe(name)
	return err == nil && stampOf(f) == was
}
