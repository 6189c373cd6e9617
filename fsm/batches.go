package fsm

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"lanjobs/task"
)

// This file handles batches: shards that have several items. A task either takes its items one by one with Next, or gets them all at once as
// arguments. If the first kind fails, its finished items are split off and kept. If the second kind fails, it is bisected to find the bad item.
// An item's position is its index in the stage's list, or its number in the stage's range.

// Taken is the progress of an attempt that takes its items one by one. It is replaced by a copy on every change.
type Taken struct {
	Current int64 // the position of the current item; all earlier items of the shard are finished
	// The results, outputs and reports of the finished items. The values that several items give one output are joined by newlines.
	Results []task.File
	Outputs []task.KV
	Reports []task.File `wire:"later"`
}

// Pace records the time and position of an attempt's first progress report, which marks the end of its start-up. The speed of the task is
// measured from there.
type Pace struct {
	Began    task.Instant
	Position int64
}

// Next is the command with which a task finishes the current item and takes another. It requires a valid lease, and is idempotent because
// it names the position. See "each item counts once" in docs/internals/laws.md.
type Next struct {
	Ref   task.ShardRef
	Fence task.Fence
	Step  task.Step
}

// apply finishes the current item, if any, and makes Step.Position the current one. The result has that item and the shard's range. A repeated
// request, or one for the end of the range, changes nothing and sets Result.Existed.
func (c *Next) apply(s *State) Result {
	if problem := checkResultFiles(c.Step.Results, c.Step.Keepers); problem != nil {
		return Result{Err: problem}
	}
	e, problem := s.editWithFence(c.Ref, c.Fence, "request for the next item")
	if problem != nil {
		return Result{Err: problem}
	}
	r, ranged := e.j.RangeOf(e.i, e.k)
	x := *e.sh.extra()
	at := c.Step.Position
	want := r.Start
	if x.Taken != nil {
		want = x.Taken.Current + 1
	}
	switch {
	case !ranged:
		return refuse(task.ErrInvalid, "Add size to shards.", "each task of stage %s has only one item", e.spec.Name)
	case x.Checkpoint.Seq > 0:
		return refuse(task.ErrInvalid, "Use only one of them.", "this task has a checkpoint, but lanjobs task next keeps its position itself")
	case at < r.Start || at > want:
		return refuse(task.ErrInvalid, "", "the task asks for position %d, but %d is next", at, want)
	case at < want || at == r.End:
		return Result{Range: r, Item: e.j.ItemAt(e.i, at), Existed: true}
	case x.Taken == nil:
		x.Taken = &Taken{Current: at}
	default:
		if problem := e.finishItem(&x, &c.Step); problem != nil {
			return Result{Err: problem}
		}
	}
	x.Pace = cmp.Or(x.Pace, &Pace{s.Clock, at})
	x.Cursor = max(at+1, x.firstUnstarted(r))
	x.HasCursor = true
	x.SplitWanted = false
	e.updateExtra(func(old *Extra) { *old = x })
	e.st.Asked = true
	e.emit(task.EventShardCursor, task.Event{Reason: strconv.FormatInt(at, 10)})
	return Result{Range: r, Item: e.j.ItemAt(e.i, at)}
}

// firstUnstarted returns the first position of the shard's range r that the task has not started, according to its last progress report.
func (x *Extra) firstUnstarted(r task.ShardRange) int64 {
	if x.HasCursor {
		return x.Cursor
	}
	return r.Start
}

