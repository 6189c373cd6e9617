package fsm

import "lanjobs/task"

// This file finds the bad items of batches that get all their items at once, and stops a stage whose command fails for every item.

// sampling is the feature that a stage without any success tries single items, and stops if they all fail.
var sampling = task.Feature{Level: 7}

// These numbers change what Apply does, so they are fixed.
const (
	shortList     = 200 // so many items are all tried
	plainHalvings = 16  // so many divisions come before the first pick
	sampleParts   = 48  // the sample is an item of each batch, and of so many parts that were cut from them
)

// halve divides a failed shard that got all its items at once, and reports whether it did. Nobody knows which item is to blame until one
// is alone.
func (e shardEdit) halve() bool {
	if e.sh.extra().Taken != nil || !e.spec.TakesAllItems() {
		return false
	}
	r, _ := e.j.RangeOf(e.i, e.k)
	if e.inDoubt() && e.st.Len() >= e.batches()+plainHalvings {
		e.keepOnly(e.pick(r))
	} else {
		e.handOver(r.Start + (r.Len()+1)/2)
	}
	if left, _ := e.j.RangeOf(e.i, e.k); left == r {
		return false
	}
	e.change(func(x *Extra) { x.Saved, x.Outputs = nil, nil }) // they may be of any part
	return true
}

// inDoubt reports whether the command of a long list may be wrong, because nothing has succeeded. A stage that tolerates failures may
// still succeed, so it is never in doubt.
func (e stageEdit) inDoubt() bool {
	if e.st.Counts[task.ShardSucceeded] > 0 || e.spec.Size == 0 || e.st.Asked || !e.spec.TakesAllItems() {
		return false
	}
	if e.st.GaveUp || e.st.Stopping || e.j.Stops(e.i) {
		return false
	}
	items := e.j.Span(e.i).End
	return items > shortList && e.spec.Success.Needed(items) == items && e.s.Nodes.allHave(sampling)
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

// wholeSample reports whether the stage is in doubt, and f is true for each shard of its sample. These are fixed shards and not the first
// that end, because a failure is often much quicker than a success.
func (e stageEdit) wholeSample(f func(*Shard) bool) bool {
	if !e.inDoubt() {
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
