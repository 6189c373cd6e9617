package syncer

import (
	"context"
	"maps"
	"slices"

	"lanjobs/task"
)

// followFiles gives each pending item an entry that matches its source and its results, if there is one. That entry may have another path, or
// belong to another command line with the same work. Its results may have been renamed with the source.
func (m *mover) followFiles(ctx context.Context) {
	if len(m.pending) == 0 {
		return
	}
	m.owners.load()
	before := slices.Collect(maps.Values(m.manifest.entries)) // two files may have swapped their names
	hasNoSources := !slices.ContainsFunc(before, (*entry).isSource)
	if hasNoSources && len(m.owners.others) == 0 {
		return
	}
	var done *doneIndex // it is rarely needed
	for _, item := range m.pending {
		if item.isRowWithMissingInput() {
			continue
		}
		own := m.manifest.get(m.paths.rel(item.Path))
		if m.manifest.reopened[own.path] { // no other entry has its latest success
			continue
		}
		source, err := m.scanner.sourceAt(own.path)
		if err != nil || ctx.Err() != nil {
			continue
		}
		t := &entrySearch{mover: m, item: item, own: own, source: source}
		t.expected, t.complete = m.paths.expectedResults(m.inv, item)
		if item.Row != nil { // it has the same path in every manifest
			t.fromOtherManifests(ctx)
			continue
		}
		if t.fromCopy() || t.fromOwners(ctx) || t.fromOtherManifests(ctx) {
			continue
		}
		results := t.existingResults()
		if len(results) == 0 || t.isKnown(ctx) {
			continue
		}
		if done == nil {
			done = newDoneIndex(before)
		}
		if !t.complete || !t.fromRenamed(ctx, done, results) {
			t.claimStaleResults(ctx, done, results)
		}
	}
}

// entrySearch is the search for an existing entry that describes one moved, copied or renamed item. Each from… method tries one strategy, and reports
// whether it has given the item an entry.
type entrySearch struct {
	*mover
	item     Item
	own      entry
	source   *file
	expected []string // the paths of its results, as far as they are known
	complete bool     // all of these exist
}

// existingResults returns the files that exist at the item's expected result paths, without the source itself.
func (t *entrySearch) existingResults() (results []*file) {
	for _, path := range t.expected {
		there, err := t.scanner.fileAt(path)
		if err == nil && !t.paths.same(path, t.own.path) {
			results = append(results, there)
		}
	}
	return results
}

// isKnown reports whether the item's own entry is done and matches the source, by size and mtime or by checksum.
func (t *entrySearch) isKnown(ctx context.Context) bool {
	return t.own.state == stateDone && (t.own.Same(t.source.Stamp) || t.source.matches(ctx, t.own.snapshot))
}

// fromCopy refreshes the item's own finished entry, which has no checksum, if the source seems to be a copy, and reports whether it did. The size
// must be unchanged, and either the source has kept its mtime within the disk's precision, or all results have lost theirs too.
func (t *entrySearch) fromCopy() bool {
	e := &t.own
	if e.state != stateDone || e.sum != "" || e.Size != t.source.Size || e.Same(t.source.Stamp) {
		return false
	}
	if !t.source.hasMtimeOf(e.Stamp) && !t.wereCopied(e.results) {
		return false
	}
	t.reuse(e, e.results)
	return true
}

// wereCopied reports whether there are results, and all look copied: they were adopted, and have the recorded size but another mtime.
func (t *entrySearch) wereCopied(results []snapshot) bool {
	for _, r := range results {
		now, err := StampOf(t.paths.abs(r.path))
		if err != nil || !r.wasAdopted() || now.Size != r.Size || now.Same(r.Stamp) {
			return false
		}
	}
	return len(results) > 0
}

// fromOwners tries to reuse an entry that lists one of the item's expected result paths, and reports whether it succeeded.
func (t *entrySearch) fromOwners(ctx context.Context) bool {
	for _, path := range t.expected {
		for _, e := range t.owners.byResult.find(path) {
			if t.tryReuse(ctx, e) {
				return true
			}
		}
	}
	return false
}

