package fsm

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"lanjobs/task"
)

// Taken is the progress of an attempt that takes its items one by one. It is replaced by a copy on every change.
type Taken struct {
	Current int64 // the position of the current item; all before it are finished
	// What the finished items have produced. An output has the values of all of them, each on its own lines.
	Results []task.File
	Outputs []task.KV
	Reports []task.File `wire:"later"`
}

// Pace records when an attempt first told its position, which is when its start-up ended.
type Pace struct {
	Began    task.Instant
	Position int64
}

// Next is the command with which a task finishes the current item and takes another. It requires a valid lease, and is idempotent because
// it names the position. See "each item counts once" in cli/tests/rules/LAWS.md.
type Next struct {
	Ref   task.ShardRef
	Fence task.Fence
	Step  task.Step
}

// Needs returns task.NextItem.
func (*Next) Needs() task.Feature { return task.NextItem }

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

// firstUnstarted returns the first position of a shard's range that its task has not started, as far as it has told.
func (x *Extra) firstUnstarted(r task.ShardRange) int64 {
	if x.HasCursor {
		return x.Cursor
	}
	return r.Start
}

// finishItem changes x, a copy of the shard's record, so that the current item is finished with all that it has produced.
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

// joinOutputs returns the outputs of earlier items together with those of a later one.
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

// finishedItems returns what the finished items of a running attempt have produced.
func (x *Extra) finishedItems() *Taken { return cmp.Or(x.Taken, &nothingTaken) }

var nothingTaken Taken

// hasUntakenItems reports whether the shard's task has not got all its items, so that it cannot have succeeded.
func (e shardEdit) hasUntakenItems() bool {
	r, _ := e.j.RangeOf(e.i, e.k)
	if taken := e.sh.extra().Taken; taken != nil {
		return taken.Current+1 < r.End
	}
	return e.spec.Size > 0 && !e.spec.TakesAllItems()
}

// splitOffFinishedItems moves the items that an unsuccessful attempt has finished into a new shard, which has succeeded. The shard itself starts
// at the current item from now on, and its earlier failures, which were not about that item, no longer count.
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
	printsAgain := e.mustRerunForOutput(end, verdict, printed != nil)
	if printsAgain && e.spec.StartsOnce() {
		done.failForLostOutput()
		return
	}
	if printsAgain {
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

// mustRerunForOutput reports whether the finished items of an unsuccessful attempt must run again, because their output is the job's result and
// the log does not have exactly that. A killed program takes its buffer with it, and what the current item has printed would appear twice.
func (e shardEdit) mustRerunForOutput(end task.End, verdict task.Verdict, outputKnown bool) bool {
	if e.j.Spec.Reader != task.ReaderInOrder || e.j.Stops(e.i) || e.st.Stopping {
		return false
	}
	counted := verdict == task.VerdictRetry || verdict == task.VerdictElsewhere
	itemDies := verdict == task.VerdictPermanent || counted && e.spec.Retry.Attempts <= 1
	return !end.ByItself() || !itemDies && !outputKnown
}

// appendAttempt returns a history with one more attempt, and without the oldest beyond a limit. With output in order, an attempt that has
// finished items stays, because readers find their output through it.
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

// isolateCurrentItem moves the items after the current one into a new shard, so that they do not fail or wait with it.
func (e shardEdit) isolateCurrentItem() {
	if taken := e.sh.extra().Taken; taken != nil {
		e.splitOffTail(taken.Current + 1)
	}
}

// Batched reports whether people count a stage's items or numbers instead of its shards.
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

// ShardsWithItem returns the shards that have an item, in order, among the stages that inStage selects. If no item is exactly name, it
// returns the shards that have a file of that name in some folder.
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

// Place returns where a shard's work begins in the list or range of its stage.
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
	In    [task.ShardStates]int64
	Waits int64 // how many of the pending wait for their retry time
	Total int64
}

// Tally counts the stage's shards.
func (st *Stage) Tally() Tally {
	t := Tally{Waits: int64(st.Waits), Total: int64(st.Len())}
	for state, n := range st.Counts {
		t.In[state] = int64(n)
	}
	return t
}

// Tally counts the items of a Batched stage, and the shards of any other. Of a batch that takes its items one by one, only the current item
// is running.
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

