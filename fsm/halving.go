package fsm

import "lanjobs/task"

// This file finds the bad items of batches that get all their items at once, and notices a command that fails for nearly every item.

// sampling is the feature that a stage without any success tries single items. At exactly this level, it stops if they all fail.
var sampling = task.Feature{Level: 7}

// tryingEveryItem is the feature that a failed sample stops nothing, because the few good items of a list may be the ones that matter.
var tryingEveryItem = task.Feature{Level: 8}

// These numbers change what Apply does, so they are fixed.
const (
	shortList     = 200 // a list of up to this many items takes no sample
	plainHalvings = 16  // how often batches are halved before single items are picked
	sampleParts   = 48  // the sample has one item of each batch, and one of each of this many parts that were cut from them
)

// halve divides a failed shard that got all its items at once, and reports whether it did. Nobody knows which item is to blame until one
// is alone.
func (e shardEdit) halve() bool {
	if e.sh.extra().Taken != nil || !e.spec.TakesAllItems() {
		return false
	}
	r, _ := e.j.RangeOf(e.i, e.k)
	if e.commandMayBeWrong() && e.st.Len() >= e.batches()+plainHalvings {
		e.keepOnly(e.pick(r))
	} else {
		e.handOver(r.Start + (r.Len()+1)/2)
	}
	if left, _ := e.j.RangeOf(e.i, e.k); left == r {
		return false
	}
	e.noteRepeat(WarnRanAgain, r)
	e.change(func(x *Extra) { x.Saved, x.Outputs = nil, nil }) // they may be of any part
	return true
}

// commandMayBeWrong reports whether the command of a long list may be wrong, because nothing has succeeded.
func (e stageEdit) commandMayBeWrong() bool {
	if e.st.Counts[task.ShardSucceeded] > 0 || e.st.GaveUp {
		return false
	}
	return e.j.takesSample(e.i) && e.s.Nodes.allHave(sampling)
}

// takesSample reports whether a stage works on a long list in batches that get all their items at once, and needs every item to succeed.
func (j *Job) takesSample(stage int) bool {
	st, spec := &j.Stages[stage], &j.Spec.Stages[stage]
	if spec.Size == 0 || st.Asked || !spec.TakesAllItems() {
		return false
	}
	if st.Stopping || j.Stops(stage) {
		return false
	}
	items := j.Span(stage).End
	return items > shortList && spec.Success.Needed(items) == items
}

// batches returns how many shards the stage had at first.
func (e stageEdit) batches() int { return e.spec.ShardsFor(len(e.j.Items(e.i))) }

// pick returns the item of a range to try alone. Both ends of the list are tried, because bad items often come first or last. The other
// picks are scattered, so that they do not fall in step with a list in which, say, every fourth item is bad.
func (e shardEdit) pick(r task.ShardRange) int64 {
	switch {
	case r.Start == 0:
		return 0
	case r.End == e.j.Span(e.i).End:
		return r.End - 1
	}
	const golden = 0x9e3779b97f4a7c15 // Fibonacci hashing
	return r.Start + int64(uint64(e.k)*golden>>32)*r.Len()>>32
}

// keepOnly moves the items before and after a position into new shards, as far as the ledger has room.
func (e shardEdit) keepOnly(position int64) {
	e.handOver(position + 1)
	if r, _ := e.j.RangeOf(e.i, e.k); position > r.Start && e.mayDivide() {
		e.divide(task.ShardRange{Start: position, End: r.End}, task.ShardRange{Start: r.Start, End: position}).enqueue()
	}
}

// wholeSample reports whether a failed sample would stop the stage, and f is true for each shard of the sample. These are fixed shards and
// not the first that end, because a failure is often much quicker than a success.
func (e stageEdit) wholeSample(f func(*Shard) bool) bool {
	if !e.commandMayBeWrong() || e.s.Nodes.allHave(tryingEveryItem) {
		return false
	}
	for k := e.batches() + sampleParts - 1; k >= 0; k-- {
		if k >= e.st.Len() || !f(e.st.At(k)) {
			return false
		}
	}
	return true
}

// untilSampleRetries returns how long a failed batch waits undivided, because the whole sample has failed but has attempts left. It
// returns 0 if the batch need not wait.
func (e shardEdit) untilSampleRetries() task.Millis {
	wait, retries := task.Second, false
	failed := func(sh *Shard) bool {
		if sh.State == task.ShardPending {
			wait = max(wait, sh.Due.Sub(e.s.Clock))
		}
		retries = retries || !sh.State.Done()
		return sh.Fails > 0
	}
	if r, _ := e.j.RangeOf(e.i, e.k); r.Len() > 1 && e.sh.Fails == 0 && e.wholeSample(failed) && retries {
		return wait
	}
	return 0
}

// stopIfAllFail stops a stage whose whole sample has failed permanently.
func (e stageEdit) stopIfAllFail() {
	if e.st.Counts[task.ShardPending] > 0 && e.wholeSample(func(sh *Shard) bool { return sh.State == task.ShardFailed }) {
		e.st.Stopping, e.st.GaveUp = true, true
		e.cancelPending()
	}
}

// These numbers only decide about a warning.
const (
	warningSample     = 100 // the most shards that must have been tried, so that a list of many batches gets its warning early too
	failuresToSuccess = 9   // "nearly all" means more than this many failed items for each good one
)

// NearlyAllFail reports whether nearly all items of an open stage have failed so far. A failure is often much quicker than a success,
// so the items of the sample that have no result yet count as good.
func (j *Job) NearlyAllFail(stage int) bool {
	st := &j.Stages[stage]
	if st.State != task.StageOpen || !j.takesSample(stage) {
		return false
	}
	batches := j.Spec.Stages[stage].ShardsFor(len(j.Items(stage)))
	sample := min(batches+sampleParts, warningSample)
	if st.Len() < sample {
		return false
	}
	var failedInSample, undecided int64
	for k := range sample {
		switch sh := st.At(k); {
		case sh.State == task.ShardSucceeded:
		case sh.Fails > 0: // it has a single item, which may have attempts left
			failedInSample++
		case !sh.State.Done():
			r, _ := j.RangeOf(stage, k)
			undecided += r.Len()
		}
	}
	items := j.Tally(stage, 0)
	failed := max(failedInSample, items.In[task.ShardFailed]-st.cancelled.items)
	return failed > failuresToSuccess*(items.In[task.ShardSucceeded]+undecided)
}