// finishItem moves the results, outputs and reports of the current item into x.Taken, and advances to step.Position. x is a copy of the shard's
// Extra, which the caller must discard if a limit is exceeded and an error is returned.
func (e shardEdit) finishItem(x *Extra, step *task.Step) *task.Problem {
	for _, kv := range step.Outputs {
		if problem := checkOutput(kv); problem != nil {
			return problem
		}
	}
	done := &Taken{Current: step.Position, Results: x.Taken.Results, Outputs: joinOutputs(x.Taken.Outputs, putKVs(x.Outputs, step.Outputs))}
	if len(x.Saved)+len(step.Results) > 0 {
		if problem := e.checkResults(mergeFiles(x.Saved, step.Results)); problem != nil {
			return problem
		}
		done.Results = mergeFiles(done.Results, x.Saved, step.Results)
	}
	if len(step.Results) > 0 {
		x.Keepers = step.Keepers
	}
	done.Reports = mergeFiles(x.Taken.Reports, x.Reports)
	// The item is safe now, like work before a checkpoint.
	x.Taken = done
	x.Reports = nil
	x.Saved = nil
	x.Outputs = nil
	x.Failed = nil
	x.CheckpointAt = e.s.Clock
	x.Ends = 0
	return cmp.Or(checkOutputs(done.Outputs), e.s.checkSpace(x.weight()-e.sh.Extra.weight()))
}

// joinOutputs merges the outputs of a later item into those of earlier items. Values with the same name are joined by a newline.
func joinOutputs(earlier, later []task.KV) []task.KV {
	if len(later) == 0 {
		return earlier
	}
	return putKVs(earlier, task.Map(later, func(kv task.KV) task.KV {
		if i := slices.IndexFunc(earlier, func(old task.KV) bool { return old.Name == kv.Name }); i >= 0 {
			kv.Value = earlier[i].Value + "\n" + kv.Value
		}
		return kv
	}))
}

// finishedItems returns what the finished items of the running attempt have produced. It never returns nil.
func (x *Extra) finishedItems() *Taken { return cmp.Or(x.Taken, &nothingTaken) }

var nothingTaken Taken

// hasUntakenItems reports whether the task of a batch has not asked for all its items. Its exit then cannot count as a success.
func (e shardEdit) hasUntakenItems() bool {
	r, _ := e.j.RangeOf(e.i, e.k)
	if taken := e.sh.extra().Taken; taken != nil {
		return taken.Current+1 < r.End
	}
	return e.spec.Size > 0 && !e.spec.TakesAllItems()
}

// splitOffFinishedItems moves the items that an unsuccessful attempt has finished into a new shard, which is marked as succeeded. The original
// shard then starts at the current item, and its failure counters are reset, because they were not about that item.
//
// The finished items run again if the shard cannot be split, or if mustRerunForOutput says so; with on_stop: fail, the latter fail instead.
// printed says which part of the attempt's standard output belongs to them, and may be nil.
func (e shardEdit) splitOffFinishedItems(end task.End, verdict task.Verdict, printed *task.Printed) {
	r, _ := e.j.RangeOf(e.i, e.k)
	x := e.sh.extra()
	switch {
	case x.Taken == nil || x.Taken.Current == r.Start:
		return
	case !e.maySplit(): // all items run again
		e.noteFinishedItemsRepeat(end, task.ShardRange{Start: r.Start, End: x.Taken.Current + 1})
		e.updateExtra(func(x *Extra) {
			x.Saved, x.Outputs = nil, nil
			x.Reports = mergeFiles(x.Taken.Reports, x.Reports)
		})
		return
	}
	done := e.splitRange(task.ShardRange{Start: x.Taken.Current, End: r.End}, task.ShardRange{Start: r.Start, End: x.Taken.Current})
	e.sh.Fails = 0
	e.sh.Losses = 0
	e.sh.Defers = 0
	if printed != nil && printed.Current != x.Taken.Current { // the node has missed the answer to its last Next
		printed = nil
	}
	mustRerun := e.mustRerunForOutput(end, verdict, printed != nil)
	if mustRerun && e.spec.StartsOnce() {
		done.failForLostOutput()
		return
	}
	if mustRerun {
		e.noteFinishedItemsRepeat(end, done.positions())
		done.enqueue()
		return
	}
	done.sh.Fence = e.sh.Fence
	done.sh.Node = e.sh.Node
	done.sh.Granted = e.sh.Granted
	done.sh.Ended = e.sh.Ended
	done.updateExtra(func(d *Extra) {
		d.Results = x.Taken.Results
		d.Untouched = withoutNamesOf(x.Untouched, x.Taken.Results)
		d.Reports = x.Taken.Reports
		d.Outputs = x.Taken.Outputs
		d.Keepers = x.Keepers
		d.DoneIn = new(e.k)
		d.Printed = printed
		d.Delivered = x.Delivered
	})
	done.setShardState(task.ShardSucceeded)
	done.emit(task.EventShardState, task.Event{From: "running", To: "succeeded", Reason: "finished in shard " + itoa(e.k)})
}