// lostWork returns how much of a stage has failed or was cancelled, and its total. It counts like Tally, but reads no shard.
func (j *Job) lostWork(stage int) (lost, total int64) {
	st := &j.Stages[stage]
	if span := j.Span(stage); span != nil && j.Batched(stage) {
		return st.lostItems, span.End - span.Start
	}
	return int64(st.Counts[task.ShardFailed] + st.Counts[task.ShardCancelled]), int64(st.Len())
}

// Accepted returns the results of a shard that has succeeded, or those of the finished items of a batch that still runs.
func (sh *Shard) Accepted() []task.File {
	if sh.State.Leased() {
		return sh.extra().finishedItems().Results
	}
	return sh.Results()
}

// ShardWithResult returns the number of the shard that now has a result of the given shard. That is another shard if the attempt has failed or moved
// since, because its finished items then become a new shard.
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

// DoneIn returns the shard whose attempt finished the items of this one, or nil if this shard has done its work itself.
func (sh *Shard) DoneIn() *int { return sh.extra().DoneIn }

// Printed returns which output of the attempt in DoneIn belongs to this shard, or nil if that is unknown.
func (sh *Shard) Printed() *task.Printed {
	if sh.DoneIn() == nil {
		return nil
	}
	return sh.Extra.Printed
}

// batchLevel returns the level that a job needs for Stage.GaveUp and Extra.Printed, or 0.
func (j *Job) batchLevel() (level int) {
	for i := range j.Stages {
		st := &j.Stages[i]
		if st.GaveUp {
			level = max(level, sampling.Level)
		}
		for k := 0; st.Asked && k < st.Len(); k++ {
			if st.At(k).Printed() != nil {
				level = max(level, task.ItemOutput.Level)
			}
		}
	}
	return level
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

// This file finds the bad items of batches that get all their items at once, and notices a command that fails for nearly every item.

// sampling is the feature that a stage without any success tries single items. At exactly this level, it stops if they all fail.
var sampling = task.Feature{Level: 7}

// tryingEveryItem is the feature that a failed sample stops nothing, because the few good items of a list may be the ones that matter.
var tryingEveryItem = task.Feature{Level: 8}

// These numbers change what Apply does, so they are fixed.
const (
	maxUnsampledItems        = 200 // a list of up to this many items takes no sample
	bisectionsBeforeSampling = 16  // how often batches are halved before single items are picked
	sampleParts              = 48  // the sample has one item of each batch, and one of each of this many parts that were cut from them
)

// bisect divides a failed shard that got all its items at once, and reports whether it did. Nobody knows which item is to blame until one
// is alone.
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
	return items > maxUnsampledItems && spec.Success.Needed(items) == items
}

// initialBatchCount returns how many shards the stage had at first.
func (e stageEdit) initialBatchCount() int { return e.spec.ShardsFor(len(e.j.Items(e.i))) }

// pickSampleItem returns the item of a range to try alone. Both ends of the list are tried, because bad items often come first or last. The other
// picks are scattered, so that they do not fall in step with a list in which, say, every fourth item is bad.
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

// shrinkToItem moves the items before and after a position into new shards, as far as the ledger has room.
func (e shardEdit) shrinkToItem(position int64) {
	e.splitOffTail(position + 1)
	if r, _ := e.j.RangeOf(e.i, e.k); position > r.Start && e.maySplit() {
		e.splitRange(task.ShardRange{Start: position, End: r.End}, task.ShardRange{Start: r.Start, End: position}).enqueue()
	}
}

// allSampleShards reports whether a failed sample would stop the stage, and f is true for each shard of the sample. These are fixed shards and
// not the first that end, because a failure is often much quicker than a success.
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

// sampleRetryDelay returns how long a failed batch waits undivided, because the whole sample has failed but has attempts left. It
// returns 0 if the batch need not wait.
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
	r := e.positions()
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

// splitAround divides the shard so that each of the sorted positions is alone in a shard. The shard keeps the first. e is not valid afterwards.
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

// failOrEnqueuePart fails a new part of a batch if it has a changed item, and otherwise lets it run.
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

func (e shardEdit) markChanged() {
	e.sh.Fails = increment(e.sh.Fails)
	e.updateExtra(func(x *Extra) { x.ChangedByBatch = true })
}
