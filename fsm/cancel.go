package fsm

import (
	"slices"

	"lanjobs/task"
	"lanjobs/task/text/paste"
)

// This file cancels whole jobs (CancelJob) and single shards (CancelShards), and keeps the files of cancelled attempts (KeepFiles).

// CancelJob is the command that cancels a job.
type CancelJob struct {
	Job       task.JobID
	Grace     task.Millis // how long running tasks get to exit; 0 uses the stage's setting
	Reason    string
	By        string
	RequestID task.RequestID

	// Automatic is true if a command has cancelled the job without being asked to. Its tasks then keep no files. Level 13.
	Automatic bool `wire:"later"`
}

// apply cancels the pending shards and marks the running ones to be stopped. A second cancel stops the job's cleanup stages if only they are
// left, and otherwise can only shorten the grace period.
func (c *CancelJob) apply(s *State) Result {
	j, done := s.jobForRequest(c.Job, c.RequestID)
	if done != nil {
		return *done
	}
	e := s.editFor(j, c.RequestID) // always record the request id, so that a delayed duplicate cannot cancel the job after a retry
	onlyClosing := e.j.Closing && !e.j.hasUnfinishedStage(false)
	if e.j.State.Final() {
		return Result{Job: j.ID, Existed: true}
	}
	if e.j.Cancelling && !onlyClosing {
		return c.shortenGrace(e)
	}
	reason, by := clipText(c.Reason), clipText(c.By)
	if onlyClosing {
		e.j.CancelGrace = clampDuration(c.Grace)
		e.setKeepsFiles(!c.Automatic)
		e.emit(task.EventJobCancel, task.Event{Reason: reason, By: by})
		e.stopCleanup()
		return Result{Job: j.ID}
	}
	e.cancel(cancellation{kind: task.EventJobCancel, reason: reason, by: by, grace: clampDuration(c.Grace), keepsFiles: !c.Automatic})
	return Result{Job: j.ID}
}

// cancellation says why and how a job is stopped.
type cancellation struct {
	kind       task.EventKind
	reason     string
	by         string
	grace      task.Millis
	keepsFiles bool
}

// cancel marks the job as being cancelled, and stops its stages. Its cleanup stages still run if sparesCleanup says so.
func (e jobEdit) cancel(c cancellation) {
	j := e.j
	j.Cancelling = true
	j.CancelGrace = c.grace
	j.CancelReason = c.reason
	if e.s.Nodes.allHave(namingWhoCancelled) {
		j.CancelledBy = c.by
	}
	e.setKeepsFiles(c.keepsFiles)
	e.recordStoppedLauncher()
	e.emit(c.kind, task.Event{Reason: c.reason, By: c.by})
	j.Closing = e.sparesCleanup()
	if j.Closing {
		j.Paused, j.StartedUptime = false, e.s.Uptime
		e.s.Jobs.addExpiryTimer(j)
	}
	e.stopStages()
}

// setKeepsFiles records whether the stopped tasks of a cancelled job keep their files. It stores false if the job has no result files, or if a
// member is too old.
func (e jobEdit) setKeepsFiles(keeps bool) {
	mayHaveFiles := e.j.Spec.HasResults() || e.j.Spec.IsLauncher() // a launcher passes it on to its children
	e.j.KeepsFiles = keeps && mayHaveFiles && e.s.Nodes.allHave(task.CancelledFiles)
}

// stopCleanup stops the cleanup stages of a job that is already being cancelled.
func (e jobEdit) stopCleanup() {
	e.j.Closing = false
	e.stopStages()
}

// stopStages cancels the pending shards of a cancelled job, except in cleanup stages that may still run. It then ends the stages that have no
// running shard, and opens the cleanup stages that can start.
func (e jobEdit) stopStages() {
	for i := range e.j.Stages { // cancel all stages first, so that ending one stage does not start the next
		if e.j.Stops(i) {
			e.stage(i).cancelPending()
		}
	}
	for i := range e.j.Stages {
		e.stage(i).endIfDone()
	}
	e.openStages()
}

// Cancelling single shards.
//
// The other shards of the job continue. See "a cancelled task stays stopped" in docs/internals/laws.md.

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

// apply fails the named shards that are pending, and marks the leased ones to be stopped. Result.Existed is true if nothing has changed.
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
			e.shard(k).failPendingAsCancelled(mark)
			changed = append(changed, k)
			failed = append(failed, k)
		case e.shard(k).markCancelled(mark):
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

