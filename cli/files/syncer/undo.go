package syncer

import (
	"context"
	"slices"

	"lanjobs/task"
)

// A stale item runs again, and may fail, as after a typo in its script. This file keeps a backup of the item's last successful entry, the undo
// entry, until the item succeeds again. So undoing the typo runs nothing.

// undoPrefix begins the path of an undo entry. The entry has the state stateMeta, so no release takes it for a source.
const undoPrefix = "earlier "

// undoEntry returns the undo entry of the source at path, or nil.
func (m *manifest) undoEntry(path string) *entry { return m.lookup(undoPrefix+path, stateMeta) }

// canUndo reports whether undo entries can be trusted. They cannot if a failed task may have overwritten reports, or a file that the command names.
func (inv *Invocation) canUndo(written *WrittenFiles) bool {
	return !inv.HasSideEffects && !written.anyExists()
}

// saveUndoEntry backs up an item's finished entry before next, the entry for a new job, replaces it. It does so only if next has another cache key or
// another source checksum, and never for work in place or an unknown cache key.
func (m *manifest) saveUndoEntry(next *entry) {
	e := m.get(next.path)
	_, inPlace := e.inPlaceResult()
	isOutdated := e.cacheKey != next.cacheKey || e.sum != next.sum
	if e.state != stateDone || e.hasInvalidKey() || inPlace || !isOutdated {
		return
	}
	e.path = undoPrefix + e.path
	e.state = stateMeta
	e.oldResults = nil
	m.put(e)
}

// dropUndoEntry deletes the undo entry of the source at path, if there is one.
func (m *manifest) dropUndoEntry(path string) {
	if e := m.undoEntry(path); e != nil {
		m.drop(*e)
	}
}

// restoreUndoEntries restores the undo entry of each pending item whose cache key and files match that entry again. It returns the items that are still
// pending, and the jobs that the restored items were awaiting.
func (pl *planner) restoreUndoEntries(ctx context.Context, pending []Item) (rest []Item, abandoned []task.JobID) {
	hasEarlier := func(item Item) bool { return pl.manifest.undoEntry(pl.paths.rel(item.Path)) != nil }
	if !slices.ContainsFunc(pending, hasEarlier) || !pl.inv.canUndo(pl.written) {
		return pending, nil
	}
	for _, item := range pending {
		now := pl.manifest.get(pl.paths.rel(item.Path))
		earlier := pl.manifest.undoEntry(now.path)
		if earlier == nil || !pl.matchesUndoEntry(ctx, item, earlier) {
			continue
		}
		e := *earlier
		e.path, e.state = now.path, stateDone
		e.oldResults = subtractSnapshots(now.allResults(), e.results)
		pl.manifest.put(e)
		pl.manifest.dropUndoEntry(e.path)
		if now.job != "" && !slices.Contains(abandoned, now.job) {
			abandoned = append(abandoned, now.job)
		}
	}
	pl.owners.invalidate()
	return pl.filter.staleItems(ctx, pending), abandoned
}

// matchesUndoEntry reports whether an item's cache key, source and results are all as its undo entry, earlier, has recorded them.
func (pl *planner) matchesUndoEntry(ctx context.Context, item Item, earlier *entry) bool {
	source, err := pl.scanner.sourceAt(pl.paths.rel(item.Path))
	if err != nil || item.MissingInput != "" || !pl.owners.load().matchesCacheKey(pl.inv, item, earlier.cacheKey) {
		return false
	}
	hasChanged := func(r snapshot) bool {
		there, err := pl.scanner.fileAt(r.path)
		return err != nil || !there.matchesResult(ctx, r)
	}
	isSameSource := source.Same(earlier.Stamp) || source.matches(ctx, earlier.snapshot)
	return isSameSource && !slices.ContainsFunc(earlier.results, hasChanged)
}
