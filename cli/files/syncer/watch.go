package syncer

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/text/wording"
)

// A task reads some inputs from the folder, at a time that nobody knows. If such a file changes during the job, and changes back, its content
// does not show which version a task has read. Its date does. So a result that arrives after that date has changed is delivered, but the
// record has it as outdated. chmod does not count: a command may well begin with chmod +x.
//
// A command may also name its own output, and write the same bytes into it at each run. So if a file other than its script gets a new date
// with the same content in two jobs of a row, one after the other, the second one counts.

// These are the works of entries whose tasks may have read other inputs than the line has. No line has them, so the items run again.
const (
	unknownWork   = "unknown"
	rewrittenWork = "rewritten" // the command itself may have given a file its new date
)

func (e *entry) hasUnknownWork() bool { return e.work == unknownWork || e.work == rewrittenWork }

// watchMark begins the note of a row whose job runs. The digest of the watched files follows.
const watchMark = "@"

// watch holds the sizes and dates of the files that all tasks read from the folder.
type watch struct {
	files  []File
	stamps []Stamp
	// note lets a later run, which continues a job, see whether the files have changed since its submit. It is "" without files.
	note string
}

func newWatch(files []File) watch {
	stampOf := func(file File) Stamp {
		stamp, _ := StampOf(file.Path) // a file that is gone has none
		return Stamp{Size: stamp.Size, Modified: stamp.Modified}
	}
	w := watch{files: files, stamps: task.Map(files, stampOf)}
	if len(files) > 0 {
		w.note = watchMark + Digest(fmt.Sprint(w.stamps))
	}
	return w
}

// changed returns the files that have another size or date now.
func (w watch) changed() []File { return newWatch(w.files).changedSince(w) }

func (w watch) changedSince(earlier watch) (files []File) {
	for i, file := range w.files {
		if w.stamps[i] != earlier.stamps[i] {
			files = append(files, file)
		}
	}
	return files
}

// wasDisturbed reports whether a watched file has changed since the job of an entry was submitted.
func (l *Line) wasDisturbed(e *entry) bool {
	return strings.HasPrefix(e.note, watchMark) && e.note != l.watch.note
}

// filesPerItem is how many watched files are looked at for each item that ends. With more files, one look covers several items.
const filesPerItem = 16

// noteEnded is called for each item that is done. Until the next look at the watched files, the record must not be saved.
func (d *Delivery) noteEnded(s *Step) {
	d.unconfirmed = append(d.unconfirmed, s)
	if len(d.unconfirmed)*filesPerItem >= len(d.watch.files) {
		d.confirmEnded()
	}
}

// confirmEnded outdates the items that have ended since the last look, if a watched file has changed.
func (d *Delivery) confirmEnded() {
	if len(d.unconfirmed) == 0 {
		return
	}
	if !d.isDisturbed {
		d.lookAtWatched()
	}
	for _, s := range d.unconfirmed {
		switch {
		case d.pass.line.RunsElsewhere:
			d.outdate(s, unknownWork)
		case d.isDisturbed:
			d.outdate(s, unknownWork)
			d.sayChanged()
		case len(d.changed) > 0 && !s.wasRewritten:
			d.outdate(s, rewrittenWork)
			d.sayChanged()
		case d.pass.made[s.source.path]:
			d.pass.record.dropEarlier(s.source.path)
		}
	}
	d.unconfirmed = nil
}

func (d *Delivery) lookAtWatched() {
	now := newWatch(d.watch.files)
	changed := now.changedSince(d.watch)
	if len(changed) == 0 {
		return
	}
	d.watch = now
	d.changed = sortedSet(d.changed, namesOfFiles(changed))
	d.isDisturbed = len(d.pass.line.withoutRewritten(changed)) > 0
}

// withoutRewritten removes the files that the command may have written again with the same content.
func (l *Line) withoutRewritten(files []File) []File {
	return slices.DeleteFunc(files, func(file File) bool { return hasSum(context.Background(), file.Path, l.MayBeOutputs[file.Name]) })
}

func namesOfFiles(files []File) []string {
	return task.Map(files, func(file File) string { return file.Name })
}

// sayChanged speaks once in a run, and at once, because the user may prefer to start afresh.
func (d *Delivery) sayChanged() {
	const shown = 5
	if len(d.pass.changed) > 0 {
		return
	}
	d.pass.changed = d.changed
	d.pass.cfg.Warn("lanjobs: note: %s changed during the job, so what ends from now on runs again next time. "+
		"If the command writes that file, delete it, or name it with --results.",
		wording.FirstFew(task.Map(d.changed, task.ShowFile), shown, ", "))
}

// outdate makes the next run repeat an item that is done.
func (d *Delivery) outdate(s *Step, work string) {
	e := d.pass.record.get(s.source.path)
	e.work = work
	d.pass.record.put(e)
	delete(d.pass.made, e.path)
}

// SourcesAreCopies says that the job has got the files of its items before it began, so that their dates do not matter.
func (d *Delivery) SourcesAreCopies() { d.hasCopies = true }

// wasTouched reports whether the source of an entry has got another date during its job.
func (d *Delivery) wasTouched(s *Step, e *entry) bool {
	inPlace := d.expected[s.Name].hasSource
	isOwnOutput := s.Row != nil && s.wasRewritten
	if d.hasCopies || inPlace || isOwnOutput {
		return false
	}
	now, err := d.pass.scanner.stampOf(s.Item)
	return err == nil && !now.Same(e.Stamp)
}

// save makes the record survive a power cut.
func (d *Delivery) save() error {
	d.confirmEnded()
	return d.pass.store.save()
}
