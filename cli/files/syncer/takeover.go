package syncer

import (
	"context"
	"maps"
	"slices"

	"lanjobs/task"
)

// followFiles gives each pending item an entry that has its content and its results, if there is one. That entry may have another path, or
// belong to another line with the same work. Its results may have been renamed with the source.
func (m *mover) followFiles(ctx context.Context) {
	if len(m.pending) == 0 {
		return
	}
	m.owners.load()
	before := slices.Collect(maps.Values(m.record.entries)) // two files may have swapped their names
	hasNoSources := !slices.ContainsFunc(before, (*entry).isSource)
	if hasNoSources && len(m.owners.others) == 0 {
		return
	}
	var done *finished // it is rarely needed
	for _, item := range m.pending {
		if item.isRowWithLack() {
			continue
		}
		own := m.record.get(m.paths.rel(item.Path))
		if m.record.reopened[own.path] { // no other entry has its latest success
			continue
		}
		source, err := m.scanner.sourceAt(own.path)
		if err != nil || ctx.Err() != nil {
			continue
		}
		t := &takeover{mover: m, item: item, own: own, source: source}
		t.expected, t.complete = m.paths.expectedResults(m.line, item)
		if item.Row != nil { // it has the same path in every record
			t.fromOtherLines(ctx)
			continue
		}
		if t.fromCopy() || t.fromOwners(ctx) || t.fromOtherLines(ctx) {
			continue
		}
		results := t.existingResults()
		if len(results) == 0 || t.isKnown(ctx) {
			continue
		}
		if done == nil {
			done = indexFinished(before)
		}
		if !t.complete || !t.fromRenamed(ctx, done, results) {
			t.claimOutdated(ctx, done, results)
		}
	}
}

// takeover is the search for the entry of one item. Each method from… reports whether it has found it.
type takeover struct {
	*mover
	item     Item
	own      entry
	source   *file
	expected []string // the paths of its results, as far as they are known
	complete bool     // all of these exist
}

func (t *takeover) existingResults() (results []*file) {
	for _, path := range t.expected {
		there, err := t.scanner.fileAt(path)
		if err == nil && !t.paths.same(path, t.own.path) {
			results = append(results, there)
		}
	}
	return results
}

// isKnown reports whether the item is the source that its own entry describes, with results.
func (t *takeover) isKnown(ctx context.Context) bool {
	return t.own.state == stateDone && (t.own.Same(t.source.Stamp) || t.source.has(ctx, t.own.content))
}

// fromCopy renews an entry without a checksum, if the source was copied. The sizes must be as they were. Either the source has kept its
// date, or all results have lost theirs too.
func (t *takeover) fromCopy() bool {
	e := &t.own
	if e.state != stateDone || e.sum != "" || e.Size != t.source.Size || e.Same(t.source.Stamp) {
		return false
	}
	if !t.source.hasDateOf(e.Stamp) && !t.wereCopied(e.results) {
		return false
	}
	t.take(e, e.results)
	return true
}

func (t *takeover) wereCopied(results []content) bool {
	for _, r := range results {
		now, err := StampOf(t.paths.abs(r.path))
		if err != nil || !r.wasAdopted() || now.Size != r.Size || now.Same(r.Stamp) {
			return false
		}
	}
	return len(results) > 0
}

// fromOwners looks at the entries that have the item's results.
func (t *takeover) fromOwners(ctx context.Context) bool {
	for _, path := range t.expected {
		for _, e := range t.owners.byResult.find(path) {
			if t.tryTaking(ctx, e) {
				return true
			}
		}
	}
	return false
}

// fromOtherLines looks at what other lines know about the item's path. It needs no names of results.
func (t *takeover) fromOtherLines(ctx context.Context) bool {
	for _, other := range t.owners.others {
		e := other.entries[t.own.path]
		if e == nil {
			continue
		}
		wasOurs := other.path == t.store.formerRecord && t.own.state == stateNew && t.owners.isWorkOf(t.line, t.item, e.work)
		if wasOurs {
			t.record.put(*e)
			t.changed = true
		}
		if wasOurs || t.tryTaking(ctx, e) {
			return true
		}
	}
	return false
}

// tryTaking takes an entry whose results have stayed in their places.
func (t *takeover) tryTaking(ctx context.Context, e *entry) bool {
	if !t.mayTake(e) || !t.isSourceOf(ctx, e) {
		return false
	}
	for _, r := range e.results {
		if !t.isStillThere(ctx, r) {
			return false
		}
	}
	t.take(e, e.results)
	return true
}

// mayTake reports whether an entry is finished, and of use to the item. One of this line with outdated work still tells whose results are
// in the way.
func (t *takeover) mayTake(e *entry) bool {
	_, inPlace := e.inPlace()
	isOurLine := t.record.entries[e.path] == e
	isOwnEntry := isOurLine && e.path == t.own.path
	if e.state != stateDone || inPlace || isOwnEntry || t.store.lacksAnswer(t.line, e) {
		return false
	}
	sameWork := t.owners.isWorkOf(t.line, t.item, e.work)
	return sameWork || isOurLine && t.own.state == stateNew
}

