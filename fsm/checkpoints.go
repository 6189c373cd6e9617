package fsm

import (
	"bytes"
	"cmp"
	"slices"

	"lanjobs/task"
	"lanjobs/task/text/clip"
)

// This file stores checkpoints, from which a later attempt of a shard resumes, and warns of state that they do not save. See "a checkpoint
// includes its files" in docs/internals/laws.md.

// Checkpoint is the command that saves the progress of a running attempt. It replaces the shard's previous checkpoint completely, and requires a
// valid lease.
type Checkpoint struct {
	Ref   task.ShardRef
	Fence task.Fence
	Seq   uint64
	Data  []byte

	// These fields are those of task.CheckpointSave.
	Output  []byte                `wire:"later"`
	Files   *task.CheckpointFiles `wire:"later"`
	Unsaved task.Unsaved          `wire:"later"`

	AfterStop bool `wire:"later"` // the task has saved it after it was told to stop
}

// apply accepts a new checkpoint or a duplicate of the latest one. It refuses older ones, because the network may reorder requests.
func (c *Checkpoint) apply(s *State) Result {
	if problem := c.check(); problem != nil {
		return Result{Err: problem}
	}
	e, problem := s.editWithFence(c.Ref, c.Fence, "checkpoint")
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
	supersedesMissingJournal := x.Unsaved.Kind == task.UnsavedJournal && !x.ResumedWithout
	if c.Unsaved.Kind > x.Unsaved.Kind || supersedesMissingJournal {
		x.Unsaved = c.Unsaved
	}
	x.Earlier = e.fallbackFor(c)
	problem = s.checkSpace(x.checkpointWeight() - old.checkpointWeight())
	if problem != nil && x.Earlier != nil { // the save matters more than the checkpoint before it
		x.Earlier = nil
		problem = s.checkSpace(x.checkpointWeight() - old.checkpointWeight())
	}
	if problem != nil {
		return Result{Err: problem}
	}
	e.updateExtra(func(stored *Extra) { *stored = x })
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

// checkCheckpointFiles returns an error if a checkpoint has too many files, an invalid or duplicate name, or an invalid link.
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
	return cmp.Or(malformed, checkResultFiles(set.Files, set.Keepers))
}

// CheckpointFiles returns the files that belong to the shard's checkpoint, or nil if it was saved without any pattern.
func (sh *Shard) CheckpointFiles() *task.CheckpointFiles { return sh.extra().CheckpointFiles }

// HasSavedState reports whether an unsuccessful or unfinished shard has a checkpoint or saved results, from which its next attempt would resume.
func (sh *Shard) HasSavedState() bool {
	return sh.State != task.ShardSucceeded && (sh.Checkpoint() != nil || len(sh.extra().Saved) > 0)
}

// checkpointFiles returns the files of the latest checkpoint, or nil.
func (x *Extra) checkpointFiles() []task.File { return filesOf(x.CheckpointFiles) }

// filesOf returns set.Files, or nil if set is nil.
func filesOf(set *task.CheckpointFiles) []task.File {
	if set == nil {
		return nil
	}
	return set.Files
}

// dropCheckpoint frees the checkpoint of a shard that will not resume. The sequence number stays for display.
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

// checkpointFilesWeight returns the approximate bytes that set, which may be nil, uses in the ledger.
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

// needsWholeCheckpoints reports whether a checkpoint needs task.WholeCheckpoints, because it has links or has missed an SQLite journal.
func needsWholeCheckpoints(set *task.CheckpointFiles, unsaved task.Unsaved) bool {
	hasLinks := set != nil && len(set.Links) > 0
	return hasLinks || unsaved.Kind == task.UnsavedJournal
}

// Falling back to an earlier checkpoint.
//
// A signal handler that crashes while it writes leaves a checkpoint that nothing can read. So when a task saves after it was told to stop, the
// ledger keeps the previous checkpoint as a fallback. A failure does not show whether the checkpoint has caused it, so a shard falls back only
// when it would otherwise fail permanently.