// fromOtherManifests tries to reuse the entry that another command line's manifest has for the item's path, and reports whether it succeeded. It works
// without knowing the result paths.
func (t *entrySearch) fromOtherManifests(ctx context.Context) bool {
	for _, other := range t.owners.others {
		e := other.entries[t.own.path]
		if e == nil {
			continue
		}
		wasOurs := other.path == t.store.formerManifest && t.own.state == stateNew && t.owners.matchesCacheKey(t.inv, t.item, e.cacheKey)
		if wasOurs {
			t.manifest.put(*e)
			t.changed = true
		}
		if wasOurs || t.tryReuse(ctx, e) {
			return true
		}
	}
	return false
}

// tryReuse gives the item a copy of e if e is reusable, describes the same source, and still has all its results at their paths. It reports whether
// it did.
func (t *entrySearch) tryReuse(ctx context.Context, e *entry) bool {
	if !t.mayReuse(e) || !t.isSourceOf(ctx, e) {
		return false
	}
	for _, r := range e.results {
		if !t.isStillThere(ctx, r) {
			return false
		}
	}
	t.reuse(e, e.results)
	return true
}

// mayReuse reports whether e is a finished entry, not in place and not the item's own, with the same work. For a new item, an entry of this manifest
// with outdated work will do too, because it tells whose results are in the way.
func (t *entrySearch) mayReuse(e *entry) bool {
	_, inPlace := e.inPlaceResult()
	isInOurManifest := t.manifest.entries[e.path] == e
	isOwnEntry := isInOurManifest && e.path == t.own.path
	if e.state != stateDone || inPlace || isOwnEntry || t.store.lacksOutput(t.inv, e) {
		return false
	}
	sameKey := t.owners.matchesCacheKey(t.inv, t.item, e.cacheKey)
	return sameKey || isInOurManifest && t.own.state == stateNew
}

// isSourceOf reports whether the item's file is the source that e describes. If e belongs to another current item, only the same file or an equal
// checksum counts: the files of two cameras can be equal in name, size and mtime.
func (t *entrySearch) isSourceOf(ctx context.Context, e *entry) bool {
	if t.isItem[e.path] && e.path != t.own.path {
		return SameFile(t.paths.abs(e.path), t.source.path) && e.Same(t.source.Stamp) || t.source.matches(ctx, e.snapshot)
	}
	like := compareSource(ctx, e, t.source)
	return like == alike || like == sameSize && t.wereCopied(e.results)
}

// isStillThere reports whether the result r exists. If entries disagree on the content at its path, the file must also match r.
func (t *entrySearch) isStillThere(ctx context.Context, r snapshot) bool {
	there, err := t.scanner.fileAt(r.path)
	if err != nil {
		return false
	}
	differs := func(c snapshot) bool { return c.sum != r.sum || c.Size != r.Size }
	disagrees := func(e *entry) bool { return slices.ContainsFunc(t.paths.resultsAt(r.path, e), differs) }
	if !slices.ContainsFunc(t.owners.byResult.find(r.path), disagrees) {
		return true
	}
	return there.matchesResult(ctx, r)
}

// matchesResult reports whether the file is the recorded result r: by checksum or, if r was adopted without one, by size and mtime.
func (f *file) matchesResult(ctx context.Context, r snapshot) bool {
	looksAdopted := r.sum == "" && r.Size == f.Size
	return f.matches(ctx, r) || looksAdopted && f.hasMtimeOf(r.Stamp)
}

// doneIndex finds finished entries by the stamp or the checksum of their sources, to detect renames.
type doneIndex struct {
	byStamp map[Stamp][]*entry // without Touched; only entries whose source need not be read
	bySum   map[task.Sum][]*entry
	sizes   map[int64]bool              // of those in bySum
	results map[int64]map[task.Sum]bool // the results of all entries, by size
}