// mustRerunForOutput reports whether the finished items of an unsuccessful attempt must run again to reproduce their standard output. That
// applies only to jobs whose output is read in item order, and only if the log does not hold exactly that output: a killed program loses its
// buffer, and what the current item has printed would appear twice after a retry. outputKnown says whether the worker has reported where the
// output of the finished items ends.
func (e shardEdit) mustRerunForOutput(end task.End, verdict task.Verdict, outputKnown bool) bool {
	if e.j.Spec.Reader != task.ReaderInOrder || e.isStopping() {
		return false
	}
	counted := verdict == task.VerdictRetry || verdict == task.VerdictElsewhere
	itemFailsPermanently := verdict == task.VerdictPermanent || counted && e.spec.Retry.Attempts <= 1
	return !end.ByItself() || !itemFailsPermanently && !outputKnown
}

// appendAttempt returns history with r appended, and without the oldest records beyond limit. If the job's output is read in item order, the
// record of an attempt that has finished items is never dropped, because readers find the output of those items through it.
func (e shardEdit) appendAttempt(history []task.AttemptRecord, r task.AttemptRecord, limit int) []task.AttemptRecord {
	newest := appendBounded(history, r, limit)
	dropped := history[:len(history)+1-len(newest)]
	printsItems := e.st.Asked && e.j.Spec.Reader == task.ReaderInOrder
	if len(dropped) == 0 || !printsItems {
		return newest
	}
	needed := map[task.Fence]bool{}
	for k := e.k + 1; k < e.st.Len(); k++ {
		if sh := e.st.At(k); sh.Printed() != nil && *sh.DoneIn() == e.k {
			needed[sh.Fence] = true
		}
	}
	return slices.Concat(without(dropped, func(a task.AttemptRecord) bool { return !needed[a.Fence] }), newest)
}

// isolateCurrentItem moves the items after the current one into a new pending shard, so that they do not fail or wait with the current item. It
// does nothing unless the task takes its items one by one.
func (e shardEdit) isolateCurrentItem() {
	if taken := e.sh.extra().Taken; taken != nil {
		e.splitOffTail(taken.Current + 1)
	}
}

// Batched reports whether a stage's progress is counted in items or numbers instead of shards. That is so if the stage has a batch size, or if a
// task has called Next.
func (j *Job) Batched(stage int) bool { return j.Spec.Stages[stage].Size > 0 || j.Stages[stage].Asked }

// Items returns the list of a stage's items, or nil if it has none.
func (j *Job) Items(stage int) []string {
	if hasDynamicShards(&j.Spec.Stages[stage]) {
		return j.Stages[stage].Items
	}
	return j.Spec.Stages[stage].Items
}

// CurrentPosition returns the position of the item that a shard works on or will begin with. Without a range, that is the shard's number.
func (j *Job) CurrentPosition(stage, shard int) int64 {
	r, ranged := j.RangeOf(stage, shard)
	if !ranged {
		return int64(shard)
	}
	if taken := j.Shard(stage, shard).extra().Taken; taken != nil {
		return taken.Current
	}
	return r.Start
}

// ItemAt returns the item at a position of a stage's list, or "" if there is none.
func (j *Job) ItemAt(stage int, position int64) string {
	if items := j.Items(stage); position >= 0 && position < int64(len(items)) {
		return items[position]
	}
	return ""
}