// isSourceOf reports whether the item is the source of an entry. Two items of the line must have the same checksum: the files of two
// cameras can be equal in name, size and date.
func (t *takeover) isSourceOf(ctx context.Context, e *entry) bool {
	if t.isItem[e.path] && e.path != t.own.path {
		return SameFile(t.paths.abs(e.path), t.source.path) && e.Same(t.source.Stamp) || t.source.has(ctx, e.content)
	}
	like := compare(ctx, e, t.source)
	return like == alike || like == sameSize && t.wereCopied(e.results)
}

// isStillThere reports whether a result exists. If entries disagree on its content, it must be unchanged too.
func (t *takeover) isStillThere(ctx context.Context, r content) bool {
	there, err := t.scanner.fileAt(r.path)
	if err != nil {
		return false
	}
	differs := func(c content) bool { return c.sum != r.sum || c.Size != r.Size }
	disagrees := func(e *entry) bool { return slices.ContainsFunc(t.paths.madeAt(r.path, e), differs) }
	if !slices.ContainsFunc(t.owners.byResult.find(r.path), disagrees) {
		return true
	}
	return there.isResult(ctx, r)
}

// isResult reports whether a file is a recorded result. One that was adopted without a checksum must have kept its date.
func (f *file) isResult(ctx context.Context, r content) bool {
	looksAdopted := r.sum == "" && r.Size == f.Size
	return f.has(ctx, r) || looksAdopted && f.hasDateOf(r.Stamp)
}

// finished finds the entries of the line that are done, by what their sources had.
type finished struct {
	byStamp map[Stamp][]*entry // without Touched; only entries whose source need not be read
	bySum   map[task.Sum][]*entry
	sizes   map[int64]bool              // of those in bySum
	results map[int64]map[task.Sum]bool // the results of all entries, by size
}

func indexFinished(entries []*entry) *finished {
	done := &finished{byStamp: map[Stamp][]*entry{}, bySum: map[task.Sum][]*entry{}, sizes: map[int64]bool{},
		results: map[int64]map[task.Sum]bool{}}
	for _, e := range entries {
		for _, r := range e.made() {
			done.addResult(r)
		}
		_, inPlace := e.inPlace()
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

func (done *finished) addResult(r content) {
	if r.sum == "" {
		return
	}
	if done.results[r.Size] == nil {
		done.results[r.Size] = map[task.Sum]bool{}
	}
	done.results[r.Size][r.sum] = true
}

// claimOutdated notes the results that were brought along with a source that has changed too. They would otherwise count as the user's
// files, and be adopted or in the way.
func (t *takeover) claimOutdated(ctx context.Context, done *finished, files []*file) {
	for _, there := range files {
		sums := done.results[there.Size]
		if len(sums) == 0 || !sums[there.checksum(ctx)] {
			continue
		}
		result := content{path: t.paths.rel(there.path), Stamp: Stamp{Size: there.Size}, sum: there.sum}
		isListed := func(e *entry) bool {
			return slices.ContainsFunc(t.paths.madeAt(result.path, e), func(c content) bool { return c.sum == result.sum })
		}
		if !slices.ContainsFunc(t.owners.byResult.find(result.path), isListed) {
			t.own.former = append(slices.Clip(t.own.former), result)
			t.record.put(t.own)
			t.changed = true
		}
	}
}

// fromRenamed takes an entry whose results have been brought along to where the item expects them.
func (t *takeover) fromRenamed(ctx context.Context, done *finished, results []*file) bool {
	takes := func(e *entry) bool {
		brought, all := t.brought(ctx, e, results)
		if !all || !t.isSourceOf(ctx, e) {
			return false
		}
		t.take(e, brought)
		return true
	}
	if slices.ContainsFunc(done.byStamp[Stamp{Size: t.source.Size, Modified: t.source.Modified}], takes) {
		return true
	}
	return done.sizes[t.source.Size] && slices.ContainsFunc(done.bySum[t.source.checksum(ctx)], takes)
}

// brought returns the results of an entry under the paths of some files, and whether each of these is one of them.
func (t *takeover) brought(ctx context.Context, e *entry, files []*file) (results []content, all bool) {
	for _, there := range files {
		i := slices.IndexFunc(e.results, func(r content) bool { return there.isResult(ctx, r) })
		if i < 0 {
			return nil, false
		}
		r := e.results[i]
		r.path = t.paths.rel(there.path)
		results = append(results, r)
	}
	return results, len(results) > 0
}

// take gives the item a copy of an entry, with some results. An entry that has lost its source and all its results to the item is removed.
func (t *takeover) take(e *entry, results []content) {
	taken := entry{content: content{path: t.own.path, Stamp: t.source.Stamp, sum: e.sum}, state: stateDone, work: e.work, answer: e.answer}
	taken.note = parseVerdict(e.note).String() // the user may have accepted the source
	taken.stopped = e.stopped
	taken.results = task.Map(results, t.scanner.mark)
	taken.former = slices.DeleteFunc(t.own.made(), func(c content) bool { return len(t.paths.at(c.path, results)) > 0 })
	staysBehind := func(c content) bool { return len(t.paths.at(c.path, results)) == 0 && !t.scanner.isGone(c.path) }
	if t.record.entries[e.path] == e && !t.isItem[e.path] && !slices.ContainsFunc(e.made(), staysBehind) {
		t.record.remove(e.path)
	}
	t.record.put(taken)
	t.changed = true
}