// Check returns the error with which the ledger would refuse the command, or nil. It changes nothing.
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

// checkFence returns an error if the command has a fence, but names several shards, or the fence is not that of the shard's latest attempt.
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

// Numbers returns the numbers of the existing shards that the command names, sorted and without duplicates. The stage c.Stage must exist in j.
func (c *CancelShards) Numbers(j *Job) (numbers []int) {
	for _, r := range normalizeRanges(c.Shards, j.Stages[j.Spec.Stage(c.Stage)].Len()) {
		for k := r.First; k <= r.Last; k++ {
			numbers = append(numbers, k)
		}
	}
	return numbers
}

// failPendingAsCancelled takes a pending shard out of the ready set, and fails it with the given cancel mark.
func (e shardEdit) failPendingAsCancelled(mark Cancel) {
	e.dequeue()
	e.updateExtra(func(x *Extra) {
		x.Cancel = &mark
		x.stopFallingBack()
	})
	e.sh.Ended = e.s.Clock
	e.setShardState(task.ShardFailed)
}

// markCancelled puts the cancel mark on a leased shard, so that its task is stopped, and reports whether anything has changed. A second cancel
// can only shorten the grace period.
func (e shardEdit) markCancelled(mark Cancel) bool {
	if earlier := e.sh.Cancel(); earlier != nil {
		isShorter := mark.Grace > 0 && mark.Grace < e.j.effectiveGrace(e.i, earlier.Grace)
		if !isShorter {
			return false
		}
		mark.By = earlier.By
	}
	mark.Fence = e.sh.Fence
	e.updateExtra(func(x *Extra) { x.Cancel = &mark })
	e.reserveForSplit().isolateCurrentItem() // at once, or a batch that outlives SIGTERM would take an item that nobody has cancelled
	return true
}

// effectiveGrace returns the grace period that a cancel gives the tasks of a stage: requested, or the stage's stop_grace if requested is 0.
func (j *Job) effectiveGrace(stage int, requested task.Millis) task.Millis {
	if requested == 0 {
		return j.Spec.Stages[stage].Lease.StopGrace
	}
	return requested
}

// failCancelled ends the unsuccessful attempt of a shard that is marked as cancelled. The shard fails without a retry, or becomes cancelled if
// its job or stage is stopping. Finished and unstarted items of a batch are split off first. It returns an editor that replaces e.
func (e shardEdit) failCancelled(o task.Outcome, printed *task.Printed) shardEdit {
	e = e.reserveForSplit()
	e.splitOffFinishedItems(o.End, task.VerdictPermanent, printed)
	e.isolateCurrentItem()
	e.updateExtra((*Extra).stopFallingBack)
	to := task.ShardFailed
	if e.isStopping() {
		to = task.ShardCancelled
	}
	e.endWithoutSuccess(o, false, to, 0)
	return e
}

// Cancel returns the mark of a shard that a person has cancelled individually (CancelShards), or nil. The shard may still be stopping.
func (sh *Shard) Cancel() *Cancel { return sh.extra().Cancel }

// WasOnlyStopped reports whether the shard was cancelled (individually, with its job or by fail_fast) and has no failed attempt.
func (sh *Shard) WasOnlyStopped() bool {
	isCancelled := sh.State == task.ShardCancelled || sh.State == task.ShardFailed && sh.WasCancelled()
	return isCancelled && sh.Fails == 0
}

// WasCancelled reports whether a person has cancelled the shard individually (CancelShards), and nobody has retried it since.
func (sh *Shard) WasCancelled() bool { return sh.Cancel() != nil }

// cancelledWork counts the failed shards of a stage that a person has cancelled.
type cancelledWork struct {
	shards int64
	items  int64 // the lengths of their ranges
	exempt int64 // how many of their items are exempt
}

// countCancelled adds a failed shard that a person has cancelled to Stage.cancelled (by is 1), or removes it (by is -1). The shard's cancel mark
// must not change while it is failed.
func (e shardEdit) countCancelled(by int64) {
	r, _ := e.j.RangeOf(e.i, e.k)
	e.st.cancelled.shards += by
	e.st.cancelled.items += by * r.Len()
	e.st.cancelled.exempt += by * e.j.exemptItemCount(e.i, e.k)
}