// ShardsWithItem returns the shards that contain the item name, in order, among the stages that inStage selects. If no item is exactly name and
// name has no slash, it returns the shards with an item of that base name in any folder.
func (j *Job) ShardsWithItem(name string, inStage func(stage int) bool) []task.ShardRef {
	isExact := func(item string) bool { return item == name }
	found := j.shardsWithItem(isExact, inStage)
	if len(found) > 0 || strings.Contains(name, "/") {
		return found
	}
	suffix := "/" + name
	isInFolder := func(item string) bool { return strings.HasSuffix(item, suffix) }
	return j.shardsWithItem(isInFolder, inStage)
}

// shardsWithItem returns the shards with an item for which matches is true, among the stages that inStage selects.
func (j *Job) shardsWithItem(matches func(item string) bool, inStage func(stage int) bool) (found []task.ShardRef) {
	for stage := range j.Stages {
		items := j.Items(stage)
		if !inStage(stage) || !slices.ContainsFunc(items, matches) {
			continue
		}
		for shard := range j.Stages[stage].Len() {
			own := task.ShardRange{Start: int64(shard), End: int64(shard) + 1}
			if j.Spec.Stages[stage].Size > 0 {
				own, _ = j.RangeOf(stage, shard)
			}
			if own.End <= int64(len(items)) && slices.ContainsFunc(items[own.Start:own.End], matches) {
				found = append(found, task.ShardRef{Stage: stage, Shard: shard})
			}
		}
	}
	return found
}

// InOrder returns the numbers of a stage's shards in the order of their items.
func (j *Job) InOrder(stage int) []int {
	order := make([]int, j.Stages[stage].Len())
	for k := range order {
		order[k] = k
	}
	if j.Batched(stage) || len(j.Stages[stage].Places) > 0 {
		slices.SortFunc(order, func(a, b int) int { return cmp.Compare(j.Place(stage, a), j.Place(stage, b)) })
	}
	return order
}

// Place returns the position of a shard's first item in the list or range of its stage. It is the sort key of InOrder.
func (j *Job) Place(stage, shard int) int64 {
	if r, ranged := j.RangeOf(stage, shard); ranged {
		return r.Start
	}
	if places := j.Stages[stage].Places; len(places) > 0 {
		return int64(places[shard])
	}
	return int64(shard)
}

// Tally counts a stage's work by state.
type Tally struct {
	In    [task.ShardStates]int64 // indexed by task.ShardState
	Waits int64                   // how many of the pending ones wait for their retry delay to pass
	Total int64
}

// Tally counts the stage's shards by state.
func (st *Stage) Tally() Tally {
	t := Tally{Waits: int64(st.Waits), Total: int64(st.Len())}
	for state, n := range st.Counts {
		t.In[state] = int64(n)
	}
	return t
}

// Tally counts by state the items of a Batched stage, or the shards of any other stage. In a running batch that takes its items one by one,
// earlier items count as succeeded and later ones as pending. now matters only for Tally.Waits.
func (j *Job) Tally(stage int, now task.Instant) (t Tally) {
	st := &j.Stages[stage]
	if !j.Batched(stage) {
		return st.Tally()
	}
	allAtOnce := j.Spec.Stages[stage].TakesAllItems()
	for k := range st.Len() {
		sh := st.At(k)
		r, _ := j.RangeOf(stage, k)
		t.Total += r.Len()
		if st.isInBackoff(sh, now) {
			t.Waits += r.Len()
		}
		if !sh.State.Leased() || allAtOnce && sh.extra().Taken == nil {
			t.In[sh.State] += r.Len()
			continue
		}
		current := j.CurrentPosition(stage, k)
		t.In[task.ShardSucceeded] += current - r.Start
		t.In[sh.State]++
		t.In[task.ShardPending] += r.End - current - 1
	}
	return t
}