// newDoneIndex indexes the entries that are done and not in place by their sources, and the result checksums of all entries by size.
func newDoneIndex(entries []*entry) *doneIndex {
	done := &doneIndex{byStamp: map[Stamp][]*entry{}, bySum: map[task.Sum][]*entry{}, sizes: map[int64]bool{},
		results: map[int64]map[task.Sum]bool{}}
	for _, e := range entries {
		for _, r := range e.allResults() {
			done.addResult(r)
		}
		_, inPlace := e.inPlaceResult()
		if e.state != stateDone || inPlace {
			continue
		}
		if e.sum == "" || e.Size > smallFile {
			stamp := Stamp{Size: e.Size, Modified: e.Modified}
			done.byStamp[stamp] = append(done.byStamp[stamp], e)
		}
		if e.sum != "" {
			done.bySum[e.sum] = append(done.bySum[e.sum], e)
			done.sizes[e.Size] = true
		}
	}
	return done
}

func (done *doneIndex) addResult(r snapshot) {
	if r.sum == "" {
		return
	}
	if done.results[r.Size] == nil {
		done.results[r.Size] = map[task.Sum]bool{}
	}
	done.results[r.Size][r.sum] = true
}

// claimStaleResults records as old results of the item those files whose checksum is that of a known result. They were moved along with a source that has
// also changed, and would otherwise count as the user's files, and be adopted or in the way.
func (t *entrySearch) claimStaleResults(ctx context.Context, done *doneIndex, files []*file) {
	for _, there := range files {
		sums := done.results[there.Size]
		if len(sums) == 0 || !sums[there.checksum(ctx)] {
			continue
		}
		result := snapshot{path: t.paths.rel(there.path), Size: there.Size, sum: there.sum}
		isListed := func(e *entry) bool {
			return slices.ContainsFunc(t.paths.resultsAt(result.path, e), func(c snapshot) bool { return c.sum == result.sum })
		}
		if !slices.ContainsFunc(t.owners.byResult.find(result.path), isListed) {
			t.own.oldResults = append(slices.Clip(t.own.oldResults), result)
			t.manifest.put(t.own)
			t.changed = true
		}
	}
}

// fromRenamed tries to reuse an entry whose source and results were renamed together, and reports whether it succeeded. results are the files at the
// item's expected result paths.
func (t *entrySearch) fromRenamed(ctx context.Context, done *doneIndex, results []*file) bool {
	takes := func(e *entry) bool {
		brought, all := t.renamedResults(ctx, e, results)
		if !all || !t.isSourceOf(ctx, e) {
			return false
		}
		t.reuse(e, brought)
		return true
	}
	if slices.ContainsFunc(done.byStamp[Stamp{Size: t.source.Size, Modified: t.source.Modified}], takes) {
		return true
	}
	return done.sizes[t.source.Size] && slices.ContainsFunc(done.bySum[t.source.checksum(ctx)], takes)
}

// renamedResults matches each of files with a result of e by content, and returns those results under the new paths. all is false if a file has no
// match, or there are no files.
func (t *entrySearch) renamedResults(ctx context.Context, e *entry, files []*file) (results []snapshot, all bool) {
	for _, there := range files {
		i := slices.IndexFunc(e.results, func(r snapshot) bool { return there.matchesResult(ctx, r) })
		if i < 0 {
			return nil, false
		}
		r := e.results[i]
		r.path = t.paths.rel(there.path)
		results = append(results, r)
	}
	return results, len(results) > 0
}

// reuse gives the item a finished entry that is copied from e, with the given results. It deletes e if that is in this manifest, is no longer an
// item, and has no other result left on disk.
func (t *entrySearch) reuse(e *entry, results []snapshot) {
	taken := entry{path: t.own.path, Stamp: t.source.Stamp, sum: e.sum, state: stateDone, cacheKey: e.cacheKey, output: e.output}
	taken.note = parseVerdict(e.note).String() // the user may have accepted the source
	taken.stopped = e.stopped
	taken.results = task.Map(results, t.scanner.tagResult)
	taken.oldResults = slices.DeleteFunc(t.own.allResults(), func(c snapshot) bool { return len(t.paths.findIn(c.path, results)) > 0 })
	staysBehind := func(c snapshot) bool { return len(t.paths.findIn(c.path, results)) == 0 && !t.scanner.isGone(c.path) }
	if t.manifest.entries[e.path] == e && !t.isItem[e.path] && !slices.ContainsFunc(e.allResults(), staysBehind) {
		t.manifest.remove(e.path)
	}
	t.manifest.put(taken)
	t.changed = true
}
