package syncer

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"
)

// This file finds the entries of sources that have another path than in the record, because they or their results were moved, copied,
// linked or mounted elsewhere. It changes only the record. A source is known by its content.

// mover gives entries the paths that their sources have now: by whole folders here, and file by file in takeover.go.
type mover struct {
	line    *Line
	store   *store
	record  *record // that of store
	paths   *locator
	scanner *scanner
	owners  *owners
	sorter  *sorter

	pending []Item          // the items that are not up to date by the record
	isItem  map[string]bool // by their paths in the record
	changed bool            // an entry has got another path
}

// followMoves gives the pending items the entries that they had under other paths. It returns those that are still not up to date.
func (m *mover) followMoves(ctx context.Context, pending []Item) []Item {
	if len(pending) == 0 {
		return nil
	}
	m.pending = pending
	m.isItem = m.paths.itemPaths(m.line)
	for _, from := range m.formerDirs() {
		for _, dir := range m.line.Dirs {
			m.followDir(ctx, from, m.paths.prefixOf(dir))
		}
	}
	m.lookAgain(ctx)
	m.followFiles(ctx)
	m.lookAgain(ctx)
	return m.pending
}

// lookAgain sorts out the items that have become up to date.
func (m *mover) lookAgain(ctx context.Context) {
	if m.changed {
		m.owners.forget()
		m.pending = m.sorter.withoutCurrent(ctx, m.pending)
	}
	m.changed = false
}

// formerDirs returns the prefixes of the folders that had sources, and that the line does not name now.
func (m *mover) formerDirs() []string {
	prefixes := map[string]bool{}
	for _, e := range m.record.entries {
		if e.state == stateFolder {
			prefixes[m.paths.prefixOf(m.paths.abs(e.path))] = true
		}
	}
	for _, dir := range m.line.Dirs {
		delete(prefixes, m.paths.prefixOf(dir))
	}
	return slices.Sorted(maps.Keys(prefixes))
}

// likeness says whether a file is the source of an entry.
type likeness int

const (
	unlike   likeness = iota
	sameSize          // the dates differ, and the entry has no checksum
	alike
)

// compare takes a large file of equal size and date for the source, as every run does. Otherwise it needs the checksum.
func compare(ctx context.Context, e *entry, source *file) likeness {
	switch {
	case e.Size != source.Size:
		return unlike
	case e.sum == "" && source.hasDateOf(e.Stamp):
		return alike
	case e.sum == "":
		return sameSize
	case source.Size > smallFile && source.hasDateOf(e.Stamp), source.has(ctx, e.content):
		return alike
	}
	return unlike
}

// hasDateOf reports whether a file has the date of another one, as well as its disk can store that.
func (s Stamp) hasDateOf(other Stamp) bool {
	return time.Duration(s.Modified-other.Modified).Abs() < s.dateStep()
}

// evidence counts the files that a folder has under the same names as a former one.
type evidence struct {
	alike, unlike int
	sizes         map[int64]bool // of the files of which only the size is known, and is equal
}

// sizesAgree reports whether equal sizes are no accident. They may be one if all files have the same size, as raw scans do.
func (v evidence) sizesAgree() bool { return len(v.sizes) > 1 }

func (v evidence) showsAMove() bool {
	agree := v.alike
	if v.sizesAgree() {
		agree += len(v.sizes)
	}
	return agree > 0 && agree >= v.unlike
}

// followDir moves all entries from one folder of sources to another, if that has mostly the same files. So a file that was changed in the
// copy of a library is a changed source, and not a rival of its original. from and to are prefixes of paths in the record.
func (m *mover) followDir(ctx context.Context, from, to string) {
	seen := evidence{sizes: map[int64]bool{}}
	stamps, doubtful := map[string]Stamp{}, map[string]Stamp{} // of the files that are alike, and of those that have the same size
	for _, item := range m.pending {
		path := m.paths.rel(item.Path)
		below, isBelow := cutDir(path, to)
		e := m.record.entries[from+below]
		if !isBelow || e == nil || !m.mayMove(e, path) || !m.hasResultsFor(e, item) {
			continue
		}
		source, err := m.scanner.sourceAt(path)
		if err != nil {
			continue
		}
		switch like := compare(ctx, e, source); {
		case like == sameSize:
			doubtful[path] = source.Stamp
			seen.sizes[source.Size] = true
		case like == alike:
			stamps[path] = source.Stamp
			seen.alike++
		case m.isCopyOf(ctx, source, e.path):
			seen.alike++
		default:
			seen.unlike++
		}
	}
	if !seen.showsAMove() {
		return
	}
	if seen.sizesAgree() {
		maps.Copy(stamps, doubtful)
	}
	for _, e := range slices.Collect(maps.Values(m.record.entries)) {
		below, isBelow := cutDir(e.path, from)
		path := to + below
		if !isBelow || !m.mayMove(e, path) {
			continue
		}
		moved := *e
		moved.path = path
		moved.Stamp = cmp.Or(stamps[path], e.Stamp)
		m.record.remove(e.path)
		m.record.put(moved)
		m.changed = true
	}
}

// isCopyOf reports whether a file is equal to what a former source has now. That may have changed before it was copied.
func (m *mover) isCopyOf(ctx context.Context, source *file, former string) bool {
	original, err := m.scanner.fileAt(former)
	if err != nil || original.Size != source.Size {
		return false
	}
	if source.Size > smallFile && source.hasDateOf(original.Stamp) {
		return true
	}
	return source.has(ctx, content{Stamp: original.Stamp, sum: original.checksum(ctx)})
}

// cutDir returns the rest of a path in the record after the prefix of a folder, and whether the path is in that folder.
func cutDir(path, prefix string) (string, bool) {
	below, found := strings.CutPrefix(path, prefix)
	return below, found && !strings.HasPrefix(below, "../") && !strings.HasPrefix(below, "/")
}

// mayMove reports whether an entry is free to go to a path. Work in place is known by its checksums, wherever the file is.
func (m *mover) mayMove(e *entry, to string) bool {
	_, inPlace := e.inPlace()
	saysNothing := e.state == stateNew && len(e.former) == 0
	if !e.isSource() || saysNothing || inPlace || m.isItem[e.path] {
		return false
	}
	return m.record.get(to).state == stateNew
}

// hasResultsFor reports whether an entry has its results where an item would put them, as far as both are known.
func (m *mover) hasResultsFor(e *entry, item Item) bool {
	expected, _ := m.paths.expectedResults(m.line, item)
	made := e.made()
	isMade := func(path string) bool { return len(m.paths.at(path, made)) > 0 }
	return len(expected) == 0 || len(made) == 0 || slices.ContainsFunc(expected, isMade)
}