// lostWork returns how many items (in a Batched stage) or shards have failed or were cancelled, and how many there are in total. Unlike Tally, it
// takes constant time.
func (j *Job) lostWork(stage int) (lost, total int64) {
	st := &j.Stages[stage]
	if span := j.Span(stage); span != nil && j.Batched(stage) {
		return st.lostItems, span.End - span.Start
	}
	return int64(st.Counts[task.ShardFailed] + st.Counts[task.ShardCancelled]), int64(st.Len())
}

// Accepted returns the result files of a shard that has succeeded, or the result files of the finished items of a batch that still runs.
func (sh *Shard) Accepted() []task.File {
	if sh.State.Leased() {
		return sh.extra().finishedItems().Results
	}
	return sh.Results()
}

// ShardWithResult returns the number of the shard that now holds the result file name, which the given shard has produced. The two differ if the
// attempt has failed or moved since, because its finished items were then split off into a new shard.
func (j *Job) ShardWithResult(stage, shard int, name string) int {
	has := func(sh *Shard) bool {
		_, found := slices.BinarySearchFunc(sh.Accepted(), task.File{Name: name}, task.ByName)
		return found
	}
	if st := &j.Stages[stage]; st.Asked && !has(st.At(shard)) {
		for k := st.Len() - 1; k > shard; k-- {
			if sh := st.At(k); sh.DoneIn() != nil && *sh.DoneIn() == shard && has(sh) {
				return k
			}
		}
	}
	return shard
}

// DoneIn returns the number of the shard whose attempt finished this shard's items before they were split off. It returns nil if this shard was
// not created that way.
func (sh *Shard) DoneIn() *int { return sh.extra().DoneIn }

// Printed returns which part of the standard output of the attempt in DoneIn belongs to this shard, or nil if that is unknown.
func (sh *Shard) Printed() *task.Printed {
	if sh.DoneIn() == nil {
		return nil
	}
	return sh.Extra.Printed
}

// usesPositions reports whether a stage of the job stores something that needs task.NextItem.
func (j *Job) usesPositions() bool {
	for i := range min(len(j.Stages), len(j.Spec.Stages)) {
		st := &j.Stages[i]
		if st.Asked {
			return true
		}
		for k := 0; j.Spec.Stages[i].Range != nil && k < st.Len(); k++ {
			if st.At(k).extra().Pace != nil {
				return true
			}
		}
	}
	return false
}

// Bisection and sampling.
//
// A failed batch that got all its items at once is bisected until the bad item is alone. If nothing in a long list has succeeded, single items
// are tried as a sample, to notice early that the command fails for nearly every item.

// These numbers change what Apply does, so they are fixed.
const (
	maxUnsampledItems        = 200 // a list of up to this many items takes no sample
	bisectionsBeforeSampling = 16  // how often batches are halved before single items are picked
	sampleParts              = 48  // the sample has one item of each batch, and one of each of this many parts that were cut from them
)

// bisect splits a failed shard that got all its items at once, and reports whether it did. The bad item is unknown until it is alone in a shard.
// The second half usually becomes a new shard; while the stage takes a sample, the shard shrinks to a single item instead.
func (e shardEdit) bisect() bool {
	if e.sh.extra().Taken != nil || !e.spec.TakesAllItems() {
		return false
	}
	r, _ := e.j.RangeOf(e.i, e.k)
	if e.commandMayBeWrong() && e.st.Len() >= e.initialBatchCount()+bisectionsBeforeSampling {
		e.shrinkToItem(e.pickSampleItem(r))
	} else {
		e.splitOffTail(r.Start + (r.Len()+1)/2)
	}
	if left, _ := e.j.RangeOf(e.i, e.k); left == r {
		return false
	}
	e.noteRepeat(WarnRanAgain, r)
	e.updateExtra(func(x *Extra) { x.Saved, x.Outputs = nil, nil }) // they may be of any part
	return true
}

// commandMayBeWrong reports whether the stage should try single items as a sample: takesSample is true, no shard has succeeded yet, and no sample
// has stopped the stage before.
func (e stageEdit) commandMayBeWrong() bool {
	if e.st.Counts[task.ShardSucceeded] > 0 || e.st.GaveUp {
		return false
	}
	return e.j.takesSample(e.i) && e.s.Nodes.allHave(sampling)
}