// EarlierCheckpoint is the fallback that the ledger keeps when a task replaces its checkpoint after it was told to stop. It needs
// task.EarlierCheckpoints.
type EarlierCheckpoint struct {
	Data    []byte
	Output  []byte
	Files   *task.CheckpointFiles
	Unsaved task.Unsaved
	InUse   bool // attempts start from it, until one fails or stores a checkpoint
}

// ResumesFrom returns the checkpoint that the shard's next attempt gets, or nil. That is the earlier checkpoint while the shard falls back, but
// always with the latest sequence number, so that the numbers only grow.
func (sh *Shard) ResumesFrom() *task.Checkpoint {
	x := sh.extra()
	if x.isFallingBack() {
		return &task.Checkpoint{Seq: x.Checkpoint.Seq, Data: x.Earlier.Data, Output: x.Earlier.Output}
	}
	return sh.Checkpoint()
}

// ResumesWith returns the files of the checkpoint that ResumesFrom returns, or nil.
func (sh *Shard) ResumesWith() *task.CheckpointFiles {
	x := sh.extra()
	if x.isFallingBack() {
		return x.Earlier.Files
	}
	return x.CheckpointFiles
}

// isFallingBack reports whether attempts start from the earlier checkpoint instead of the latest one.
func (x *Extra) isFallingBack() bool { return x.Earlier != nil && x.Earlier.InUse }

// stopFallingBack makes attempts start from the latest checkpoint again. The earlier checkpoint stays, because an outage may have failed all
// attempts alike.
func (x *Extra) stopFallingBack() {
	if x.isFallingBack() {
		x.Earlier = new(*x.Earlier)
		x.Earlier.InUse = false
	}
}

// fallbackFor returns the checkpoint to keep as a fallback when c is stored, or nil. Only a save after a stop has one, and only with
// checkpoint_every and several attempts. It is the current checkpoint, unless an older fallback exists and c does not prove the current one
// readable.
func (e shardEdit) fallbackFor(c *Checkpoint) *EarlierCheckpoint {
	x := *e.sh.extra()
	mayFallBack := e.spec.CheckpointEvery != 0 && e.spec.Retry.Attempts > 1
	if !c.AfterStop || !mayFallBack || x.Checkpoint.Seq == 0 {
		return nil
	}
	if x.Earlier != nil && !x.isProvedReadableBy(c) {
		x.stopFallingBack()
		return x.Earlier
	}
	if c.hasContentOf(&x) {
		return nil
	}
	return &EarlierCheckpoint{Data: x.Checkpoint.Data, Output: x.Checkpoint.Output, Files: x.CheckpointFiles, Unsaved: x.Unsaved}
}

// isProvedReadableBy reports whether the new checkpoint c proves that the stored one can be resumed from. It does if another attempt has resumed
// from the stored checkpoint, and has rewritten every file in which that differs from x.Earlier. Less proves nothing, because a program can
// append to its log before it reads its state. x.Earlier must not be nil.
func (x *Extra) isProvedReadableBy(c *Checkpoint) bool {
	if x.isFallingBack() || x.CheckpointBy == c.Fence {
		return false
	}
	before := sumsByName(filesOf(x.Earlier.Files))
	after := sumsByName(filesOf(c.Files))
	isUntried := func(f task.File) bool { return f.Sum != before[f.Name] && f.Sum == after[f.Name] }
	return !slices.ContainsFunc(x.checkpointFiles(), isUntried) && !c.hasContentOf(x)
}

// sumsByName returns a map from file name to checksum.
func sumsByName(files []task.File) map[string]task.Sum {
	sums := make(map[string]task.Sum, len(files))
	for _, f := range files {
		sums[f.Name] = f.Sum
	}
	return sums
}

