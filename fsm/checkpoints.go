package fsm

import (
	"bytes"
	"cmp"
	"slices"

	"lanjobs/task"
)

// This file stores checkpoints. See "a checkpoint includes its files" in cli/tests/rules/LAWS.md.

// Checkpoint saves the progress of a running attempt, and replaces the earlier checkpoint whole. It requires a valid lease.
type Checkpoint struct {
	Ref   task.ShardRef
	Fence task.Fence
	Seq   uint64
	Data  []byte

	// These fields are those of task.CheckpointSave.
	Output  []byte                `wire:"later"`
	Files   *task.CheckpointFiles `wire:"later"`
	Unsaved task.Unsaved          `wire:"later"`

	AfterStop bool `wire:"later"`
}

// Needs returns a feature if the command has more than a text.
func (c *Checkpoint) Needs() task.Feature {
	if c.Files.HasAbsoluteLinks() {
		return task.AbsoluteLinks
	}
	if c.AfterStop {
		return task.EarlierCheckpoints
	}
	if needsRevivedFiles(c.Files) {
		return task.RevivedFiles
	}
	if needsWholeCheckpoints(c.Files, c.Unsaved) {
		return task.WholeCheckpoints
	}
	if len(c.Output) > 0 || c.Files != nil || c.Unsaved != (task.Unsaved{}) {
		return task.Checkpointing
	}
	return task.Feature{}
}

// apply accepts a new checkpoint or a duplicate of the latest one. It refuses older ones, because the network may reorder requests.
func (c *Checkpoint) apply(s *State) Result {
	if problem := c.check(); problem != nil {
		return Result{Err: problem}
	}
	e, problem := s.holder(c.Ref, c.Fence, "checkpoint")
	if problem != nil {
		return Result{Err: problem}
	}
	old := e.sh.extra()
	if e.spec.Size > 0 || old.Taken != nil {
		return refuse(task.ErrInvalid, "For checkpoints within an item, give each task one item.", "a task with several items has no checkpoints: it resumes at the current item")
	}
	if c.Files != nil && len(e.spec.CheckpointFiles) == 0 {
		return refuse(task.ErrInvalid, "", "stage %s cannot save files with a checkpoint: the job file does not set checkpoint_files for it", e.spec.Name)
	}
	isRepeated := c.Seq == old.Checkpoint.Seq && c.hasContentOf(old)
	if isRepeated {
		return Result{Version: c.Seq}
	}
	if latest := old.Checkpoint.Seq; c.Seq <= latest {
		return Result{Version: latest, Err: problemf(task.ErrConflict, "", "checkpoint %d was saved already", latest)}
	}
	x := *old
	x.Checkpoint = task.Checkpoint{Seq: c.Seq, Data: bytes.Clone(c.Data), Output: bytes.Clone(c.Output)}
	x.CheckpointFiles = c.Files
	x.CheckpointAt = s.Clock
	x.CheckpointBy = c.Fence
	x.Ends = 0
	isMadeUpFor := x.Unsaved.Kind == task.UnsavedJournal && !x.ResumedWithout
	if c.Unsaved.Kind > x.Unsaved.Kind || isMadeUpFor {
		x.Unsaved = c.Unsaved
	}
	x.Earlier = e.earlierThan(c)
	problem = s.checkSpace(x.checkpointWeight() - old.checkpointWeight())
	if problem != nil && x.Earlier != nil { // the save matters more than the checkpoint before it
		x.Earlier = nil
		problem = s.checkSpace(x.checkpointWeight() - old.checkpointWeight())
	}
	if problem != nil {
		return Result{Err: problem}
	}
	e.change(func(stored *Extra) { *stored = x })
	e.dropWarning(WarnCheckpointFile)
	e.dropSavingWarnings()
	if c.Unsaved.Kind > task.UnsavedWork {
		e.warn(Warning{Kind: WarnUnsaved})
	}
	e.emit(task.EventCheckpoint, task.Event{Seq: c.Seq, Bytes: len(c.Data)})
	return Result{Version: c.Seq}
}

// check returns an error if the command is malformed or too large.
func (c *Checkpoint) check() *task.Problem {
	switch {
	case len(c.Data) > task.MaxCheckpointBytes:
		return problemf(task.ErrTooLarge, "", "a checkpoint holds at most %d bytes, this one has %d", task.MaxCheckpointBytes, len(c.Data))
	case c.Seq == 0:
		return problemf(task.ErrInvalid, "", "checkpoints are numbered from 1")
	case len(c.Output) > task.MaxOutputFileBytes || len(c.Unsaved.File) > task.MaxFileName:
		return problemf(task.ErrTooLarge, "", "a checkpoint holds at most %d bytes of output lines, and names of %d bytes", task.MaxOutputFileBytes, task.MaxFileName)
	case c.Files != nil:
		return checkCheckpointFiles(c.Files)
	}
	return nil
}

