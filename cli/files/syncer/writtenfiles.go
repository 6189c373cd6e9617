package syncer

import (
	"context"
	"os"
)

// A command that runs in this folder may name a file in order to write it, as in --out fit.json. A file counts as such output only if it first
// appears during a job. If it later changes outside a job, somebody else has written it, and it is an input from then on.

// WrittenFiles tracks the files that a command names in order to write them, so that they do not count as inputs.
type WrittenFiles struct {
	manifest *manifest
	paths    *pathResolver
}

// mayBeWriting is the note of a written file while a task may write it.
const mayBeWriting = "open"

// Has reports whether path is recorded as a file or folder that the command writes, and nobody else has given it other content since. If only the
// mtime has changed, it refreshes the recorded stamp.
func (w *WrittenFiles) Has(path string) bool {
	e := w.manifest.lookup(w.paths.rel(path), stateWritten)
	if e == nil || e.note == mayBeWriting {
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
		w.manifest.put(copied)
	}
	return isCopy
}

func isDir(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
}

// anyExists reports whether any file that the command writes exists now.
func (w *WrittenFiles) anyExists() bool {
	for _, e := range w.manifest.entries {
		if e.state == stateWritten && exists(w.paths.abs(e.path)) {
			return true
		}
	}
	return false
}

// unconfirmedMark is stored in entry.cacheKey for a written file whose mtime has changed, and for which 0.8.0 has recorded no checksum. The file
// stays a written file only if the next job writes it.
const unconfirmedMark = "unsure"

// MayWrite takes the paths that the next job's command names, and marks as being written those that do not exist yet or are known as its output.
// Other existing files stay inputs.
func (w *WrittenFiles) MayWrite(paths []string) {
	for _, path := range paths {
		old := w.manifest.lookup(w.paths.rel(path), stateWritten)
		e := entry{path: w.paths.rel(path), state: stateWritten, note: mayBeWriting}
		switch {
		case old != nil && old.note == mayBeWriting:
			continue
		case !exists(path):
		case w.Has(path):
			e.snapshot = w.manifest.lookup(e.path, stateWritten).snapshot // its checksum holds if the job leaves it alone
		case old != nil && old.sum == "" && old.Size > smallFile:
			e.Stamp, _ = StampOf(path)
			e.cacheKey = unconfirmedMark
		default:
			continue
		}
		w.manifest.put(e)
	}
}

// noteAfterJobs records the stamp and checksum of each file that MayWrite has marked, and forgets those that the jobs have not made. No job may still
// run. The budget left limits the hashing of files that 0.8.0 has recorded without a checksum.
func (w *WrittenFiles) noteAfterJobs(ctx context.Context, left hashBudget) {
	var open, unread []entry
	for _, e := range w.manifest.entries {
		switch {
		case e.state != stateWritten:
		case e.note == mayBeWriting:
			open = append(open, *e)
		case e.sum == "":
			unread = append(unread, *e)
		}
	}
	for _, e := range open {
		stamp, err := StampOf(w.paths.abs(e.path))
		if err != nil || e.cacheKey == unconfirmedMark && stamp.Same(e.Stamp) {
			w.manifest.drop(e)
			continue
		}
		if stamp != e.Stamp {
			e.sum = SumOf(ctx, w.paths.abs(e.path))
		}
		e.Stamp = stamp
		e.note = ""
		e.cacheKey = ""
		w.manifest.put(e)
	}
	for _, e := range unread { // 0.8.0 has read no large one
		if now, _ := StampOf(w.paths.abs(e.path)); now.Same(e.Stamp) {
			e.sum = left.sumOf(ctx, w.paths.abs(e.path), e.Size)
		}
		if e.sum != "" {
			w.manifest.put(e)
		}
	}
}