// hasContentOf reports whether the command has the same data, output, files and folders as the latest checkpoint in x.
func (c *Checkpoint) hasContentOf(x *Extra) bool {
	if !bytes.Equal(c.Data, x.Checkpoint.Data) || !bytes.Equal(c.Output, x.Checkpoint.Output) {
		return false
	}
	if c.Files == nil || x.CheckpointFiles == nil {
		return c.Files == x.CheckpointFiles
	}
	isSame := func(a, b task.File) bool { return a.Name == b.Name && a.Sum == b.Sum && a.Mode == b.Mode }
	return slices.EqualFunc(c.Files.Files, x.CheckpointFiles.Files, isSame) && slices.Equal(c.Files.Folders, x.CheckpointFiles.Folders)
}

// mayFallBack reports whether a shard that has used up its attempts gets one more, from its earlier checkpoint. The failed attempt must have
// started from the latest checkpoint. An attempt that has stored that checkpoint itself, as at a timeout, has not tested it.
func (e shardEdit) mayFallBack(verdict task.Verdict) bool {
	x := e.sh.extra()
	mayBeRepeated := verdict != task.VerdictPermanent && e.spec.Retry.Attempts > 1
	hasTriedLast := !x.isFallingBack() && x.CheckpointBy != e.sh.Fence
	return x.Earlier != nil && mayBeRepeated && hasTriedLast
}

// fallBack lets the next attempt start from the earlier checkpoint, and warns of it.
func (e shardEdit) fallBack() {
	e.updateExtra(func(x *Extra) {
		x.Earlier = new(*x.Earlier)
		x.Earlier.InUse = true
		if x.Earlier.Unsaved.Kind > x.Unsaved.Kind {
			x.Unsaved = x.Earlier.Unsaved
		}
	})
	e.noteReported([]task.Warning{{Kind: task.WentBack, Name: itoa(e.k)}})
}

// earlierFiles returns the files of the earlier checkpoint, if the shard has one.
func (x *Extra) earlierFiles() []task.File {
	if x.Earlier == nil {
		return nil
	}
	return filesOf(x.Earlier.Files)
}

// useOfEarlier returns the FileUse of the earlier checkpoint's files, given ofLast, the use of the latest checkpoint's files. Unless the shard is
// falling back, machines may evict them, because a spare copy must not take the room that the next save needs.
func (x *Extra) useOfEarlier(ofLast FileUse) FileUse {
	if x.isFallingBack() {
		return ofLast
	}
	return min(ofLast, UseDelivered)
}

// weight returns the approximate bytes that the checkpoint uses, or 0 if c is nil.
func (c *EarlierCheckpoint) weight() int64 {
	if c == nil {
		return 0
	}
	return int64(len(c.Data)+len(c.Output)+len(c.Unsaved.File)) + checkpointFilesWeight(c.Files)
}

// Revived files.
//
// A task may delete a half-written file when it is told to stop, but its checkpoint brings that file back. The ledger marks such files as
// revived. The worker that restores them decides whether to warn.

// markDeletedFiles marks the unfinished files that the task has deleted at a stop as revived, in both the latest and the earlier checkpoint.
func (e shardEdit) markDeletedFiles(deleted []task.DeletedFile) {
	if len(deleted) == 0 || e.sh.Checkpoint() == nil {
		return
	}
	e.updateExtra(func(x *Extra) {
		x.CheckpointFiles = withRevived(x.CheckpointFiles, deleted)
		if x.Earlier != nil {
			x.Earlier = new(*x.Earlier)
			x.Earlier.Files = withRevived(x.Earlier.Files, deleted)
		}
	})
}

