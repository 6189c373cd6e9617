package syncer

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"time"
)

// This file finds the entries of sources that have another path than in the manifest, because they or their results were moved, copied,
// linked or mounted elsewhere. It changes only the manifest. A source is known by its content.

// mover detects moved and renamed sources, and gives their entries the new paths: whole folders here, single files in filemoves.go.
type mover struct {
	inv      *Invocation
	store    *store
	manifest *manifest // that of store
	paths    *pathResolver
	scanner  *scanner
	owners   *owners
	filter   *staleFilter

	pending []Item          // the items that are not up to date by the manifest
	isItem  map[string]bool // by their manifest paths
	changed bool            // an entry has got another path
}

// followMoves finds the entries that pending items had under other paths, and moves them in the manifest. It returns the items that are still not up
// to date.
func (m *mover) followMoves(ctx context.Context, pending []Item) []Item {
	if len(pending) == 0 {
		return nil
	}
	m.pending = pending
	m.isItem = m.paths.itemPaths(m.inv)
	for _, from := range m.formerDirs() {
		for _, dir := range m.inv.Dirs {
			m.followDir(ctx, from, m.paths.prefixOf(dir))
		}
	}
	m.refilter(ctx)
	m.followFiles(ctx)
	m.refilter(ctx)
	m.manifest.dropOrphanedEmptyFolders()
	return m.pending
}

// refilter removes the items that are up to date now from pending, if an entry has changed since the last call.
func (m *mover) refilter(ctx context.Context) {
	if m.changed {
		m.owners.invalidate()
		m.pending = m.filter.staleItems(ctx, m.pending)
	}
	m.changed = false
}

// formerDirs returns the sorted path prefixes of the source folders that the manifest knows, but the invocation no longer names.
func (m *mover) formerDirs() []string {
	prefixes := map[string]bool{}
	for _, e := range m.manifest.entries {
		if e.state == stateFolder {
			prefixes[m.paths.prefixOf(m.paths.abs(e.path))] = true
		}
	}
	for _, dir := range m.inv.Dirs {
		delete(prefixes, m.paths.prefixOf(dir))
	}
	return slices.Sorted(maps.Keys(prefixes))
}

// similarity says how well a file matches the source that an entry has recorded.
type similarity int

const (
	unlike   similarity = iota
	sameSize            // the dates differ, and the entry has no checksum
	alike
)

// compareSource returns how well source matches the source recorded in e. An equal size and mtime suffice for a large file, as in every run, and for
// an entry without a checksum. Otherwise the checksum decides.
func compareSource(ctx context.Context, e *entry, source *file) similarity {
	switch {
	case e.Size != source.Size:
		return unlike
	case e.sum == "" && source.hasMtimeOf(e.Stamp):
		return alike
	case e.sum == "":
		return sameSize
	case source.Size > smallFile && source.hasMtimeOf(e.Stamp), source.matches(ctx, e.snapshot):
		return alike
	}
	return unlike
}

// hasMtimeOf reports whether s has the mtime of other, within the precision with which its disk may have stored it.
func (s Stamp) hasMtimeOf(other Stamp) bool {
	return time.Duration(s.Modified-other.Modified).Abs() < s.mtimeStep()
}

// moveEvidence counts how the files of a folder compare with the entries of the same names in a former folder.
type moveEvidence struct {
	alike, unlike int
	sizes         map[int64]bool // of the files of which only the size is known, and is equal
}

// sizesAgree reports whether files of at least two different sizes have matched by size. One size may match by accident, as with raw scans.
func (v moveEvidence) sizesAgree() bool { return len(v.sizes) > 1 }

// showsAMove reports whether some files match, and at least as many as differ.
func (v moveEvidence) showsAMove() bool {
	agree := v.alike
	if v.sizesAgree() {
		agree += len(v.sizes)
	}
	return agree > 0 && agree >= v.unlike
}

// followDir moves the entries of one source folder to another, if the new folder has mostly the same files. So a file that was changed in the copy of
// a library is a changed source, and does not collide with its original. from and to are prefixes of manifest paths.
func (m *mover) followDir(ctx context.Context, from, to string) {
	seen := moveEvidence{sizes: map[int64]bool{}}
	stamps, doubtful := map[string]Stamp{}, map[string]Stamp{} // of the files that are alike, and of those that have the same size
	for _, item := range m.pending {
		path := m.paths.rel(item.Path)
		below, isBelow := cutDir(path, to)
		e := m.manifest.entries[from+below]
		if !isBelow || e == nil || !m.mayMove(e, path) || !m.hasResultsFor(e, item) {
			continue
		}
		source, err := m.scanner.sourceAt(path)
		if err != nil {
			continue
		}
		switch like := compareSource(ctx, e, source); {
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
	for _, e := range slices.Collect(maps.Values(m.manifest.entries)) {
		below, isBelow := cutDir(e.path, from)
		path := to + below
		if !isBelow || !m.mayMove(e, path) {
			continue
		}
		moved := *e
		moved.path = path
		moved.Stamp = cmp.Or(stamps[path], e.Stamp)
		m.manifest.copyEmptyFolders(e.path, path)
		m.manifest.remove(e.path)
		m.manifest.put(moved)
		m.changed = true
	}
}

// isCopyOf reports whether source equals the file that is now at the manifest path former. That file may have changed before it was copied.
func (m *mover) isCopyOf(ctx context.Context, source *file, former string) bool {
	original, err := m.scanner.fileAt(former)
	if err != nil || original.Size != source.Size {
		return false
	}
	if source.Size > smallFile && source.hasMtimeOf(original.Stamp) {
		return true
	}
	return source.matches(ctx, snapshot{Stamp: original.Stamp, sum: original.checksum(ctx)})
}

// cutDir strips a folder's prefix from a manifest path. It returns the rest, and whether the path is inside that folder.
func cutDir(path, prefix string) (string, bool) {
	below, found := strings.CutPrefix(path, prefix)
	return below, found && !strings.HasPrefix(below, "../") && !strings.HasPrefix(below, "/")
}

// mayMove reports whether e may get the path to: e describes a source that is no longer an item, and to has no entry beyond stateNew. Entries of
// work in place never move, because checksums identify those files anywhere.
func (m *mover) mayMove(e *entry, to string) bool {
	_, inPlace := e.inPlaceResult()
	saysNothing := e.state == stateNew && len(e.oldResults) == 0
	if !e.isSource() || saysNothing || inPlace || m.isItem[e.path] {
		return false
	}
	return m.manifest.get(to).state == stateNew
}

// hasResultsFor reports whether e has a result at one of the item's expected result paths. It also returns true if either list is empty.
func (m *mover) hasResultsFor(e *entry, item Item) bool {
	expected, _ := m.paths.expectedResults(m.inv, item)
	made := e.allResults()
	isMade := func(path string) bool { return len(m.paths.findIn(path, made)) > 0 }
	return len(expected) == 0 || len(made) == 0 || slices.ContainsFunc(expected, isMade)
}