// takesSample reports whether a stage qualifies for sampling: it has a long list in batches that get all their items at once, needs every item to
// succeed, and is not stopping.
func (j *Job) takesSample(stage int) bool {
	st, spec := &j.Stages[stage], &j.Spec.Stages[stage]
	if spec.Size == 0 || st.Asked || !spec.TakesAllItems() {
		return false
	}
	if st.Stopping || j.Stops(stage) {
		return false
	}
	items := j.Span(stage).End
	return items > maxUnsampledItems && spec.Success.Needed(items) == items
}

// initialBatchCount returns how many shards the stage had before any was split.
func (e stageEdit) initialBatchCount() int { return e.spec.ShardsFor(len(e.j.Items(e.i))) }

// pickSampleItem picks an item of the failed batch r to run alone, which shows whether all items fail. It returns the position in the whole list.
// Both ends of the list are tried, because bad items often come first or last.
// The other picks are scattered by a hash, so that they do not fall in step with a list in which, say, every fourth item is bad.
func (e shardEdit) pickSampleItem(r task.ShardRange) int64 {
	switch {
	case r.Start == 0:
		return 0
	case r.End == e.j.Span(e.i).End:
		return r.End - 1
	}
	const golden = 0x9e3779b97f4a7c15 // Fibonacci hashing
	return r.Start + int64(uint64(e.k)*golden>>32)*r.Len()>>32
}

// shrinkToItem reduces the shard to the item at position. The items before and after it move into new pending shards, as far as the ledger has
// room.
func (e shardEdit) shrinkToItem(position int64) {
	e.splitOffTail(position + 1)
	if r, _ := e.j.RangeOf(e.i, e.k); position > r.Start && e.maySplit() {
		e.splitRange(task.ShardRange{Start: position, End: r.End}, task.ShardRange{Start: r.Start, End: position}).enqueue()
	}
}

// allSampleShards reports whether f is true for every shard of the sample. It returns false if the sample is incomplete, or if a failed sample
// would not stop the stage. The sample is the shards with the lowest numbers and not the first to end, because a failure is often much quicker
// than a success.
func (e stageEdit) allSampleShards(f func(*Shard) bool) bool {
	if !e.commandMayBeWrong() || e.s.Nodes.allHave(tryingEveryItem) {
		return false
	}
	for k := e.initialBatchCount() + sampleParts - 1; k >= 0; k-- {
		if k >= e.st.Len() || !f(e.st.At(k)) {
			return false
		}
	}
	return true
}

// sampleRetryDelay returns how long a failed batch should wait instead of being bisected, or 0 if it need not wait. It waits if every shard of
// the sample has failed, but some of them have attempts left.
func (e shardEdit) sampleRetryDelay() task.Millis {
	wait, retries := task.Second, false
	failed := func(sh *Shard) bool {
		if sh.State == task.ShardPending {
			wait = max(wait, sh.Due.Sub(e.s.Clock))
		}
		retries = retries || !sh.State.Done()
		return sh.Fails > 0
	}
	if r, _ := e.j.RangeOf(e.i, e.k); r.Len() > 1 && e.sh.Fails == 0 && e.allSampleShards(failed) && retries {
		return wait
	}
	return 0
}

