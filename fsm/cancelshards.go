package fsm

import (
	"slices"

	"lanjobs/task"
	"lanjobs/task/text/paste"
)

// This file cancels some shards of a job while the others go on. See "a cancelled task stays stopped" in cli/tests/rules/LAWS.md.

// CancelShards is the command with which a person cancels shards. A pending one fails at once. A leased one is marked, and keeps its lease
// until its attempt has ended, so that a retry cannot start it a second time while it still runs.
type CancelShards struct {
	RequestID task.RequestID
	Job       task.JobID
	Stage     string
	Shards    []task.Range
	Fence     task.Fence  // if set, the command is refused unless this is the latest attempt of its only shard
	Grace     task.Millis // as in CancelJob
	Reason    string
	By        string
}

// Cancel is the mark of a shard that a person has cancelled. A success or a retry removes it.
type Cancel struct {
	By    string      // as in Job.By
	Grace task.Millis // as in CancelJob
	Fence task.Fence  // the attempt that was stopped; 0 if the shard was waiting
}

// cancelWeight is the number of bytes counted for a Cancel, without its text.
const cancelWeight = 32

// Needs returns task.CancellingTasks.
func (*CancelShards) Needs() task.Feature { return task.CancellingTasks }

func (c *CancelShards) apply(s *State) Result {
	j, done := s.jobForRequest(c.Job, c.RequestID)
	if done != nil {
		return *done
	}
	if problem := c.Check(s, j); problem != nil {
		return Result{Err: problem}
	}
	e := s.editFor(j, c.RequestID).stage(j.Spec.Stage(c.Stage)) // even if nothing changes: a delayed duplicate must not stop a retry
	mark := Cancel{By: clipText(c.By), Grace: clampDuration(c.Grace)}
	var changed, failed []int
	for _, k := range c.Numbers(e.j) {
		switch state := e.st.At(k).State; {
		case e.st.State != task.StageOpen || state.Done():
		case state == task.ShardPending:
			e.shard(k).cancelWaiting(mark)
			changed = append(changed, k)
			failed = append(failed, k)
		case e.shard(k).cancelLeased(mark):
			changed = append(changed, k)
		}
	}
	if len(changed) == 0 {
		return Result{Job: j.ID, Existed: true}
	}
	e.emit(task.EventShardCancel, task.Event{Shards: task.FormatRanges(changed), Reason: clipText(c.Reason), By: mark.By})
	if len(failed) > 0 {
		e.emit(task.EventShardState, task.Event{Shards: task.FormatRanges(failed), From: "pending", To: "failed", Reason: task.CancelledBy(mark.By)})
	}
	e.endIfDone()
	e.refreshReady()
	return Result{Job: j.ID}
}

// Check returns the error with which the ledger would refuse the command.
func (c *CancelShards) Check(s *State, j *Job) *task.Problem {
	stage := j.Spec.Stage(c.Stage)
	if stage < 0 {
		return problemf(task.ErrNotFound, "", "job %s has no stage %q", j.ID, clipID(c.Stage))
	}
	st := &j.Stages[stage]
	if st.State == task.StageWaiting {
		return problemf(task.ErrConflict, "Cancel them when that stage runs, or cancel the whole job: "+paste.Command("lanjobs cancel %s", j.ID),
			"stage %s of job %s has not started, so its tasks cannot be cancelled yet", c.Stage, j.ID)
	}
	isMissing := func(r task.Range) bool { return r.First < 0 || r.Last < r.First || r.Last >= st.Len() }
	if len(c.Shards) == 0 || slices.ContainsFunc(c.Shards, isMissing) {
		return problemf(task.ErrInvalid, "", "name the tasks to cancel by their numbers; stage %s of job %s has %d", c.Stage, j.ID, st.Len())
	}
	if problem := c.checkFence(j, st); problem != nil {
		return problem
	}
	var waiting int64 // a full ledger must not keep anybody from stopping a task that runs
	for _, k := range c.Numbers(j) {
		if st.State == task.StageOpen && st.At(k).State == task.ShardPending {
			waiting++
		}
	}
	return s.checkSpace(waiting * (cancelWeight + int64(len(clipText(c.By)))))
}

func (c *CancelShards) checkFence(j *Job, st *Stage) *task.Problem {
	first := c.Shards[0]
	switch {
	case c.Fence == 0:
	case len(c.Shards) > 1 || first.First != first.Last:
		return problemf(task.ErrInvalid, "", "a fence belongs to one task, but several are named")
	case st.At(first.First).Fence != c.Fence:
		return problemf(task.ErrConflict, "Look at the task again: "+paste.Command("lanjobs show %s/%s/%d", j.ID, c.Stage, first.First),
			"that attempt of the task has ended, and a later one has started. Nothing was cancelled")
	}
	return nil
}

// Numbers returns the existing shards that the command names, in ascending order and each once. The job must have its stage.
func (c *CancelShards) Numbers(j *Job) (numbers []int) {
	for _, r := range within(c.Shards, j.Stages[j.Spec.Stage(c.Stage)].Len()) {
		for k := r.First; k <= r.Last; k++ {
			numbers = append(numbers, k)
		}
	}
	return numbers
}

// cancelWaiting fails a pending shard.
func (e shardEdit) cancelWaiting(mark Cancel) {
	e.dequeue()
	e.change(func(x *Extra) {
		x.Cancel = &mark
		x.stopGoingBack()
	})
	e.sh.Ended = e.s.Clock
	e.move(task.ShardFailed)
}

