package syncer

import (
	"context"
	"slices"

	"lanjobs/task"
)

// Jobs without --sync make results too, and no record has those. This file keeps them from being adopted, or taken for the user's edit.

// Outside is a result that lanjobs has made without the record.
type Outside struct {
	Sum        task.Sum
	IsOutdated bool // another command has made it, or the same one from other inputs
	IsInDoubt  bool // its task has succeeded after it was told to stop
}

func (o *Outside) mustBeMadeAgain() bool { return o.IsOutdated || o.IsInDoubt }

// madeOutside describes the file at the path of an item's result if a job has made it. It returns nil otherwise, or if the line cannot tell.
func (l *Line) madeOutside(ctx context.Context, item Item, path string, except task.Sum) *Outside {
	if l.MadeOutside == nil {
		return nil
	}
	return l.MadeOutside(ctx, item, path, except)
}

// wasOverwritten reports whether a job has replaced one of the results of an item with a file that must be made again.
func (so *sorter) wasOverwritten(ctx context.Context, item Item, results []content) bool {
	return slices.ContainsFunc(results, func(r content) bool {
		isSource := so.paths.same(r.path, so.paths.rel(item.Path))
		if isSource || so.scanner.mark(r) == r {
			return false
		}
		made := so.line.madeOutside(ctx, item, so.paths.abs(r.path), r.sum)
		return made != nil && made.mustBeMadeAgain()
	})
}

// claimOutside notes those of the found results as earlier ones of the item that lanjobs has made, and reports whether there are any. If the
// results could be adopted, it claims only those that must be made again.
func (pl *planner) claimOutside(ctx context.Context, item Item, results []found, adoptable bool) (claimed bool) {
	for i, r := range results {
		if r.origin != foreign && r.origin != edited {
			continue
		}
		made := pl.line.madeOutside(ctx, item, pl.paths.abs(r.path), "")
		if made == nil || adoptable && !made.mustBeMadeAgain() {
			continue
		}
		e := pl.record.get(r.source)
		e.former = append(slices.Clip(e.former), content{path: r.path, Stamp: Stamp{Size: r.Size}, sum: made.Sum})
		pl.record.put(e)
		pl.owners.byResult.add(r.path, pl.record.entries[e.path])
		results[i].origin, claimed = ours, true
	}
	return claimed
}