// withRevived returns a copy of set whose Revived also lists the deleted files that set would restore unfinished, because they were open at the
// save or have grown since. It returns nil if set is nil.
func withRevived(set *task.CheckpointFiles, deleted []task.DeletedFile) *task.CheckpointFiles {
	if set == nil {
		return nil
	}
	marked := *set
	marked.Revived = slices.Clone(set.Revived)
	for _, file := range deleted[:min(len(deleted), task.MaxRevived)] {
		saved := slices.IndexFunc(set.Files, func(f task.File) bool { return f.Name == file.Name })
		if saved < 0 {
			continue
		}
		isUnfinished := slices.Contains(set.Open, file.Name) || file.GrownTo > set.Files[saved].Size
		isKnown := slices.ContainsFunc(marked.Revived, func(f task.RevivedFile) bool { return f.Name == file.Name })
		if isUnfinished && !isKnown && len(marked.Revived) < task.MaxRevived {
			marked.Revived = append(marked.Revived, task.RevivedFile{Name: file.Name})
		}
	}
	return &marked
}

// hasValidMarks reports whether the fields Open and Revived stay within their bounds.
func hasValidMarks(set *task.CheckpointFiles) bool {
	isBadName := func(name string) bool { return task.BadFileName(name) != "" }
	isBadFile := func(f task.RevivedFile) bool { return isBadName(f.Name) }
	areFew := len(set.Open) <= len(set.Files) && len(set.Revived) <= task.MaxRevived
	return areFew && !slices.ContainsFunc(set.Open, isBadName) && !slices.ContainsFunc(set.Revived, isBadFile)
}

// marksWeight returns the approximate bytes of the fields Open and Revived.
func marksWeight(set *task.CheckpointFiles) (n int64) {
	for _, name := range set.Open {
		n += int64(len(name)) + itemSize
	}
	for _, f := range set.Revived {
		n += int64(len(f.Name)) + itemSize
	}
	return n
}

// needsRevivedFiles reports whether the files of a checkpoint, which may be nil, need task.RevivedFiles.
func needsRevivedFiles(set *task.CheckpointFiles) bool {
	return set != nil && len(set.Open)+len(set.Revived) > 0
}

// Unsaved work.
//
// These warnings are about work that a task believes its checkpoint has saved, although its next attempt would not get it.

// noteResume is called before a shard is granted. If the shard's checkpoint lacks something that the task had written (Extra.Unsaved), it records
// that an attempt resumes without it, and warns.
func (e shardEdit) noteResume() {
	if e.sh.extra().Unsaved.Kind == 0 || e.j.AcceptsUnsaved(e.i) {
		return
	}
	e.updateExtra(func(x *Extra) { x.ResumedWithout = true })
	e.warn(Warning{Kind: WarnUnsaved})
}

// AcceptsUnsaved reports whether a stage says, by an empty checkpoint_files, that its tasks need no files to resume.
func (j *Job) AcceptsUnsaved(stage int) bool {
	spec := &j.Spec.Stages[stage]
	return spec.ChoosesCheckpointFiles() && len(spec.CheckpointFiles) == 0
}

// UnsavedShards describes the shards of a stage that WarnUnsaved is about.
type UnsavedShards struct {
	task.Unsaved      // what the checkpoint of shard First lacks
	First, Count int  // the lowest shard number, and how many; Count is 0 if a retry has started them all from the beginning
	Resumed      bool // the shards have resumed without it; shards that are only at risk are then not counted
}

// UnsavedShards summarizes the shards of a stage whose checkpoints lack something that their tasks had written. It describes the shards that have
// already resumed if there are any, and otherwise the shards at risk.
func (j *Job) UnsavedShards(stage int) UnsavedShards {
	var endangered, resumed UnsavedShards
	st := &j.Stages[stage]
	for k := st.Len() - 1; k >= 0; k-- {
		x := st.At(k).extra()
		switch {
		case x.ResumedWithout:
			resumed = UnsavedShards{Unsaved: x.Unsaved, First: k, Count: resumed.Count + 1, Resumed: true}
		case x.Unsaved.Kind > task.UnsavedWork && !j.AcceptsUnsaved(stage):
			endangered = UnsavedShards{Unsaved: x.Unsaved, First: k, Count: endangered.Count + 1}
		}
	}
	if resumed.Count > 0 {
		return resumed
	}
	return endangered
}