// cancelLeased marks a leased shard, and reports whether that has changed anything. A second cancel can only shorten the grace period.
func (e shardEdit) cancelLeased(mark Cancel) bool {
	if earlier := e.sh.Cancel(); earlier != nil {
		isShorter := mark.Grace > 0 && mark.Grace < e.j.graceOf(e.i, earlier.Grace)
		if !isShorter {
			return false
		}
		mark.By = earlier.By
	}
	mark.Fence = e.sh.Fence
	e.change(func(x *Extra) { x.Cancel = &mark })
	e.withRoom().isolate() // at once, or a batch that outlives SIGTERM would take an item that nobody has cancelled
	return true
}

// graceOf returns the grace period that a cancel gives the tasks of a stage.
func (j *Job) graceOf(stage int, named task.Millis) task.Millis {
	if named == 0 {
		return j.Spec.Stages[stage].Lease.StopGrace
	}
	return named
}

// failCancelled ends a shard that is marked as cancelled, however its attempt has ended. The shard fails without a retry, or is cancelled
// if its job or stage stops. It returns an editor that replaces e.
func (e shardEdit) failCancelled(o task.Outcome, printed *task.Printed) shardEdit {
	e = e.withRoom()
	e.keepFinished(o.End, task.VerdictPermanent, printed)
	e.isolate()
	e.change((*Extra).stopGoingBack)
	to := task.ShardFailed
	if e.j.Stops(e.i) || e.st.Stopping {
		to = task.ShardCancelled
	}
	e.endWithoutSuccess(o, false, to, 0)
	return e
}

// Cancel returns the mark of a shard that a person has cancelled alone, or nil. The shard may still be stopping.
func (sh *Shard) Cancel() *Cancel { return sh.extra().Cancel }

// WasOnlyStopped reports whether the shard was cancelled, alone, with its job or by fail_fast, without an attempt that has failed.
func (sh *Shard) WasOnlyStopped() bool {
	isCancelled := sh.State == task.ShardCancelled || sh.State == task.ShardFailed && sh.WasCancelled()
	return isCancelled && sh.Fails == 0
}

// WasCancelled reports whether a person has cancelled the shard alone, and nobody has retried it since.
func (sh *Shard) WasCancelled() bool { return sh.Cancel() != nil }

// cancelledWork counts the failed shards of a stage that a person has cancelled.
type cancelledWork struct {
	shards  int64
	items   int64 // the lengths of their ranges
	excused int64 // how many of their items have an excuse
}

// countCancelled is the part of count for such a shard. Its mark must not change while it is failed.
func (e shardEdit) countCancelled(by int64) {
	r, _ := e.j.RangeOf(e.i, e.k)
	e.st.cancelled.shards += by
	e.st.cancelled.items += by * r.Len()
	e.st.cancelled.excused += by * e.j.excusedItems(e.i, e.k)
}

// lostByCancel returns how much of lostWork a person has cancelled, without the items that have an excuse.
func (j *Job) lostByCancel(stage int) int64 {
	cancelled := j.Stages[stage].cancelled
	if j.Span(stage) != nil && j.Batched(stage) {
		return cancelled.items - cancelled.excused
	}
	return cancelled.shards - cancelled.excused
}

// FailedOnlyByCancel reports whether the job has failures, and each of them is a shard that a person has cancelled.
func (j *Job) FailedOnlyByCancel() bool {
	found := false
	for i := range j.Stages {
		st := &j.Stages[i]
		failed := int64(st.Counts[task.ShardFailed])
		failedWithoutShard := st.State == task.StageFailed && failed == 0
		if failed > st.cancelled.shards || failedWithoutShard {
			return false
		}
		found = found || failed > 0
	}
	return found && j.State != task.JobExpired
}

// CancelledItems returns how many items or numbers fail with a cancelled shard. It is 1 for a shard that has no range.
func (j *Job) CancelledItems(stage, shard int) int64 {
	r, ranged := j.RangeOf(stage, shard)
	finishedItemsStay := j.Shard(stage, shard).extra().Taken != nil && j.Spec.Stages[stage].ShardKey == ""
	if !ranged || finishedItemsStay {
		return 1
	}
	return r.Len()
}

// BestOutcome returns how much of a stage can still succeed without a retry, and how much must. It counts like Tally.
func (j *Job) BestOutcome(stage int) (most, needed int64) {
	st := &j.Stages[stage]
	lost, total := j.lostWork(stage)
	excused := st.lostExcused
	for k := range st.Len() {
		if sh := st.At(k); !sh.State.Leased() || !sh.WasCancelled() {
			continue
		}
		hit := int64(1)
		if j.Batched(stage) {
			hit = j.CancelledItems(stage, k)
		}
		lost += hit
		excused += min(hit, j.excusedItems(stage, k))
	}
	return total - lost, j.Spec.Stages[stage].Success.Needed(total - excused)
}

// storesCancels reports whether the job has something that needs task.CancellingTasks or task.CancelledFiles.
func (j *Job) storesCancels() bool {
	isMarked := func(sh *Shard) bool { return sh.WasCancelled() || sh.extra().Coming != nil }
	return j.KeepsFiles || j.hasShard(isMarked)
}
