package syncer

import (
	"context"
	"os"
)

// A command that runs in this folder may name a file in order to write it, as in --out fit.json. Only a file that appears during a job is
// known to be such a one. If it changes outside a job, somebody else has written it, and it is an input from then on.

// WrittenFiles knows the files that the command of a line names and writes.
type WrittenFiles struct {
	record *record
	paths  *locator
}

// jobRuns is the note of a written file while a task may write it.
const jobRuns = "open"

// Has reports whether a file or folder that the command names is one that it writes.
func (w *WrittenFiles) Has(path string) bool {
	e := w.record.about(w.paths.rel(path), stateWritten)
	if e == nil || e.note == jobRuns {
		return e != nil
	}
	now, err := StampOf(path)
	if err != nil || now.Same(e.Stamp) {
		return true
	}
	if now.Size == 0 && !isDir(path) {
		return true
	}
	isCopy := now.Size == e.Size && hasSum(context.Background(), path, e.sum)
	if isCopy { // or each run would read it
		copied := *e
		copied.Stamp = now
		w.record.put(copied)
	}
	return isCopy
}

func isDir(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

func (w *WrittenFiles) anyExists() bool {
	for _, e := range w.record.entries {
		if e.state == stateWritten && exists(w.paths.abs(e.path)) {
			return true
		}
	}
	return false
}

// unsure is the work of a written file that has got another date, and of which 0.8.0 has noted no checksum. It stays a written file only if
// the next job writes it.
const unsure = "unsure"

// MayWrite notes the paths that the command of the next job names.
func (w *WrittenFiles) MayWrite(paths []string) {
	for _, path := range paths {
		old := w.record.about(w.paths.rel(path), stateWritten)
		e := entry{content: content{path: w.paths.rel(path)}, state: stateWritten, note: jobRuns}
		switch {
		case old != nil && old.note == jobRuns:
			continue
		case !exists(path):
		case w.Has(path):
			e.content = w.record.about(e.path, stateWritten).content // its checksum holds if the job leaves it alone
		case old != nil && old.sum == "" && old.Size > smallFile:
			e.Stamp, _ = StampOf(path)
			e.work = unsure
		default:
			continue
		}
		w.record.put(e)
	}
}

// noteAfterJobs records which files the jobs so far have written. None of them may still run.
func (w *WrittenFiles) noteAfterJobs(ctx context.Context, left readAhead) {
	var open, unread []entry
	for _, e := range w.record.entries {
		switch {
		case e.state != stateWritten:
		case e.note == jobRuns:
			open = append(open, *e)
		case e.sum == "":
			unread = append(unread, *e)
		}
	}
	for _, e := range open {
		stamp, err := StampOf(w.paths.abs(e.path))
		if err != nil || e.work == unsure && stamp.Same(e.Stamp) {
			w.record.drop(e)
			continue
		}
		if stamp != e.Stamp {
			e.sum = SumOf(ctx, w.paths.abs(e.path))
		}
		e.Stamp = stamp
		e.note = ""
		e.work = ""
		w.record.put(e)
	}
	for _, e := range unread { // 0.8.0 has read no large one
		if now, _ := StampOf(w.paths.abs(e.path)); now.Same(e.Stamp) {
			e.sum = left.sumOf(ctx, w.paths.abs(e.path), e.Size)
		}
		if e.sum != "" {
			w.record.put(e)
		}
	}
}