// stopIfSampleFailed stops a stage whose whole sample has failed permanently.
func (e stageEdit) stopIfSampleFailed() {
	if e.st.Counts[task.ShardPending] > 0 && e.allSampleShards(func(sh *Shard) bool { return sh.State == task.ShardFailed }) {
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

// Batches that change their item files.
//
// Bisection must not give a command the files that it has already changed. A command such as mogrify works in place, continues after a bad file,
// and fails at its end. It is unknown whether it has finished the files that it has changed, so those items fail too.

// changedReason is the reason in the audit event of an item that fails because a failed batch has changed its file. Apply stores it, so the words
// must stay.
const changedReason = "the file has changed during a batch that failed; a retry may change it again"

// ChangedByBatch reports whether the shard has failed because a failed batch has changed its file. It may have no attempt of its own.
func (sh *Shard) ChangedByBatch() bool { return sh.extra().ChangedByBatch }

// FailedBatch returns the original range of the shard's failed attempt, if some of those items have since been split off into other shards.
// Otherwise it returns nil.
func (sh *Shard) FailedBatch() *task.ShardRange { return sh.extra().FailedBatch }

// changedItems returns the positions of the items that must fail because the failed batch has changed their files. They are the reported
// positions within the shard's range, sorted and without duplicates. It returns nil if the batch would not be bisected, or if its stage allows
// repeats.
func (e shardEdit) changedItems(reported []int64) []int64 {
	r := e.positions()
	wouldBeBisected := r.Len() > 1 && e.sh.extra().Taken == nil && !e.isStopping()
	if len(reported) == 0 || !wouldBeBisected || !e.spec.ProtectsItemFiles() {
		return nil
	}
	var sorted []int64 = slices.Sorted(slices.Values(reported))
	return without(slices.Compact(sorted), func(at int64) bool { return at < r.Start || at >= r.End })
}

// failChanged ends the failed attempt of a batch that has changed the item files at the given positions. The shard shrinks to the first changed
// item, and fails. Each other changed item fails in a shard of its own, and the items between them become new pending batches. If the ledger has
// no room to split a part, that whole part fails. It returns an editor that replaces e.
func (e shardEdit) failChanged(o task.Outcome, changed []int64) shardEdit {
	firstNew := e.st.Len()
	batch := e.positions()
	e.splitAround(changed)
	for k := firstNew; k < e.st.Len(); k++ {
		e.shard(k).failOrEnqueuePart(changed)
	}
	e = e.shard(e.k)
	e.markChanged()
	e.updateExtra(func(x *Extra) { x.Saved, x.Outputs = nil, nil }) // they may be of any part
	if e.positions() != batch && e.s.Nodes.allHave(namingFailedBatches) {
		e.updateExtra(func(x *Extra) { x.FailedBatch = &batch })
	}
	e.endWithoutSuccess(o, true, task.ShardFailed, 0)
	return e
}

// splitAround splits the shard so that each of the sorted positions is alone in a shard. The shard keeps the first position. The new shards are
// not enqueued. e is not valid afterwards.
func (e shardEdit) splitAround(positions []int64) {
	rest := e.reserveForSplit()
	if r := rest.positions(); positions[0] > r.Start && e.maySplit() {
		rest.splitRange(task.ShardRange{Start: positions[0], End: r.End}, task.ShardRange{Start: r.Start, End: positions[0]})
	}
	cut := func(at int64) {
		if r := rest.positions(); r.Start < at && at < r.End && e.maySplit() {
			rest = rest.reserveForSplit().splitRange(task.ShardRange{Start: r.Start, End: at}, task.ShardRange{Start: at, End: r.End})
		}
	}
	for _, at := range positions {
		cut(at)
		cut(at + 1)
	}
}

// failOrEnqueuePart fails a shard that was just split off from a batch if it contains one of the changed positions, and enqueues it otherwise.
func (e shardEdit) failOrEnqueuePart(changed []int64) {
	r := e.positions()
	next, _ := slices.BinarySearch(changed, r.Start)
	if next == len(changed) || changed[next] >= r.End {
		e.noteRepeat(WarnRanAgain, r)
		e.enqueue()
		return
	}
	e.setShardState(task.ShardFailed)
	e.markChanged()
	e.sh.Ended = e.s.Clock
	e.emit(task.EventShardState, task.Event{From: "pending", To: "failed", Reason: changedReason})
}

// markChanged sets the shard's ChangedByBatch mark, and counts one failure.
func (e shardEdit) markChanged() {
	e.sh.Fails = increment(e.sh.Fails)
	e.updateExtra(func(x *Extra) { x.ChangedByBatch = true })
}
