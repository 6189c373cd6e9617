package syncer

import (
	"context"
	"slices"
	"strings"

	"lanjobs/task"
)

// owners says where the files of a folder come from, by the records of all its lines. A run with nothing to do does not need it.
type owners struct {
	byResult  byFile[*entry]
	passed    map[task.Sum][]string // the work in place that has led to a content
	processed map[task.Sum]bool     // the contents that any work in place has led to, even if the record no longer says which
	unnamed   map[string]string     // Line.Unnamed, by Line.Work
	others    []*record             // of the other lines
}

func (f *Folder) loadOwners() *owners {
	if f.owners != nil {
		return f.owners
	}
	f.owners = &owners{byResult: newByFile[*entry](f.paths.spellings), passed: map[task.Sum][]string{}, unnamed: map[string]string{}, others: f.store.otherRecords()}
	f.owners.processed = map[task.Sum]bool{}
	f.owners.add(f.record)
	for _, other := range f.owners.others {
		f.owners.add(other)
	}
	return f.owners
}

func (o *owners) add(r *record) {
	for _, e := range r.entries {
		if e.state == stateWork {
			o.unnamed[e.path] = e.note
			continue
		}
		for _, made := range e.made() {
			o.byResult.add(made.path, e)
			if made.path == e.path && made.sum != "" {
				o.processed[made.sum] = true
			}
		}
		if made, is := e.inPlace(); is {
			o.passed[made.sum] = append(o.passed[made.sum], e.passed...)
		}
	}
}

// isWorkOf reports whether the work of an entry is that of a line for an item, perhaps under other names of its folders.
func (o *owners) isWorkOf(line *Line, item Item, work string) bool {
	work, extra, _ := strings.Cut(work, extraMark)
	isOfLine := work == line.Work || line.Unnamed != "" && o.unnamed[work] == line.Unnamed
	return isOfLine && item.HasExtra(extra)
}

// hasPassed reports whether the work of a line has led to a content in place.
func (o *owners) hasPassed(line *Line, item Item, sum task.Sum) bool {
	return slices.ContainsFunc(o.passed[sum], func(work string) bool { return o.isWorkOf(line, item, work) })
}

// Made reports whether this line has made a file from another one.
func (f *Folder) Made(path string) bool {
	path = f.paths.rel(path)
	return slices.ContainsFunc(f.loadOwners().byResult.find(path), func(e *entry) bool {
		own := f.record.get(e.path)
		return !f.paths.same(e.path, path) && len(f.paths.madeAt(path, &own)) > 0
	})
}

// origin says whose file is at the path of a result.
type origin int

const (
	absent    origin = iota
	ours             // it is the result of this source, or of one that is gone, and nobody has changed it
	edited           // it was a result, and somebody has changed it
	foreign          // no record has it
	taken            // it is the result of another source
	theSource        // the work is in place
	anInput          // all tasks get it
)

// originOf looks at the path of a result of a source. If the result is taken, it also returns the other source.
func (f *Folder) originOf(ctx context.Context, source, result string) (origin, string) {
	if f.paths.same(result, source) {
		return theSource, ""
	}
	if f.overwritable[result] != "" {
		return anInput, ""
	}
	file, err := f.scanner.fileAt(result)
	if err != nil {
		return absent, ""
	}
	found, other := foreign, ""
	for _, e := range f.owners.byResult.find(result) {
		unchanged := slices.ContainsFunc(f.paths.madeAt(result, e), func(c content) bool { return file.mayHave(ctx, c) })
		switch {
		case unchanged && f.paths.same(e.path, source):
			return ours, ""
		case unchanged && f.scanner.isGone(e.path):
			found = ours
		case unchanged:
			other = e.path
		case found == foreign:
			found = edited
		}
	}
	if other != "" {
		return taken, other
	}
	return found, ""
}

// canMakeAgain reports whether lanjobs has made the file at the path of a result from the content that the source of an entry has now.
func (f *Folder) canMakeAgain(ctx context.Context, e *entry, result string) bool {
	file, err := f.scanner.fileAt(result)
	if err != nil || e.sum == "" {
		return false
	}
	isThatFile := func(c content) bool { return !c.wasAdopted() && file.has(ctx, c) }
	madeIt := func(owner *entry) bool {
		inPlace := len(f.paths.at(owner.path, owner.results)) > 0 // its source is not what the results were made from
		return owner.sum == e.sum && !inPlace && slices.ContainsFunc(f.paths.at(result, owner.results), isThatFile)
	}
	return slices.ContainsFunc(f.owners.byResult.find(result), madeIt) && file.isUnchanged()
}

// HasWork reports whether the record has an item with a Line.Work.
func (f *Folder) HasWork(work string) bool {
	for _, e := range f.record.entries {
		recorded, _, _ := strings.Cut(e.work, extraMark)
		if recorded == work {
			return true
		}
	}
	return false
}

// RecordedExtra returns the Item.Extra that the record has for a source.
func (f *Folder) RecordedExtra(source string) string {
	_, extra, _ := strings.Cut(f.record.get(f.paths.rel(source)).work, extraMark)
	return extra
}
