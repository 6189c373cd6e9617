package syncer

import (
	"context"
	"slices"
	"sync"

	"lanjobs/task"
)

// This file is the fast path, and all that a run with nothing to do needs: one stat for each source and each result.

// statWorkers is how many files are checked concurrently. On a network share, each check waits for a round trip.
const statWorkers = 8

// freshness is the result of comparing an item's files with its entry by stat alone.
type freshness uint8

const (
	needsPlanning  freshness = iota
	upToDate                 // the source and all results match the entry
	needsReview              // they match too, but the results may be incomplete
	resultsTouched           // the source matches, but a result is missing or has another stamp
)

// staleFilter separates the items that need planning from those that match the manifest.
type staleFilter struct {
	inv      *Invocation
	store    *store
	paths    *pathResolver
	scanner  *scanner
	owners   *owners
	suspects []Item // items that match the manifest, but whose results the reviewer must check
}

// staleItems returns the items that do not match the manifest, or lack a result or their cached output. Up-to-date items whose results need a review
// are added to suspects, and the change tags of results that were only touched are refreshed.
func (sf *staleFilter) staleItems(ctx context.Context, items []Item) (rest []Item) {
	entries := task.Map(items, func(item Item) *entry { return sf.store.manifest.entries[sf.paths.rel(item.Path)] })
	verdicts := make([]freshness, len(items))
	inParallel(ctx, len(items), func(i int) { verdicts[i] = sf.quickCheck(items[i], entries[i]) })
	for i, item := range items {
		switch {
		case verdicts[i] != needsPlanning && sf.store.lacksOutput(sf.inv, entries[i]):
			rest = append(rest, item)
		case verdicts[i] == upToDate:
		case verdicts[i] == needsReview:
			sf.suspects = append(sf.suspects, item)
		case verdicts[i] == resultsTouched && sf.resultsExist(ctx, item, entries[i].results):
			e := *entries[i]
			e.results = task.Map(e.results, sf.scanner.tagResult)
			sf.store.manifest.put(e)
			sf.suspects = append(sf.suspects, item)
		default:
			rest = append(rest, item)
		}
	}
	return rest
}

// inParallel calls do for each index below count, on statWorkers goroutines, and waits for them. It stops early when ctx ends.
func inParallel(ctx context.Context, count int, do func(i int)) {
	var all sync.WaitGroup
	for n := range statWorkers {
		all.Go(func() {
			for i := n * count / statWorkers; i < (n+1)*count/statWorkers && ctx.Err() == nil; i++ {
				do(i)
			}
		})
	}
	all.Wait()
}

// quickCheck compares an item's source and results with its entry by stat alone. e may be nil.
func (sf *staleFilter) quickCheck(item Item, e *entry) freshness {
	if e == nil || e.state != stateDone || e.cacheKey != item.itemKey(sf.inv.CacheKey) || item.MissingInput != "" || sf.inv.AlwaysRuns {
		return needsPlanning
	}
	stamp, err := sf.scanner.stampOf(item)
	if err != nil || !stamp.Same(e.Stamp) {
		return needsPlanning
	}
	isSuspect := !sf.inv.needsNoReview(e)
	for _, r := range e.results {
		path := sf.paths.abs(r.path)
		now, err := StampOf(path)
		if err != nil || r.withChangeTag(now) != r {
			return resultsTouched
		}
		isSuspect = isSuspect || r.isUnexpectedlyEmpty(now.Size, e.Size) || sf.inv.hasShrunk(e, r, path, now.Size)
	}
	if isSuspect {
		return needsReview
	}
	return upToDate
}

// resultsExist reports whether all recorded results of an item are still there. A result that the user has edited counts. A result that another
// invocation, source or job has replaced does not.
func (sf *staleFilter) resultsExist(ctx context.Context, item Item, results []snapshot) bool {
	for _, r := range results {
		there, err := sf.scanner.fileAt(r.path)
		if err != nil && sf.scanner.isGone(r.path) {
			return false
		}
		replaces := func(c snapshot) bool { return c.sum != r.sum && there.matches(ctx, c) }
		for _, other := range sf.owners.load().byResult.find(r.path) {
			if other.path != r.path && slices.ContainsFunc(sf.paths.resultsAt(r.path, other), replaces) {
				return false
			}
		}
	}
	return !sf.wasOverwritten(ctx, item, results)
}
