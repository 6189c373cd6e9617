package syncer

import (
	"context"
	"slices"

	"lanjobs/task"
)

// Jobs without --sync make results too, and no manifest has those. This file tells by their receipts which of them may be adopted,
// and keeps the others from being taken for the user's edit.

// ExternalResult describes a result of a job that the manifest does not know, such as a job without --sync.
type ExternalResult struct {
	Sum       task.Sum
	IsStale   bool // another command has made it, or the same one from other inputs
	IsInDoubt bool // its task has succeeded after it was told to stop
}

func (o *ExternalResult) needsRerun() bool { return o.IsStale || o.IsInDoubt }

// findExternal describes the file at an item's result path if a job outside the manifest has made it. It returns nil otherwise, or if FindExternal is
// not set.
func (inv *Invocation) findExternal(ctx context.Context, item Item, path string, except task.Sum) *ExternalResult {
	if inv.FindExternal == nil {
		return nil
	}
	return inv.FindExternal(ctx, item, path, except)
}

// wasOverwritten reports whether a job outside the manifest has replaced one of an item's results with a stale or doubtful file,
// or get has brought back the result of an earlier job.
func (sf *staleFilter) wasOverwritten(ctx context.Context, item Item, results []snapshot) bool {
	return slices.ContainsFunc(results, func(r snapshot) bool {
		isSource := sf.paths.same(r.path, sf.paths.rel(item.Path))
		if isSource || sf.scanner.tagResult(r) == r {
			return false
		}
		made := sf.inv.findExternal(ctx, item, sf.paths.abs(r.path), r.sum)
		return made != nil && made.needsRerun() || sf.isOfEarlierJob(ctx, item, r)
	})
}

// isOfEarlierJob reports whether a recorded result was replaced by that of a job of this manifest which is not the item's last one.
func (sf *staleFilter) isOfEarlierJob(ctx context.Context, item Item, recorded snapshot) bool {
	e := sf.store.manifest.get(sf.paths.rel(item.Path))
	receipt := sf.inv.receiptAt(sf.paths.abs(recorded.path))
	_, isOurs := sf.store.manifest.noteOf(receipt.Job)
	isOther := receipt.Job != e.last.job && receipt.Sum != recorded.sum && !recorded.wasAdopted()
	return isOurs && isOther && sf.inv.isDeliveredBy(ctx, receipt.Job, sf.scanner, recorded.path)
}

// claimExternal finds the foreign or edited files among results that a job outside the manifest has made. It records them as old results of the item,
// sets their origin to ours, and reports whether there were any. If adoptable is set, it claims only stale or doubtful files.
func (pl *planner) claimExternal(ctx context.Context, item Item, results []destination, adoptable bool) (claimed bool) {
	for i, r := range results {
		if r.origin != foreign && r.origin != edited {
			continue
		}
		made := pl.inv.findExternal(ctx, item, pl.paths.abs(r.path), "")
		if made == nil || adoptable && !made.needsRerun() {
			continue
		}
		e := pl.manifest.get(r.source)
		e.oldResults = append(slices.Clip(e.oldResults), snapshot{path: r.path, Size: r.Size, sum: made.Sum})
		pl.manifest.put(e)
		pl.owners.byResult.add(r.path, pl.manifest.entries[e.path])
		results[i].origin, claimed = ours, true
	}
	return claimed
}

// vouchFor reports whether existing results may be adopted: each has a receipt, a Checker will examine them, or the user trusts them. A file with a
// receipt is marked as delivered. Call it after claimExternal has found no stale result.
func (pl *planner) vouchFor(ctx context.Context, item Item, results []destination) bool {
	haveReceipts := true
	for i, r := range results {
		made := pl.inv.findExternal(ctx, item, pl.paths.abs(r.path), "")
		if made == nil {
			haveReceipts = false
			continue
		}
		results[i].snapshot = snapshot{path: r.path, Size: r.Size, sum: made.Sum}
	}
	return haveReceipts || pl.inv.Checker != nil || pl.cfg.TrustsExisting
}
