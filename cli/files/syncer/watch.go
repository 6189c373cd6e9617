package syncer

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/text/wording"
)

// Tasks read the watched files straight from the folder, at unknown times. If such a file changes during the job and changes back, only its mtime
// shows that a task may have read another version. So a result that arrives after that mtime has changed is delivered, but recorded as stale. The
// ctime does not count: a command may well begin with chmod +x.
//
// A command may also name its own output, and write the same bytes to it in each run. So if a file other than the script gets a new mtime with the
// same content in two consecutive jobs of a row, the result of the second job counts as up to date.

// These sentinel values of entry.cacheKey mark entries whose tasks may have read other inputs than recorded. No real cache key equals them, so the
// items run again.
const (
	unknownKey   = "unknown"
	rewrittenKey = "rewritten" // the command itself may have given a file its new date
)

// hasInvalidKey reports whether the entry's task may have read other inputs than recorded, so that the item must run again.
func (e *entry) hasInvalidKey() bool { return e.cacheKey == unknownKey || e.cacheKey == rewrittenKey }

// watchPrefix begins the note of a row whose job runs. The digest of the watched files follows.
const watchPrefix = "@"

// watch is a baseline for change detection: the sizes and mtimes of the files that all tasks read from the folder.
type watch struct {
	files  []File
	stamps []Stamp
	// note lets a later run, which continues a job, see whether the files have changed since its submit. It is "" without files.
	note string
}

// newWatch stats files, and returns their sizes and mtimes as a baseline for detecting changes.
func newWatch(files []File) watch {
	stampOf := func(file File) Stamp {
		stamp, _ := StampOf(file.Path) // a file that is gone has none
		return Stamp{Size: stamp.Size, Modified: stamp.Modified}
	}
	w := watch{files: files, stamps: task.Map(files, stampOf)}
	if len(files) > 0 {
		w.note = watchPrefix + Digest(fmt.Sprint(w.stamps))
	}
	return w
}

// changed stats the watched files again, and returns those with another size or mtime.
func (w watch) changed() []File { return newWatch(w.files).changedSince(w) }

// changedSince returns the files whose stamps differ between w and earlier, which must watch the same files.
func (w watch) changedSince(earlier watch) (files []File) {
	for i, file := range w.files {
		if w.stamps[i] != earlier.stamps[i] {
			files = append(files, file)
		}
	}
	return files
}

// watchedChangedSince reports whether a watched file has changed since the job of an entry was submitted.
func (inv *Invocation) watchedChangedSince(e *entry) bool {
	return strings.HasPrefix(e.note, watchPrefix) && e.note != inv.watch.note
}

// filesPerItem is how many watched files are checked for each item that ends. With more files, one check covers several items.
const filesPerItem = 16

// queueFinished queues a finished step for confirmFinished, and calls that when enough steps have gathered to amortize the check of the watched
// files. The manifest must not be saved while steps are queued.
func (d *Delivery) queueFinished(s *Step) {
	d.unconfirmed = append(d.unconfirmed, s)
	if len(d.unconfirmed)*filesPerItem >= len(d.watch.files) {
		d.confirmFinished()
	}
}

// confirmFinished checks the watched files, and empties the queue of finished steps. It marks their items as stale if their tasks may have read other
// inputs, and otherwise drops their undo entries.
func (d *Delivery) confirmFinished() {
	if len(d.unconfirmed) == 0 {
		return
	}
	if !d.inputsChanged {
		d.checkWatched()
	}
	for _, s := range d.unconfirmed {
		switch {
		case d.run.inv.RunsElsewhere:
			d.markStale(s, unknownKey)
		case d.inputsChanged:
			d.markStale(s, unknownKey)
			d.warnInputsChanged()
		case len(d.changed) > 0 && !s.wasRewritten:
			d.markStale(s, rewrittenKey)
			d.warnInputsChanged()
		case d.run.made[s.source.path]:
			d.run.manifest.dropUndoEntry(s.source.path)
		}
	}
	d.unconfirmed = nil
}

// checkWatched stats the watched files. If any have changed, it renews the baseline, adds their names to d.changed, and sets d.inputsChanged unless
// all were only rewritten with the same content.
func (d *Delivery) checkWatched() {
	now := newWatch(d.watch.files)
	changed := now.changedSince(d.watch)
	if len(changed) == 0 {
		return
	}
	d.watch = now
	d.changed = sortedSet(d.changed, namesOfFiles(changed))
	d.inputsChanged = len(d.run.inv.withoutRewritten(changed)) > 0
}

// withoutRewritten removes from files, in place, those that still have their checksum in MayBeOutputs. The command has probably rewritten them with
// the same content.
func (inv *Invocation) withoutRewritten(files []File) []File {
	return slices.DeleteFunc(files, func(file File) bool { return hasSum(context.Background(), file.Path, inv.MayBeOutputs[file.Name]) })
}

func namesOfFiles(files []File) []string {
	return task.Map(files, func(file File) string { return file.Name })
}

// warnInputsChanged warns that watched files have changed during the job. It does so once per run, and immediately, because the user may prefer to
// start afresh.
func (d *Delivery) warnInputsChanged() {
	const shown = 5
	if len(d.run.changed) > 0 {
		return
	}
	d.run.changed = d.changed
	d.run.cfg.Warn("lanjobs: note: %s changed during the job, so what ends from now on runs again next time. "+
		"If the command writes that file, delete it, or name it with --results.",
		wording.FirstFew(task.Map(d.changed, task.ShowFile), shown, ", "))
}

// markStale makes the next run repeat a finished item, by setting its entry's cache key to the sentinel unknownKey or rewrittenKey.
func (d *Delivery) markStale(s *Step, cacheKey string) {
	e := d.run.manifest.get(s.source.path)
	e.cacheKey = cacheKey
	d.run.manifest.put(e)
	delete(d.run.made, e.path)
}

// SourcesAreCopies tells the delivery that the job got copies of its items' files at the submit, so that later changes of their mtimes do not matter.
func (d *Delivery) SourcesAreCopies() { d.hasCopies = true }

// wasTouched reports whether an entry's source has got another size or mtime during its job. It returns false if the job had copies, or if the
// delivery or the command itself may have written the file.
func (d *Delivery) wasTouched(s *Step, e *entry) bool {
	inPlace := d.expected[s.Name].hasSource
	isOwnOutput := s.Row != nil && s.wasRewritten
	if d.hasCopies || inPlace || isOwnOutput {
		return false
	}
	now, err := d.run.scanner.stampOf(s.Item)
	return err == nil && !now.Same(e.Stamp)
}

// save confirms the finished steps against the watched files, and then saves the manifest and the output cache.
func (d *Delivery) save() error {
	d.confirmFinished()
	return d.run.store.save()
}