// lostByCancel returns how many items or shards of lostWork a person has cancelled individually, without the exempt items.
func (j *Job) lostByCancel(stage int) int64 {
	cancelled := j.Stages[stage].cancelled
	if j.Span(stage) != nil && j.Batched(stage) {
		return cancelled.items - cancelled.exempt
	}
	return cancelled.shards - cancelled.exempt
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

// CancelledItems returns how many items or numbers fail if a shard is cancelled: its whole range, or 1 if it has no range or if its current item
// can be split off.
func (j *Job) CancelledItems(stage, shard int) int64 {
	r, ranged := j.RangeOf(stage, shard)
	finishedItemsStay := j.Shard(stage, shard).extra().Taken != nil && j.Spec.Stages[stage].ShardKey == ""
	if !ranged || finishedItemsStay {
		return 1
	}
	return r.Len()
}

// BestOutcome returns how many items (in a Batched stage) or shards can still succeed without a retry, and how many the stage needs. Running
// shards that are being cancelled count as lost.
func (j *Job) BestOutcome(stage int) (most, needed int64) {
	st := &j.Stages[stage]
	lost, total := j.lostWork(stage)
	exempt := st.lostExempt
	for k := range st.Len() {
		if sh := st.At(k); !sh.State.Leased() || !sh.WasCancelled() {
			continue
		}
		hit := int64(1)
		if j.Batched(stage) {
			hit = j.CancelledItems(stage, k)
		}
		lost += hit
		exempt += min(hit, j.exemptItemCount(stage, k))
	}
	return total - lost, j.Spec.Stages[stage].Success.Needed(total - exempt)
}

// Keeping the files of cancelled attempts.
//
// The worker first reports the end of the attempt, so that no cleanup, lock or slot waits for the copy. The ledger records that files are coming,
// and accepts them later, without a lease.

// ComingFiles records that the machine of a cancelled attempt is still storing that attempt's files, and will send KeepFiles.
type ComingFiles struct {
	Fence       task.Fence
	Attempt     int
	Node        task.NodeID
	Incarnation uint64       // the latest start of the node that is known to have the attempt
	Since       task.Instant // when that incarnation began to store the files
}

// comingWeight is the number of bytes counted for a ComingFiles value.
const comingWeight = 96

// KeepsFilesOf reports whether a leased shard was cancelled in a way that lets its attempt keep its files. A cancel that kills at once keeps
// none.
func (j *Job) KeepsFilesOf(stage, shard int) bool {
	mark := j.Shard(stage, shard).Cancel()
	isKilledAlone := mark != nil && mark.Grace == task.NoGrace
	isKilledWithJob := j.Stops(stage) && j.CancelGrace == task.NoGrace
	if !j.Spec.Stages[stage].KeepsFiles() || isKilledAlone || isKilledWithJob {
		return false
	}
	return mark != nil || j.Stops(stage) && j.KeepsFiles
}

// expectFiles records that the files of a cancelled attempt will follow its report, if KeepsFilesOf is true. Call it while the shard has its
// lease.
func (e shardEdit) expectFiles() {
	if !e.j.KeepsFilesOf(e.i, e.k) {
		return
	}
	n := e.node()
	coming := ComingFiles{Fence: e.sh.Fence, Attempt: int(e.sh.Tries), Node: n.Info.ID, Incarnation: n.Incarnation, Since: e.s.Clock}
	e.updateExtra(func(x *Extra) { x.Coming = &coming })
}

// dropComingFiles stops waiting for the files of the shard's cancelled attempt, so that a later KeepFiles is refused.
func (e shardEdit) dropComingFiles() {
	if e.sh.extra().Coming != nil {
		e.updateExtra(func(x *Extra) { x.Coming = nil })
	}
}

// resumeComingFiles restarts the wait for the files of cancelled attempts after node n has restarted, because the node stores them again from the
// start. held is the sorted fences of the attempts that the node still has.
func (s *State) resumeComingFiles(n *Node, held []task.Fence) {
	isHeld := func(sh *Shard) bool {
		coming := sh.extra().Coming
		if coming == nil || coming.Node != n.Info.ID {
			return false
		}
		_, found := slices.BinarySearch(held, coming.Fence)
		return found
	}
	var jobs []*Job
	for j := range s.Jobs.Each {
		if j.Spec.HasResults() && j.hasShard(isHeld) {
			jobs = append(jobs, j)
		}
	}
	for _, j := range jobs {
		for i := range j.Stages {
			for k := range j.Stages[i].Len() {
				if !isHeld(j.Shard(i, k)) {
					continue
				}
				coming := *j.Shard(i, k).extra().Coming
				coming.Incarnation = n.Incarnation
				coming.Since = s.Clock
				s.edit(j.Seq).stage(i).shard(k).updateExtra(func(x *Extra) { x.Coming = &coming })
			}
		}
	}
}

// noteNoFilesFollow ends the wait for the files of an attempt if its node, after a restart, reports it again without them.
func (s *State) noteNoFilesFollow(ref task.ShardRef, r *task.Report) {
	if !r.FilesFollow && s.WantsFiles(ref, r.Fence) {
		s.edit(s.Jobs.Get(ref.Job).Seq).stage(ref.Stage).shard(ref.Shard).dropComingFiles()
	}
}

// HasOrAwaitsFailedFiles reports whether the shard has files of a failed or cancelled attempt, or still expects some.
func (sh *Shard) HasOrAwaitsFailedFiles() bool {
	return len(sh.extra().Failed) > 0 || sh.extra().Coming != nil
}

// WantsFiles reports whether the ledger still expects the files of the cancelled attempt with this fence, and so would accept its KeepFiles.
func (s *State) WantsFiles(ref task.ShardRef, fence task.Fence) bool {
	j := s.Jobs.Get(ref.Job)
	if j == nil || j.Shard(ref.Stage, ref.Shard) == nil {
		return false
	}
	coming := j.Shard(ref.Stage, ref.Shard).extra().Coming
	return coming != nil && coming.Fence == fence
}

// StoringNode returns the machine that is storing the files of a cancelled attempt of the shard, or will when its task has stopped. It
// returns nil if waiting for them is of no use: none are coming, or that machine is away, has lost the attempt or has run out of time.
func (s *State) StoringNode(j *Job, stage, shard int, now task.Instant) *Node {
	sh := j.Shard(stage, shard)
	if sh.State.Leased() && sh.WasCancelled() && j.KeepsFilesOf(stage, shard) && s.Nodes.At(sh.Node).Online {
		return s.Nodes.At(sh.Node)
	}
	coming := sh.extra().Coming
	if coming == nil || now.Sub(coming.Since) > task.MaxKeepTime {
		return nil
	}
	n := s.Nodes.Get(coming.Node)
	if n == nil || !n.Online || n.Incarnation != coming.Incarnation {
		return nil
	}
	return n
}

// OfflineNodeWithFiles returns the node that went offline before it had stored the files of the shard's cancelled attempt, or nil. The node
// stores them when it starts again.
func (s *State) OfflineNodeWithFiles(sh *Shard) *Node {
	coming := sh.extra().Coming
	if coming == nil {
		return nil
	}
	n := s.Nodes.Get(coming.Node)
	if n == nil || n.Online || n.Gone != "" || n.Incarnation != coming.Incarnation {
		return nil
	}
	return n
}

// KeepFiles is the command that adds the files of a cancelled attempt to the failed files of its shard. It is refused unless State.WantsFiles is
// true.
type KeepFiles struct {
	Ref     task.ShardRef
	Fence   task.Fence
	Files   []task.File
	Problem string // why the machine could not store all files, or ""
}

// apply adds the files and ends the wait for them. Files that exceed a limit are dropped, and the attempt's record says why.
func (c *KeepFiles) apply(s *State) Result {
	if problem := checkResultFiles(c.Files, nil); problem != nil {
		return Result{Err: problem}
	}
	if !s.WantsFiles(c.Ref, c.Fence) {
		return refuse(task.ErrStaleFence, "", "the files of this attempt are no longer wanted")
	}
	e := s.edit(s.Jobs.Get(c.Ref.Job).Seq).stage(c.Ref.Stage).shard(c.Ref.Shard)
	all, problem := mergeCancelledFiles(e.sh.Extra.Failed, mergeFiles(c.Files), e.sh.Extra.Coming.Attempt)
	if tooMany := e.checkFailedFiles(all); tooMany != nil {
		all, problem = e.sh.Extra.Failed, tooMany.Detail
	}
	e.updateExtra(func(x *Extra) {
		x.Coming = nil
		x.Failed = all
	})
	e.noteFilesNotKept(c.Fence, c.Problem)
	e.noteFilesNotKept(c.Fence, problem)
	return Result{}
}

// mergeCancelledFiles returns the files of earlier attempts merged with the files of a cancelled attempt. If names collide, the new file is
// renamed, because the earlier one may show why the task has failed. If the new name is taken too, the file is dropped, and problem names it.
func mergeCancelledFiles(earlier, files []task.File, attempt int) (all []task.File, problem string) {
	folders := map[string]bool{}
	for _, f := range earlier {
		for folder := folderOf(f.Name); folder != ""; folder = folderOf(folder) {
			folders[folder] = true
		}
	}
	isTaken := func(name string) bool { return folders[name] || isOrLiesInFile(name, earlier) }
	var added []task.File
	for _, f := range files {
		if old, found := FindFile(earlier, f.Name); found && old.Sum == f.Sum {
			continue
		}
		name := f.Name
		if isTaken(name) {
			f.Name = task.CancelledFileName(attempt, name)
		}
		if isTaken(f.Name) || !validFile(f) {
			problem = "an earlier attempt has taken the name " + task.ShowFile(name)
			continue
		}
		added = append(added, f)
	}
	return mergeFiles(earlier, added), problem
}

// isOrLiesInFile reports whether the path name, or one of its parent folders, is the name of a file in the sorted list.
func isOrLiesInFile(name string, files []task.File) bool {
	for ; name != ""; name = folderOf(name) {
		if _, found := FindFile(files, name); found {
			return true
		}
	}
	return false
}

// checkFailedFiles returns an error if replacing the shard's failed files by files would exceed a limit of the shard, the stage or the ledger.
func (e shardEdit) checkFailedFiles(files []task.File) *task.Problem {
	old := e.sh.extra().Failed
	if e.failedFileCount()+len(files)-len(old) > task.MaxFiles || len(files) > 2*task.MaxResults {
		return problemf(task.ErrTooLarge, "", "a stage keeps up to %d files of failed tasks, and %d for each task", task.MaxFiles, 2*task.MaxResults)
	}
	return e.s.checkSpace(filesWeight(files) - filesWeight(old))
}

// failedFileCount returns how many files of failed or cancelled attempts the stage stores.
func (e stageEdit) failedFileCount() (n int) {
	if !e.j.State.Final() {
		return e.st.results.failed
	}
	for k := range e.st.Len() { // a finished job has no index
		n += len(e.st.At(k).extra().Failed)
	}
	return n
}

// noteFilesNotKept appends problem, the reason why files are missing, to the message of the attempt with this fence. It does nothing if problem
// is empty or the attempt is no longer in the history.
func (e shardEdit) noteFilesNotKept(fence task.Fence, problem string) {
	i := slices.IndexFunc(e.sh.History(), func(a task.AttemptRecord) bool { return a.Fence == fence })
	if problem == "" || i < 0 {
		return
	}
	e.updateExtra(func(x *Extra) {
		x.History = slices.Clone(x.History)
		o := &x.History[i].Outcome
		message := task.FilesNotKept + problem
		if o.Message != "" && o.Message != task.StoppedMessage(task.StopCancel) {
			message = o.Message + "; " + message
		}
		o.Message = clipText(message)
	})
}

// Shortening the grace period.

// shortenGrace handles another cancel of a job whose tasks are still stopping. It changes nothing unless the command has a shorter grace period,
// so that repeating a cancel does not cut short a task that is saving its work.
func (c *CancelJob) shortenGrace(e jobEdit) Result {
	grace := clampDuration(c.Grace)
	if !e.j.isShorterGrace(grace) || !e.s.Nodes.allHave(shorteningGrace) {
		return Result{Job: e.j.ID, Existed: true}
	}
	e.j.CancelGrace = grace
	e.emit(task.EventJobCancel, task.Event{Reason: clipText(c.Reason), By: clipText(c.By)})
	if e.j.Spec.IsLauncher() {
		e.s.shortenGraceOfChildren(e.j, grace)
	}
	return Result{Job: e.j.ID}
}

// shortenGraceOfChildren shortens the grace period of the jobs that were cancelled together with their launcher.
func (s *State) shortenGraceOfChildren(launcher *Job, grace task.Millis) {
	for _, child := range s.Jobs.Children(launcher) {
		if child.Cancelling && !child.State.Final() && child.isShorterGrace(grace) {
			s.edit(child.Seq).j.CancelGrace = grace
		}
	}
}

// isShorterGrace reports whether grace is shorter than the longest grace period that a task of the cancelled job has. It returns false for 0,
// which stands for the default.
func (j *Job) isShorterGrace(grace task.Millis) bool {
	longest := j.CancelGrace
	if longest == 0 {
		for i := range j.Spec.Stages {
			longest = max(longest, j.Spec.Stages[i].Lease.StopGrace)
		}
	}
	return grace > 0 && grace < longest
}
