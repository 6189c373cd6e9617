package syncer

import (
	"context"
	"slices"
	"sync"

	"lanjobs/task"
)

// This file is all that a run with nothing to do needs. It looks at each source and each result once, and reads none.

// lookers is how many files are checked at once. On a share, each check waits for the network.
const lookers = 8

// glance is what a first look at an item shows.
type glance uint8

const (
	pending        glance = iota
	current               // it is as the record says, with all its results
	suspect               // it is current, but its results may not be whole
	resultsTouched        // so is the source, but the results need a closer look
)

// withoutCurrent returns the items that are not as the record says, or lack a result. Of the others, it notes the suspects.
func (f *Folder) withoutCurrent(ctx context.Context, line *Line, items []Item) (rest []Item) {
	entries := task.Map(items, func(item Item) *entry { return f.record.entries[f.paths.rel(item.Path)] })
	glances := make([]glance, len(items))
	inParallel(ctx, len(items), func(i int) { glances[i] = f.glanceAt(items[i], entries[i], line) })
	for i, item := range items {
		switch {
		case glances[i] != pending && f.store.lacksAnswer(line, entries[i]):
			rest = append(rest, item)
		case glances[i] == current:
		case glances[i] == suspect:
			line.suspects = append(line.suspects, item)
		case glances[i] == resultsTouched && f.exist(ctx, line, item, entries[i].results):
			e := *entries[i]
			e.results = task.Map(e.results, f.scanner.mark)
			f.record.put(e)
			line.suspects = append(line.suspects, item)
		default:
			rest = append(rest, item)
		}
	}
	return rest
}

// inParallel calls do for each index below count, until ctx ends.
func inParallel(ctx context.Context, count int, do func(i int)) {
	var all sync.WaitGroup
	for n := range lookers {
		all.Go(func() {
			for i := n * count / lookers; i < (n+1)*count/lookers && ctx.Err() == nil; i++ {
				do(i)
			}
		})
	}
	all.Wait()
}

func (f *Folder) glanceAt(item Item, e *entry, line *Line) glance {
	if e == nil || e.state != stateDone || e.work != item.workIn(line.Work) || item.Lack != "" || line.IsAlwaysDue {
		return pending
	}
	stamp, err := f.scanner.stampOf(item)
	if err != nil || !stamp.Same(e.Stamp) {
		return pending
	}
	isSuspect := !line.isCleared(e)
	for _, r := range e.results {
		now, err := StampOf(f.paths.abs(r.path))
		if err != nil || r.marked(now) != r {
			return resultsTouched
		}
		isSuspect = isSuspect || r.isEmptied(now.Size, e.Size)
	}
	if isSuspect {
		return suspect
	}
	return current
}

// exist reports whether results are there. The user may have edited them, but no other line, source or job may have replaced them.
func (f *Folder) exist(ctx context.Context, line *Line, item Item, results []content) bool {
	for _, r := range results {
		there, err := f.scanner.fileAt(r.path)
		if err != nil && f.scanner.isGone(r.path) {
			return false
		}
		replaces := func(c content) bool { return c.sum != r.sum && there.has(ctx, c) }
		for _, other := range f.owners.load().byResult.find(r.path) {
			if other.path != r.path && slices.ContainsFunc(f.paths.madeAt(r.path, other), replaces) {
				return false
			}
		}
	}
	return !f.wasOverwritten(ctx, line, item, results)
}
