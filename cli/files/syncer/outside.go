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

// madeOutside is MadeOutside for a line that may have none.
func (l *Line) madeOutside(ctx context.Context, item Item, path string, except task.Sum) *Outside {
	if l.MadeOutside == nil {
		return nil
	}
	return l.MadeOutside(ctx, item, path, except)
}

// wasOverwritten reports whether a job has replaced one of the results of an item with a file that must be made again.
func (f *Folder) wasOverwritten(ctx context.Context, line *Line, item Item, results []content) bool {
	return slices.ContainsFunc(results, func(r content) bool {
		isSource := f.paths.same(r.path, f.paths.rel(item.Path))
		if isSource || f.scanner.mark(r) == r {
			return false
		}
		made := line.madeOutside(ctx, item, f.paths.abs(r.path), r.sum)
		return made != nil && made.mustBeMadeAgain()
	})
}

// claimOutside notes those of the found results as earlier ones of the item that lanjobs has made, and reports whether there are any. If the
// results could be adopted, it claims only those that must be made again.
func (f *Folder) claimOutside(ctx context.Context, line *Line, item Item, results []found, adoptable bool) (claimed bool) {
	for i, r := range results {
		if r.origin != foreign && r.origin != edited {
			continue
		}
		made := line.madeOutside(ctx, item, f.paths.abs(r.path), "")
		if made == nil || adoptable && !made.mustBeMadeAgain() {
			continue
		}
		e := f.record.get(r.source)
		e.former = append(slices.Clip(e.former), content{path: r.path, Stamp: Stamp{Size: r.Size}, sum: made.Sum})
		f.record.put(e)
		f.owners.byResult.add(r.path, f.record.entries[e.path])
		results[i].origin, claimed = ours, true
	}
	return claimed
}
