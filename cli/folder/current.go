package folder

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
	resultsTouched        // so is the source, but the results need a closer look
)

// withoutCurrent returns the items that are not as the record says, or lack a result.
func (f *Folder) withoutCurrent(ctx context.Context, work string, items []Item) (rest []Item) {
	entries := task.Map(items, func(item Item) *entry { return f.record.entries[f.rel(item.Path)] })
	glances := make([]glance, len(items))
	var all sync.WaitGroup
	for n := range lookers {
		all.Go(func() {
			for i := n * len(items) / lookers; i < (n+1)*len(items)/lookers && ctx.Err() == nil; i++ {
				glances[i] = f.glanceAt(items[i], entries[i], work)
			}
		})
	}
	all.Wait()
	for i, item := range items {
		if glances[i] == resultsTouched && f.exist(ctx, entries[i].results) {
			e := *entries[i]
			e.results = task.Map(e.results, f.mark)
			f.record.put(e)
		} else if glances[i] != current {
			rest = append(rest, item)
		}
	}
	return rest
}

func (f *Folder) glanceAt(item Item, e *entry, work string) glance {
	if e == nil || e.state != stateDone || e.work != work {
		return pending
	}
	stamp, err := StampOf(item.Path)
	if err != nil || !stamp.Same(e.Stamp) {
		return pending
	}
	if slices.ContainsFunc(e.results, func(r content) bool { return r.Touched == 0 || f.mark(r) != r }) {
		return resultsTouched
	}
	return current
}

// mark sets Touched of a result to a number that any change alters, or to 0 if it is missing. While that stays, it needs no closer look.
// A result without a checksum also gets its present date, so that a later run sees whether it was copied together with its source.
func (f *Folder) mark(r content) content {
	stamp, err := StampOf(f.abs(r.path))
	if err != nil {
		r.Touched = 0
		return r
	}
	r.Touched = stamp.Touched + stamp.Modified + stamp.Size
	if r.sum == "" && r.Size == stamp.Size {
		r.Modified = stamp.Modified
	}
	return r
}

// exist reports whether results are there. The user may have edited them, but no other line or source may have replaced them.
func (f *Folder) exist(ctx context.Context, results []content) bool {
	for _, r := range results {
		there, err := f.fileAt(r.path)
		if err != nil && f.isGone(r.path) {
			return false
		}
		replaces := func(c content) bool { return c.sum != r.sum && there.has(ctx, c) }
		for _, other := range f.loadOwners().byResult.find(r.path) {
			if other.path != r.path && slices.ContainsFunc(f.at(r.path, other.made()), replaces) {
				return false
			}
		}
	}
	return true
}
