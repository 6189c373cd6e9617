package folder

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"lanjobs/task"
)

// A sweep writes into the folder from which it reads: its results, its table, and whatever its command saves. This file keeps such files
// from counting as inputs, or each run would outdate the one before.

// Inputs describes the files that all rows of a line get, by their names in the job.
type Inputs struct {
	Sums map[string]task.Sum
	// Own names further files, which are the line's own: its results, its reports and its list.
	Own []string
	// Printed names the files that take the output of this run. They are no inputs of later runs either.
	Printed []string
}

// IsPrinted reports whether a file is a report of an earlier run, has taken its output, or is a copy of its table.
func (f *Folder) IsPrinted(name string, sum task.Sum) bool {
	return f.record.about(name, statePrinted) != nil || f.record.about(string(sum), stateTable) != nil
}

// NotePrinted records the checksum of a table that the run has printed. Other output may be equal to an input by chance.
func (f *Folder) NotePrinted(table task.Sum) error {
	if f.record.about(string(table), stateTable) == nil {
		f.record.put(entry{content: content{path: string(table)}, state: stateTable})
	}
	return f.save()
}

// IsBeingWritten reports whether a program has a file open for writing, as far as the system tells.
func (f *Folder) IsBeingWritten(path string) bool {
	if f.openFiles == nil {
		f.openFiles = f.writing()
	}
	return f.openFiles[withoutLinks(path)]
}

// DigestOf returns the part of Line.Work that some inputs make up. A file that the line overwrites for the first time may have counted as
// an input before. It then keeps its last checksum, because its absence would be a change.
func (f *Folder) DigestOf(in Inputs) string {
	for _, name := range in.Printed {
		f.retire(name, statePrinted)
	}
	for _, name := range in.Own {
		if f.record.about(name, stateInput) != nil {
			f.retire(name, stateRetired)
		}
	}
	sums := map[string]task.Sum{}
	var gone []entry
	for _, e := range f.record.entries {
		_, isInput := in.Sums[e.path]
		switch {
		case e.state == stateInput && !isInput:
			gone = append(gone, *e)
		case (e.state == statePrinted || e.state == stateRetired) && e.sum != "":
			sums[e.path] = e.sum
		}
	}
	for _, e := range gone {
		f.record.drop(e)
	}
	for name, sum := range in.Sums {
		sums[name] = sum
		if old := f.record.about(name, stateInput); old == nil || old.sum != sum {
			f.record.put(entry{content: content{path: name, sum: sum}, state: stateInput})
		}
	}
	var text []byte
	for _, name := range slices.Sorted(maps.Keys(sums)) {
		text = fmt.Appendf(text, "%q %s\n", name, sums[name])
	}
	return Digest(string(text))
}

func (f *Folder) retire(name string, as state) {
	if f.record.about(name, as) != nil {
		return
	}
	e := entry{content: content{path: name}, state: as}
	if old := f.record.about(name, stateInput); old != nil {
		e.sum = old.sum
	}
	f.record.put(e)
}

// A command that runs in this folder may name a file in order to write it, as in --out fit.json. Only a file that appears during a job is
// known to be such a one. If it changes outside a job, somebody else has written it, and it is an input from then on.

// jobRuns is the note of a written file while a task may write it.
const jobRuns = "open"

// IsWritten reports whether a file that the command names is one that it writes.
func (f *Folder) IsWritten(path string) bool {
	e := f.record.about(f.rel(path), stateWritten)
	if e == nil || e.note == jobRuns {
		return e != nil
	}
	now, err := StampOf(path)
	isCopy := func() bool { return now.Size == e.Size && smallSum(path, now) == e.sum }
	return err != nil || now.Size == 0 || now.Same(e.Stamp) || isCopy()
}

// smallSum returns the checksum of a small file. A large one is known by its size alone.
func smallSum(path string, stamp Stamp) task.Sum {
	if stamp.Size > smallFile {
		return ""
	}
	return SumOf(context.Background(), path)
}

// MayWrite notes the paths that the command of the next job names.
func (f *Folder) MayWrite(paths []string) {
	for _, path := range paths {
		old := f.record.about(f.rel(path), stateWritten)
		isNoted := old != nil && old.note == jobRuns
		if !isNoted && (!exists(path) || f.IsWritten(path)) {
			f.record.put(entry{content: content{path: f.rel(path)}, state: stateWritten, note: jobRuns})
		}
	}
}

// noteWritten records which files the jobs so far have written. None of them may still run.
func (f *Folder) noteWritten() {
	var open []entry
	for _, e := range f.record.entries {
		if e.state == stateWritten && e.note == jobRuns {
			open = append(open, *e)
		}
	}
	for _, e := range open {
		stamp, err := StampOf(f.abs(e.path))
		e.Stamp, e.note = stamp, ""
		if err != nil {
			f.record.drop(e)
			continue
		}
		e.sum = smallSum(f.abs(e.path), stamp)
		f.record.put(e)
	}
}