// NoteCheckpointFile is the command that warns that a task has written into the file LANJOBS_CHECKPOINT, which saves nothing. It requires a valid
// lease. The next checkpoint of the stage removes the warning, because a script may use that file as its own note.
type NoteCheckpointFile struct {
	Ref   task.ShardRef
	Fence task.Fence
}

// apply adds the warning, unless the shard has a checkpoint.
func (c *NoteCheckpointFile) apply(s *State) Result {
	e, problem := s.editWithFence(c.Ref, c.Fence, "note about the checkpoint file")
	if problem == nil && e.sh.Checkpoint() == nil {
		e.warn(Warning{Kind: WarnCheckpointFile})
	}
	return Result{Err: problem}
}

// Automatic saves that do not happen.
//
// These warnings are about tasks whose checkpoint_files are not saved. The next checkpoint of the stage removes them.

// These values of WarningKind need task.AutoSaving. The Name of the last three is the Detail of a task.Obstacle.
const (
	WarnNothingSaved WarningKind = "nothing-saved" // a task has started again without a checkpoint
	WarnHalfWritten  WarningKind = "half-written"
	WarnNoMatch      WarningKind = "no-match"
	WarnSaveFailed   WarningKind = "save-failed"
)

var savingWarnings = []WarningKind{WarnNothingSaved, WarnHalfWritten, WarnNoMatch, WarnSaveFailed}

var warningOfObstacle = map[task.ObstacleKind]WarningKind{
	task.ObstacleHalfWritten: WarnHalfWritten,
	task.ObstacleNoMatch:     WarnNoMatch,
	task.ObstacleError:       WarnSaveFailed,
}

// IsAboutSaving reports whether a warning says that checkpoint_files are not saved.
func (w Warning) IsAboutSaving() bool { return slices.Contains(savingWarnings, w.Kind) }

// dropSavingWarnings removes the stage's warnings that checkpoint_files are not saved.
func (e stageEdit) dropSavingWarnings() {
	for _, kind := range savingWarnings {
		e.dropWarning(kind)
	}
}

// noteNothingSaved is called before a shard is granted. It warns if an earlier attempt has run, and has saved none of its checkpoint_files.
func (e shardEdit) noteNothingSaved() {
	if len(e.spec.CheckpointFiles) == 0 || e.sh.Checkpoint() != nil {
		return
	}
	last := e.sh.lastRun()
	if last == nil {
		return
	}
	wasMoved := isInterruption(last.Outcome) && last.Outcome.End != task.EndCancelled
	startsUnasked := wasMoved || e.sh.Fails > 0 // lanjobs retry, which may have dropped the checkpoint, resets the failures
	if startsUnasked && e.s.Nodes.allHave(task.AutoSaving) {
		e.warn(Warning{Kind: WarnNothingSaved})
	}
}

// NoteObstacle is the command that adds a warning about why checkpoint_every cannot save a task's state. It requires a valid lease.
type NoteObstacle struct {
	Ref      task.ShardRef
	Fence    task.Fence
	Obstacle task.Obstacle
}

// maxObstacleDetail bounds Warning.Name for an obstacle, because warnings do not count toward the weight of a job.
const maxObstacleDetail = 300

// apply adds the warning that corresponds to the obstacle's kind.
func (c *NoteObstacle) apply(s *State) Result {
	kind, isKnown := warningOfObstacle[c.Obstacle.Kind]
	if !isKnown {
		return refuse(task.ErrInvalid, "", "obstacle %d is not known", c.Obstacle.Kind)
	}
	e, problem := s.editWithFence(c.Ref, c.Fence, "note about a checkpoint")
	if problem == nil {
		e.warn(Warning{Kind: kind, Name: clip.Bytes(c.Obstacle.Detail, maxObstacleDetail)})
	}
	return Result{Err: problem}
}
