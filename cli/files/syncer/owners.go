package syncer

import (
	"context"
	"slices"
	"strings"

	"lanjobs/task"
)

// owners says where the files of a folder come from, by the records of all its lines.
type owners struct {
	store        *store
	paths        *locator
	scanner      *scanner
	overwritable map[string]task.Sum // Line.Overwritable, by paths of the record
	*ownerIndex                      // nil before load. A run with nothing to do does not need it
}

// reset forgets what an earlier plan has learnt.
func (o *owners) reset(line *Line) {
	o.forget()
	o.overwritable = map[string]task.Sum{}
	for path, sum := range line.Overwritable {
		o.overwritable[o.paths.rel(path)] = sum
	}
}

// forget drops the index. Call it when entries have been replaced or have got other paths.
func (o *owners) forget() { o.ownerIndex = nil }

// load builds the index, unless it is there.
func (o *owners) load() *ownerIndex {
	if o.ownerIndex != nil {
		return o.ownerIndex
	}
	o.ownerIndex = &ownerIndex{
		byResult:  newByFile[*entry](o.paths.spellings),
		passed:    map[task.Sum][]string{},
		processed: map[task.Sum]bool{},
		unnamed:   map[string]string{},
		others:    o.store.otherRecords(),
	}
	o.add(o.store.record)
	for _, other := range o.others {
		o.add(other)
	}
	return o.ownerIndex
}

// ownerIndex finds the entries of all lines by what they have made.
type ownerIndex struct {
	byResult  byFile[*entry]
	passed    map[task.Sum][]string // the work in place that has led to a content
	processed map[task.Sum]bool     // the contents that any work in place has led to, even if the record no longer says which
	unnamed   map[string]string     // Line.Unnamed, by Line.Work
	others    []*record             // of the other lines
}

func (o *ownerIndex) add(r *record) {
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
func (o *ownerIndex) isWorkOf(line *Line, item Item, work string) bool {
	work, extra, _ := strings.Cut(work, extraMark)
	isOfLine := work == line.Work || line.Unnamed != "" && o.unnamed[work] == line.Unnamed
	return isOfLine && item.HasExtra(extra)
}

// hasPassed reports whether the work of a line has led to a content in place.
func (o *ownerIndex) hasPassed(line *Line, item Item, sum task.Sum) bool {
	return slices.ContainsFunc(o.passed[sum], func(work string) bool { return o.isWorkOf(line, item, work) })
}

// isOwnResult reports whether this line has made the file at a path of the record from another one.
func (o *owners) isOwnResult(path string) bool {
	return slices.ContainsFunc(o.load().byResult.find(path), func(e *entry) bool {
		own := o.store.record.get(e.path)
		return !o.paths.same(e.path, path) && len(o.paths.madeAt(path, &own)) > 0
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

// find looks at the place of a result of a source.
func (o *owners) find(ctx context.Context, source, result string) found {
	r := found{content: content{path: result}, dir: o.paths.root, source: source}
	r.Stamp, _ = StampOf(o.paths.abs(result))
	r.origin, r.other = o.originOf(ctx, source, result)
	r.rival = o.scanner.rows[r.other]
	return r
}

// originOf looks at the path of a result of a source. If the result is taken, it also returns the other source.
func (o *owners) originOf(ctx context.Context, source, result string) (origin, string) {
	if o.paths.same(result, source) {
		return theSource, ""
	}
	if o.overwritable[result] != "" {
		return anInput, ""
	}
	file, err := o.scanner.fileAt(result)
	if err != nil {
		return absent, ""
	}
	found, other := foreign, ""
	for _, e := range o.byResult.find(result) {
		unchanged := slices.ContainsFunc(o.paths.madeAt(result, e), func(c content) bool { return file.mayHave(ctx, c) })
		switch {
		case unchanged && o.paths.same(e.path, source):
			return ours, ""
		case unchanged && o.scanner.isGone(e.path):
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
func (o *owners) canMakeAgain(ctx context.Context, e *entry, result string) bool {
	file, err := o.scanner.fileAt(result)
	if err != nil || e.sum == "" {
		return false
	}
	isThatFile := func(c content) bool { return !c.wasAdopted() && file.has(ctx, c) }
	madeIt := func(owner *entry) bool {
		inPlace := len(o.paths.at(owner.path, owner.results)) > 0 // its source is not what the results were made from
		return owner.sum == e.sum && !inPlace && slices.ContainsFunc(o.paths.at(result, owner.results), isThatFile)
	}
	return slices.ContainsFunc(o.byResult.find(result), madeIt) && file.isUnchanged()
}
