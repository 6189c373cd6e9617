package syncer

import (
	"context"
	"maps"
	"slices"

	"lanjobs/task"
)

// followFiles gives each pending item an entry that matches its source and its results, if there is one. That entry may have another path, or
// belong to another invocation with the same cache key. Its results may have been renamed with the source.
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
		search := &entrySearch{mover: m, item: item, own: own, source: source}
		search.expected, search.complete = m.paths.expectedResults(m.inv, item)
		if item.Row != nil { // it has the same path in every manifest
			search.fromOtherManifests(ctx)
			continue
		}
		if search.fromCopy() || search.fromOwners(ctx) || search.fromOtherManifests(ctx) {
			continue
		}
		results := search.existingResults()
		if len(results) == 0 || search.isKnown(ctx) {
			continue
		}
		if done == nil {
			done = newDoneIndex(before)
		}
		if !search.complete || !search.fromRenamed(ctx, done, results) {
			search.claimStaleResults(ctx, done, results)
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
func (search *entrySearch) existingResults() (results []*file) {
	for _, path := range search.expected {
		there, err := search.scanner.fileAt(path)
		if err == nil && !search.paths.same(path, search.own.path) {
			results = append(results, there)
		}
	}
	return results
}

// isKnown reports whether the item's own entry is done and matches the source, by size and mtime or by checksum.
func (search *entrySearch) isKnown(ctx context.Context) bool {
	return search.own.state == stateDone && (search.own.Same(search.source.Stamp) || search.source.matches(ctx, search.own.snapshot))
}

// fromCopy handles a source that was copied and has no recorded checksum: it refreshes the stamp in the item's own finished entry, and reports
// whether it did. The size must be unchanged, and either the source has kept its mtime within the disk's precision, or all results have lost theirs
// too.
func (search *entrySearch) fromCopy() bool {
	e := &search.own
	if e.state != stateDone || e.sum != "" || e.Size != search.source.Size || e.Same(search.source.Stamp) {
		return false
	}
	if !search.source.hasMtimeOf(e.Stamp) && !search.wereCopied(e.results) {
		return false
	}
	search.reuse(e, e.results)
	return true
}

// wereCopied reports whether there are results, and all look copied: they were adopted, and have the recorded size but another mtime.
func (search *entrySearch) wereCopied(results []snapshot) bool {
	for _, r := range results {
		now, err := StampOf(search.paths.abs(r.path))
		if err != nil || !r.wasAdopted() || now.Size != r.Size || now.Same(r.Stamp) {
			return false
		}
	}
	return len(results) > 0
}

// fromOwners tries to reuse an entry that lists one of the item's expected result paths, and reports whether it succeeded.
func (search *entrySearch) fromOwners(ctx context.Context) bool {
	for _, path := range search.expected {
		for _, e := range search.owners.byResult.find(path) {
			if search.tryReuse(ctx, e) {
				return true
			}
		}
	}
	return false
}

// fromOtherManifests tries to reuse the entry that another invocation's manifest has for the item's path, and reports whether it succeeded. It works
// without knowing the result paths. A new item takes the entry of Config.FormerManifestKey in any state, if the cache key matches.
func (search *entrySearch) fromOtherManifests(ctx context.Context) bool {
	for _, other := range search.owners.others {
		e := other.entries[search.own.path]
		if e == nil {
			continue
		}
		wasOurs := other.path == search.store.formerManifest && search.own.state == stateNew && search.owners.matchesCacheKey(search.inv, search.item, e.cacheKey)
		if wasOurs {
			search.manifest.put(*e)
			search.changed = true
		}
		if wasOurs || search.tryReuse(ctx, e) {
			return true
		}
	}
	return false
}

// tryReuse gives the item a copy of e if e is reusable, describes the same source, and still has all its results at their paths. It reports whether
// it did.
func (search *entrySearch) tryReuse(ctx context.Context, e *entry) bool {
	if !search.mayReuse(e) || !search.isSourceOf(ctx, e) {
		return false
	}
	for _, r := range e.results {
		if !search.isStillThere(ctx, r) {
			return false
		}
	}
	search.manifest.copyEmptyFolders(e.path, search.own.path)
	search.reuse(e, e.results)
	return true
}

// mayReuse reports whether e is a finished entry, not in place and not the item's own, with the same cache key. For a new item, an entry of this
// manifest with a stale cache key will do too, because it tells whose results are in the way.
func (search *entrySearch) mayReuse(e *entry) bool {
	_, inPlace := e.inPlaceResult()
	isInOurManifest := search.manifest.entries[e.path] == e
	isOwnEntry := isInOurManifest && e.path == search.own.path
	if e.state != stateDone || inPlace || isOwnEntry || search.store.lacksOutput(search.inv, e) {
		return false
	}
	sameKey := search.owners.matchesCacheKey(search.inv, search.item, e.cacheKey)
	return sameKey || isInOurManifest && search.own.state == stateNew
}

// isSourceOf reports whether the item's file is the source that e describes. If e belongs to another current item, only the same file or an equal
// checksum counts: the files of two cameras can be equal in name, size and mtime.
func (search *entrySearch) isSourceOf(ctx context.Context, e *entry) bool {
	if search.isItem[e.path] && e.path != search.own.path {
		return SameFile(search.paths.abs(e.path), search.source.path) && e.Same(search.source.Stamp) || search.source.matches(ctx, e.snapshot)
	}
	like := compareSource(ctx, e, search.source)
	return like == alike || like == sameSize && search.wereCopied(e.results)
}

// isStillThere reports whether the result r exists. If entries disagree on the content at its path, the file must also match r.
func (search *entrySearch) isStillThere(ctx context.Context, r snapshot) bool {
	there, err := search.scanner.fileAt(r.path)
	if err != nil {
		return false
	}
	differs := func(c snapshot) bool { return c.sum != r.sum || c.Size != r.Size }
	disagrees := func(e *entry) bool { return slices.ContainsFunc(search.paths.resultsAt(r.path, e), differs) }
	if !slices.ContainsFunc(search.owners.byResult.find(r.path), disagrees) {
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

// claimStaleResults adds each of files that has the checksum of a known result to the item's oldResults. Such files were moved along with a source
// that has also changed. They would otherwise count as the user's files, and be adopted or block the item.
func (search *entrySearch) claimStaleResults(ctx context.Context, done *doneIndex, files []*file) {
	for _, there := range files {
		sums := done.results[there.Size]
		if len(sums) == 0 || !sums[there.checksum(ctx)] {
			continue
		}
		result := snapshot{path: search.paths.rel(there.path), Size: there.Size, sum: there.sum}
		isListed := func(e *entry) bool {
			return slices.ContainsFunc(search.paths.resultsAt(result.path, e), func(c snapshot) bool { return c.sum == result.sum })
		}
		if !slices.ContainsFunc(search.owners.byResult.find(result.path), isListed) {
			search.own.oldResults = append(slices.Clip(search.own.oldResults), result)
			search.manifest.put(search.own)
			search.changed = true
		}
	}
}

// fromRenamed tries to reuse an entry whose source and results were renamed together, and reports whether it succeeded. results are the files at the
// item's expected result paths.
func (search *entrySearch) fromRenamed(ctx context.Context, done *doneIndex, results []*file) bool {
	takes := func(e *entry) bool {
		brought, all := search.renamedResults(ctx, e, results)
		if !all || !search.isSourceOf(ctx, e) {
			return false
		}
		search.reuse(e, brought)
		return true
	}
	if slices.ContainsFunc(done.byStamp[Stamp{Size: search.source.Size, Modified: search.source.Modified}], takes) {
		return true
	}
	return done.sizes[search.source.Size] && slices.ContainsFunc(done.bySum[search.source.checksum(ctx)], takes)
}

// renamedResults matches each of files with a result of e by content, and returns those results under the new paths. all is false if a file has no
// match, or there are no files.
func (search *entrySearch) renamedResults(ctx context.Context, e *entry, files []*file) (results []snapshot, all bool) {
	for _, there := range files {
		i := slices.IndexFunc(e.results, func(r snapshot) bool { return there.matchesResult(ctx, r) })
		if i < 0 {
			return nil, false
		}
		r := e.results[i]
		r.path = search.paths.rel(there.path)
		results = append(results, r)
	}
	return results, len(results) > 0
}

// reuse gives the item a finished entry that is copied from e, with the given results. It deletes e if that is in this manifest, is no longer an
// item, and has no other result left on disk.
func (search *entrySearch) reuse(e *entry, results []snapshot) {
	taken := entry{path: search.own.path, Stamp: search.source.Stamp, sum: e.sum, state: stateDone, cacheKey: e.cacheKey, output: e.output}
	taken.note = parseVerdict(e.note).String() // the user may have accepted the source
	taken.stopped = e.stopped
	taken.results = task.Map(results, search.scanner.tagResult)
	taken.oldResults = slices.DeleteFunc(search.own.allResults(), func(c snapshot) bool { return len(search.paths.findIn(c.path, results)) > 0 })
	staysBehind := func(c snapshot) bool {
		return len(search.paths.findIn(c.path, results)) == 0 && !search.scanner.isGone(c.path)
	}
	if search.manifest.entries[e.path] == e && !search.isItem[e.path] && !slices.ContainsFunc(e.allResults(), staysBehind) {
		search.manifest.remove(e.path)
	}
	search.manifest.put(taken)
	search.changed = true
}