func checkCheckpointFiles(set *task.CheckpointFiles) *task.Problem {
	isBadName := func(name string) bool { return task.BadFileName(name) != "" }
	isBadLink := func(link task.CheckpointLink) bool { return !link.IsValid() }
	var malformed *task.Problem
	switch {
	case len(set.Files)+len(set.Folders) > task.MaxResults || max(len(set.Patterns), len(set.Links)) > task.MaxResults:
		malformed = problemf(task.ErrTooLarge, "", "a checkpoint may have %d files; %s", task.MaxResults, task.UseAnArchive)
	case slices.ContainsFunc(set.Folders, isBadName) || len(sortedFiles(set.Files)) != len(set.Files):
		malformed = problemf(task.ErrInvalid, "", "each file and folder of a checkpoint needs a relative name of its own")
	case slices.ContainsFunc(set.Links, isBadLink):
		malformed = problemf(task.ErrInvalid, "", "a link of a checkpoint must stay in the directory of the task")
	case !hasValidMarks(set):
		malformed = problemf(task.ErrInvalid, "", "a checkpoint lists too many open or revived files, or one without a relative name")
	}
	return cmp.Or(malformed, checkStored(set.Files, set.Keepers))
}

// CheckpointFiles returns the files that belong to the shard's checkpoint, or nil if it was saved without any pattern.
func (sh *Shard) CheckpointFiles() *task.CheckpointFiles { return sh.extra().CheckpointFiles }

// HasSavedState reports whether the shard's next attempt would get something from an earlier one.
func (sh *Shard) HasSavedState() bool {
	return sh.State != task.ShardSucceeded && (sh.Checkpoint() != nil || len(sh.extra().Saved) > 0)
}

func (x *Extra) checkpointFiles() []task.File { return filesOf(x.CheckpointFiles) }

func filesOf(set *task.CheckpointFiles) []task.File {
	if set == nil {
		return nil
	}
	return set.Files
}

// dropCheckpoint frees the checkpoint of a shard that will not resume. Its number stays for display.
func (x *Extra) dropCheckpoint() {
	x.Checkpoint = task.Checkpoint{Seq: x.Checkpoint.Seq}
	x.CheckpointFiles = nil
	x.Earlier = nil
}

// checkpointWeight returns the approximate bytes that the checkpoint uses, together with the earlier one.
func (x *Extra) checkpointWeight() int64 {
	n := int64(len(x.Checkpoint.Data) + len(x.Checkpoint.Output) + len(x.Unsaved.File))
	return n + checkpointFilesWeight(x.CheckpointFiles) + x.Earlier.weight()
}

func checkpointFilesWeight(set *task.CheckpointFiles) int64 {
	if set == nil {
		return 0
	}
	n := filesWeight(set.Files) + marksWeight(set)
	for _, link := range set.Links {
		n += int64(len(link.Name)+len(link.Text)) + itemSize
	}
	var texts []string = slices.Concat(set.Patterns, set.Folders)
	for _, text := range texts {
		n += int64(len(text)) + itemSize
	}
	return n
}

func needsWholeCheckpoints(set *task.CheckpointFiles, unsaved task.Unsaved) bool {
	hasLinks := set != nil && len(set.Links) > 0
	return hasLinks || unsaved.Kind == task.UnsavedJournal
}

func (sh *Shard) storesWholeCheckpoint() bool {
	return needsWholeCheckpoints(sh.CheckpointFiles(), sh.extra().Unsaved)
}

// storesCheckpointing reports whether a job has something that needs task.Checkpointing, apart from its spec.
func (j *Job) storesCheckpointing() bool {
	has := func(sh *Shard) bool {
		x := sh.extra()
		return len(x.Checkpoint.Output) > 0 || x.CheckpointFiles != nil || x.Unsaved != task.Unsaved{} || x.ResumedWithout || x.SavedAt != 0
	}
	for i := range j.Stages {
		st := &j.Stages[i]
		for k := range st.Len() {
			if has(st.At(k)) {
				return true
			}
		}
		if slices.ContainsFunc(st.Kept, func(kept KeptShard) bool { return has(&kept.Shard) }) {
			return true
		}
	}
	return slices.ContainsFunc(j.Warnings, func(w Warning) bool { return w.Kind == WarnUnsaved || w.Kind == WarnCheckpointFile })
}
