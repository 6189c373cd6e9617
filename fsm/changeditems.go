package fsm

import (
	"slices"

	"lanjobs/task"
)

// This file keeps halving from giving a command the files that it has changed already. A command such as mogrify works in place, goes on
// after a bad file, and fails at its end. Nobody knows whether it has finished the files that it has changed, so they fail too.

// changedReason is the reason in the event of such an item. Apply stores it, so the words must stay.
const changedReason = "the file has changed during a batch that failed; a retry may change it again"

// ChangedByBatch reports whether the shard has failed because a failed batch has changed its file. It may have no attempt of its own.
func (sh *Shard) ChangedByBatch() bool { return sh.extra().ChangedByBatch }

// namingFailedBatches is the feature of Shard.FailedBatch.
var namingFailedBatches = task.Feature{Level: 12}

// FailedBatch returns the items that the shard's failed attempt had, if some of them now belong to other shards. Otherwise it returns nil.
func (sh *Shard) FailedBatch() *task.ShardRange { return sh.extra().FailedBatch }

func (j *Job) storesFailedBatches() bool {
	return j.hasShard(func(sh *Shard) bool { return sh.FailedBatch() != nil })
}

// changedItems returns those positions of a report that must not be given to the command again, in ascending order.
func (e shardEdit) changedItems(reported []int64) []int64 {
	r := e.work()
	wouldBeHalved := r.Len() > 1 && e.sh.extra().Taken == nil && !e.j.Stops(e.i) && !e.st.Stopping
	if len(reported) == 0 || !wouldBeHalved || !e.spec.ProtectsItemFiles() {
		return nil
	}
	var sorted []int64 = slices.Sorted(slices.Values(reported))
	return without(slices.Compact(sorted), func(at int64) bool { return at < r.Start || at >= r.End })
}

// failChanged ends the failed attempt of a batch that has changed some item files. The shard keeps the first of them, and fails. Each other
// one fails in a shard of its own, and the items between them become new batches. If the ledger has no room to divide a part, all of it
// fails. It returns an editor that replaces e.
func (e shardEdit) failChanged(o task.Outcome, changed []int64) shardEdit {
	firstNew := e.st.Len()
	batch := e.work()
	e.cutAround(changed)
	for k := firstNew; k < e.st.Len(); k++ {
		e.shard(k).failIfAmong(changed)
	}
	e = e.shard(e.k)
	e.markChanged()
	e.change(func(x *Extra) { x.Saved, x.Outputs = nil, nil }) // they may be of any part
	if e.work() != batch && e.s.Nodes.allHave(namingFailedBatches) {
		e.change(func(x *Extra) { x.FailedBatch = &batch })
	}
	e.endWithoutSuccess(o, true, task.ShardFailed, 0)
	return e
}

// cutAround divides the shard so that each of the sorted positions is alone in a shard. The shard keeps the first. e is not valid afterwards.
func (e shardEdit) cutAround(positions []int64) {
	rest := e.withRoom()
	if r := rest.work(); positions[0] > r.Start && e.mayDivide() {
		rest.divide(task.ShardRange{Start: positions[0], End: r.End}, task.ShardRange{Start: r.Start, End: positions[0]})
	}
	cut := func(at int64) {
		if r := rest.work(); r.Start < at && at < r.End && e.mayDivide() {
			rest = rest.withRoom().divide(task.ShardRange{Start: r.Start, End: at}, task.ShardRange{Start: at, End: r.End})
		}
	}
	for _, at := range positions {
		cut(at)
		cut(at + 1)
	}
}

// failIfAmong fails a new part of a batch if it has a changed item, and otherwise lets it run.
func (e shardEdit) failIfAmong(changed []int64) {
	r := e.work()
	next, _ := slices.BinarySearch(changed, r.Start)
	if next == len(changed) || changed[next] >= r.End {
		e.noteRepeat(WarnRanAgain, r)
		e.enqueue()
		return
	}
	e.move(task.ShardFailed)
	e.markChanged()
	e.sh.Ended = e.s.Clock
	e.emit(task.EventShardState, task.Event{From: "pending", To: "failed", Reason: changedReason})
}

func (e shardEdit) markChanged() {
	e.sh.Fails = increment(e.sh.Fails)
	e.change(func(x *Extra) { x.ChangedByBatch = true })
}
