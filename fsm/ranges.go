package fsm

import (
	"cmp"
	"strconv"

	"lanjobs/task"
)

// This file splits the range of a shard in two, so that an idle machine can take over part of a running shard (work stealing). Batches use the
// same functions to split off items.

// Cursor is the command that records a task's progress through its range of numbers. The Cursor field is the first number that the task has not
// started. Result.Range returns the shard's current range, which is shorter if the shard was split.
type Cursor struct {
	Ref       task.ShardRef
	Fence     task.Fence
	Cursor    int64
	RequestID task.RequestID
	Timed     bool `wire:"later"` // record the attempt's Pace
}

// apply records how far a task has come in its range of numbers. If a split was requested, the second half of the remaining range becomes a
// new shard, and the result tells the task its new end.
//
// A shard is split only when its position advances. A duplicate or delayed position may be stale, and the task may already have begun the part
// that would be split off.
func (c *Cursor) apply(s *State) Result {
	if problem := checkRequest(c.RequestID); problem != nil {
		return Result{Err: problem}
	}
	e, problem := s.editWithFence(c.Ref, c.Fence, "cursor")
	if problem != nil {
		return Result{Err: problem}
	}
	r, ranged := e.j.RangeOf(e.i, e.k)
	if !ranged || e.spec.Range == nil {
		return refuse(task.ErrInvalid, "", "stage %s has no range", e.spec.Name)
	}
	if c.Cursor < r.Start || c.Cursor > r.End {
		return refuse(task.ErrInvalid, "", "the reported position %d is outside the task's range, %d up to %d", c.Cursor, r.Start, r.End)
	}
	x := e.sh.extra()
	if x.HasCursor && c.Cursor <= x.Cursor {
		return Result{Range: r, Existed: true}
	}
	wanted := x.SplitWanted
	e.updateExtra(func(x *Extra) {
		x.Cursor = c.Cursor
		x.HasCursor = true
		x.SplitWanted = false
		if c.Timed {
			x.Pace = cmp.Or(x.Pace, &Pace{s.Clock, c.Cursor})
		}
	})
	e.emit(task.EventShardCursor, task.Event{Reason: strconv.FormatInt(c.Cursor, 10)})
	if wanted {
		r = e.splitRemaining()
	}
	return Result{Range: r}
}

// splitRemaining moves the second half of a running shard's remaining range into a new shard, if limits allow. It returns the range that the shard
// keeps.
func (e shardEdit) splitRemaining() task.ShardRange {
	if left, ok := e.j.Splittable(e.i, e.k); ok {
		e = e.reserveForSplit()
		e.splitOffTail(e.sh.Extra.Cursor + (left+1)/2)
	}
	r, _ := e.j.RangeOf(e.i, e.k)
	return r
}

// reserveForSplit reserves capacity for two more shards, and returns an editor that replaces e and stays valid through two splits. Without the
// reserve, adding a shard may reallocate the records.
func (e shardEdit) reserveForSplit() shardEdit {
	if e.j.Span(e.i) != nil {
		e.st.shards.Reserve(2)
	}
	return e.shard(e.k)
}

// splitOffTail moves the part of the shard's range that starts at from into a new shard that is ready to run, and reports whether it did. It does
// nothing if that part is empty, the job or stage is stopping, or maySplit is false.
func (e shardEdit) splitOffTail(from int64) bool {
	r, _ := e.j.RangeOf(e.i, e.k)
	if from >= r.End || e.isStopping() || !e.maySplit() {
		return false
	}
	e.splitRange(task.ShardRange{Start: r.Start, End: from}, task.ShardRange{Start: from, End: r.End}).enqueue()
	e.refreshReady()
	return true
}

// maySplit reports whether a shard of the stage may be split: the limits must allow another shard, and the stage must have no shard_key, because
// a deduplication key covers the whole range of its shard.
func (e stageEdit) maySplit() bool {
	return e.spec.ShardKey == "" && e.j.shardCount() < task.MaxShards && e.s.Jobs.shards < maxTotalShards && e.s.checkSpace(2*rangeWeight) == nil
}

// splitRange shrinks the shard's range to keep, and creates a new shard with the range give. It returns an editor for the new shard, which is
// pending but not enqueued. e must come from reserveForSplit.
func (e shardEdit) splitRange(keep, give task.ShardRange) shardEdit {
	part := e.st.Len()
	e.st.shards.Push(Shard{})
	e.st.ready.Grow(e.st.Len())
	e.st.Counts[task.ShardPending]++
	e.s.Jobs.shards++
	fresh := e.shard(part)
	e.updateExtra(func(x *Extra) { x.Range = &keep })
	fresh.updateExtra(func(x *Extra) { x.Range = &give })
	e.emit(task.EventShardSplit, task.Event{To: itoa(part),
		Reason: "the range from " + strconv.FormatInt(give.Start, 10) + " up to " + strconv.FormatInt(give.End, 10) + " moved to the new shard " + itoa(part)})
	return fresh
}

// rangeWeight is the number of bytes counted for a split shard's range.
const rangeWeight = 16

// SplitShard is the command that asks for a running shard's range to be split when its task next reports progress. The shard of a task that takes
// its items one by one is split at once.
type SplitShard struct {
	Ref   task.ShardRef
	Fence task.Fence
}

// apply marks a shard for splitting. Its task must have reported progress before, because only such tasks notice that their range shrinks.
func (c *SplitShard) apply(s *State) Result {
	l := s.Leases.Get(c.Fence)
	if l == nil || l.Ref != c.Ref {
		return refuse(task.ErrConflict, "", "the task cannot be split because its lease has ended")
	}
	j := s.Jobs.BySeq(l.Seq)
	if j.Shard(c.Ref.Stage, c.Ref.Shard).extra().SplitWanted {
		return Result{Existed: true}
	}
	if _, ok := j.Splittable(c.Ref.Stage, c.Ref.Shard); !ok {
		return refuse(task.ErrConflict, "", "task %d of job %s cannot be split: it has not reported progress, or too little work is left", c.Ref.Shard, j.ID)
	}
	if e := s.editLeased(l); e.sh.Extra.Taken != nil { // its task starts nothing that it was not given
		e.splitRemaining()
	} else {
		e.updateExtra(func(x *Extra) { x.SplitWanted = true })
	}
	return Result{}
}
