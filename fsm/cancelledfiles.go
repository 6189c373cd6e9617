package fsm

import (
	"slices"

	"lanjobs/task"
)

// This file keeps the files of cancelled tasks. The worker first reports the end of the attempt, so that no cleanup, lock or slot waits for
// the copy. The ledger notes that files are coming, and accepts them later, without a lease.

// ComingFiles says that the machine of a cancelled attempt is storing its files.
type ComingFiles struct {
	Fence       task.Fence
	Attempt     int
	Node        task.NodeID
	Incarnation uint64       // the latest start of the node that is known to have the attempt
	Since       task.Instant // when that start of the node began to store the files
}

// comingWeight is the number of bytes counted for a ComingFiles value.
const comingWeight = 96

// KeepsFilesOf reports whether the files of a leased shard are kept because it was cancelled.
func (j *Job) KeepsFilesOf(stage, shard int) bool {
	mark := j.Shard(stage, shard).Cancel()
	isKilledAlone := mark != nil && mark.Grace == task.NoGrace
	isKilledWithJob := j.Stops(stage) && j.CancelGrace == task.NoGrace
	if !j.Spec.Stages[stage].KeepsFiles() || isKilledAlone || isKilledWithJob {
		return false
	}
	return mark != nil || j.Stops(stage) && j.KeepsFiles
}

// expectFiles notes that the files of the attempt will follow its report, if they are wanted. Call it while the shard has its lease.
func (e shardEdit) expectFiles() {
	if !e.j.KeepsFilesOf(e.i, e.k) {
		return
	}
	n := e.node()
	coming := ComingFiles{Fence: e.sh.Fence, Attempt: int(e.sh.Tries), Node: n.Info.ID, Incarnation: n.Incarnation, Since: e.s.Clock}
	e.change(func(x *Extra) { x.Coming = &coming })
}

// dropComing makes the ledger refuse the files that are still coming.
func (e shardEdit) dropComing() {
	if e.sh.extra().Coming != nil {
		e.change(func(x *Extra) { x.Coming = nil })
	}
}

// resumeComing notes that a node which has started again still holds some cancelled attempts, and so stores their files from the start.
// held is sorted.
func (s *State) resumeComing(n *Node, held []task.Fence) {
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
				s.edit(j.Seq).stage(i).shard(k).change(func(x *Extra) { x.Coming = &coming })
			}
		}
	}
}

// noteNoFilesFollow ends the wait for the files of an attempt if its node, after a restart, reports it again without them.
func (s *State) noteNoFilesFollow(ref task.ShardRef, r *task.Report) {
	if !r.FilesFollow && s.WantsFiles(ref, r.Fence) {
		s.edit(s.Jobs.Get(ref.Job).Seq).stage(ref.Stage).shard(ref.Shard).dropComing()
	}
}

// HasOrAwaitsFailedFiles reports whether a failed or cancelled attempt of the shard has left files, or may have.
func (sh *Shard) HasOrAwaitsFailedFiles() bool {
	return len(sh.extra().Failed) > 0 || sh.extra().Coming != nil
}

// WantsFiles reports whether the ledger would accept KeepFiles from an attempt.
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

// AwayWithFiles returns the member that went away before it had stored the files of a cancelled attempt of a shard, or nil. It stores them
// when it starts again.
func (s *State) AwayWithFiles(sh *Shard) *Node {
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

// KeepFiles adds the files of a cancelled attempt to the failed files of its shard. It is refused unless State.WantsFiles is true.
type KeepFiles struct {
	Ref     task.ShardRef
	Fence   task.Fence
	Files   []task.File
	Problem string // why the machine could not store all files, or ""
}

// Needs returns task.CancelledFiles.
func (*KeepFiles) Needs() task.Feature { return task.CancelledFiles }

func (c *KeepFiles) apply(s *State) Result {
	if problem := checkStored(c.Files, nil); problem != nil {
		return Result{Err: problem}
	}
	if !s.WantsFiles(c.Ref, c.Fence) {
		return refuse(task.ErrStaleFence, "", "the files of this attempt are no longer wanted")
	}
	e := s.edit(s.Jobs.Get(c.Ref.Job).Seq).stage(c.Ref.Stage).shard(c.Ref.Shard)
	all, problem := addCancelled(e.sh.Extra.Failed, mergeFiles(c.Files), e.sh.Extra.Coming.Attempt)
	if tooMany := e.checkFailed(all); tooMany != nil {
		all, problem = e.sh.Extra.Failed, tooMany.Detail
	}
	e.change(func(x *Extra) {
		x.Coming = nil
		x.Failed = all
	})
	e.noteNotKept(c.Fence, c.Problem)
	e.noteNotKept(c.Fence, problem)
	return Result{}
}

// addCancelled returns the files of earlier attempts together with those of a cancelled one. The earlier files keep their names, because
// they may show why the task has failed. problem names a file that has found no name.
func addCancelled(earlier, files []task.File, attempt int) (all []task.File, problem string) {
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

// isOrLiesInFile reports whether a name, or one of the folders above it, is that of a file in a sorted list.
func isOrLiesInFile(name string, files []task.File) bool {
	for ; name != ""; name = folderOf(name) {
		if _, found := FindFile(files, name); found {
			return true
		}
	}
	return false
}

// checkFailed returns an error if the shard cannot have these failed files.
func (e shardEdit) checkFailed(files []task.File) *task.Problem {
	old := e.sh.extra().Failed
	if e.failedFilesOfStage()+len(files)-len(old) > task.MaxFiles || len(files) > 2*task.MaxResults {
		return problemf(task.ErrTooLarge, "", "a stage keeps up to %d files of failed tasks, and %d for each task", task.MaxFiles, 2*task.MaxResults)
	}
	return e.s.checkSpace(filesWeight(files) - filesWeight(old))
}

func (e stageEdit) failedFilesOfStage() (n int) {
	if !e.j.State.Final() {
		return e.st.results.failed
	}
	for k := range e.st.Len() { // a finished job has no index
		n += len(e.st.At(k).extra().Failed)
	}
	return n
}

// noteNotKept adds to the record of an attempt why files of it are missing. It does nothing for an empty problem.
func (e shardEdit) noteNotKept(fence task.Fence, problem string) {
	i := slices.IndexFunc(e.sh.History(), func(a task.AttemptRecord) bool { return a.Fence == fence })
	if problem == "" || i < 0 {
		return
	}
	e.change(func(x *Extra) {
		x.History = slices.Clone(x.History)
		o := &x.History[i].Outcome
		message := task.FilesNotKept + problem
		if o.Message != "" && o.Message != task.StoppedMessage(task.StopCancel) {
			message = o.Message + "; " + message
		}
		o.Message = clipText(message)
	})
}
