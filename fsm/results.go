package fsm

import (
	"cmp"
	"slices"
	"strings"

	"lanjobs/task"
)

// PutResults records the result files of a running attempt. It requires a valid lease and is idempotent.
type PutResults struct {
	Ref     task.ShardRef
	Fence   task.Fence
	Files   []task.File
	Keepers []task.NodeID // the machines that have the files
	// Final is true if the task has exited. The files are then kept only if the attempt succeeds. Files saved earlier go to the
	// next attempt.
	Final bool

	// Failed is true if the task has failed. Its files replace those of the shard's previous failure, and no task gets them.
	Failed  bool            `wire:"later"`
	LeftOut []task.Omission `wire:"later"` // what the patterns left out; only with Final or Untouched

	// Reports is true if the files are reports. They are added to those of the attempt, and stay however it ends.
	Reports bool `wire:"later"`

	// Untouched is true if the files are untouched inputs. They are added to those of the attempt.
	Untouched bool `wire:"later"`
}

// Needs returns the feature of what the command has and earlier versions cannot store.
func (c *PutResults) Needs() task.Feature {
	if c.Untouched {
		return task.UntouchedInputs
	}
	if c.Reports {
		return task.Reporting
	}
	if c.Failed || len(c.LeftOut) > 0 || task.AnyDate(c.Files) {
		return task.FileFacts
	}
	return task.Feature{}
}

func (c *PutResults) apply(s *State) Result {
	if problem := checkStored(c.Files, c.Keepers); problem != nil {
		return Result{Err: problem}
	}
	if len(c.LeftOut) > task.MaxOmissions || slices.ContainsFunc(c.LeftOut, func(o task.Omission) bool { return task.BadFileName(o.Name) != "" || len(o.Why) > maxIDLength }) {
		return refuse(task.ErrInvalid, "", "results may name up to %d files that were left out, each with a relative name", task.MaxOmissions)
	}
	e, problem := s.holder(c.Ref, c.Fence, "results")
	if problem == nil && c.Reports {
		return Result{Err: e.putReports(c.Files)}
	}
	if problem == nil && c.Untouched {
		return Result{Err: e.putUntouched(c)}
	}
	if problem == nil && c.Failed {
		return Result{Err: e.putFailed(mergeFiles(c.Files))}
	}
	if problem != nil || len(c.Files) == 0 {
		return Result{Err: problem}
	}
	x := *e.sh.extra()
	x.Keepers = c.Keepers
	if c.Final {
		x.Results, x.LeftOut = mergeFiles(c.Files), c.LeftOut
	} else {
		if hasNewContent(x.Saved, c.Files) && s.Nodes.allHave(task.Checkpointing) {
			x.SavedAt = s.Clock
		}
		x.Saved = mergeFiles(x.Saved, c.Files)
	}
	if problem := cmp.Or(e.checkResults(mergeFiles(x.Saved, x.Results)), s.checkSpace(x.weight()-e.sh.Extra.weight())); problem != nil {
		return Result{Err: problem}
	}
	e.change(func(old *Extra) { *old = x })
	return Result{}
}

// hasNewContent reports whether one of the files is missing from a sorted list, or differs there.
func hasNewContent(saved, files []task.File) bool {
	return slices.ContainsFunc(files, func(f task.File) bool {
		old, _ := FindFile(saved, f.Name)
		return old.Sum != f.Sum
	})
}

// checkStored checks the form of result files and of the machines that have them.
func checkStored(files []task.File, keepers []task.NodeID) *task.Problem {
	if len(keepers) > 2 || slices.ContainsFunc(keepers, func(id task.NodeID) bool { return !validID(id) }) ||
		slices.ContainsFunc(files, func(f task.File) bool { return !validFile(f) || f.Sum == "" || len(f.Data) > 0 }) {
		return problemf(task.ErrInvalid, "", "a result needs a relative name, a size, a SHA-256, and at most two machines")
	}
	return nil
}

// putFailed stores the files of a failed task. Shards may use the same names for them, because each shard's are fetched into a folder of
// its own.
func (e shardEdit) putFailed(files []task.File) *task.Problem {
	old := e.sh.extra().Failed
	if len(files)+len(old) == 0 {
		return nil
	}
	total := e.st.results.failed + len(files) - len(old)
	if len(e.spec.Results) == 0 || len(files) > task.MaxResults || total > task.MaxFiles {
		// The files of a cancelled attempt can put this sentence into the state, so it is fixed like those of reasons.go.
		return problemf(task.ErrTooLarge, "", "a stage with results keeps up to %d files of failed tasks, and %d for each shard", task.MaxFiles, task.MaxResults)
	}
	if problem := e.s.checkSpace(filesWeight(files) - filesWeight(old)); problem != nil {
		return problem
	}
	e.change(func(x *Extra) { x.Failed = files })
	return nil
}

// checkResults returns an error if there are too many result files, or if another shard has a different file with the same name.
func (e shardEdit) checkResults(files []task.File) *task.Problem {
	if len(e.spec.Results) == 0 {
		return problemf(task.ErrInvalid, "", "stage %s cannot save result files: the job file does not set \"results\" for it", e.spec.Name)
	}
	advice := "Put $LANJOBS_SHARD or $LANJOBS_ITEM_STEM into the name"
	if e.j.Batched(e.i) {
		advice = "Name each result after its item"
	}
	if finished := e.sh.extra().finished().Results; finished != nil {
		for _, f := range files {
			if earlier, found := FindFile(finished, f.Name); found && earlier.Sum != f.Sum {
				return problemf(task.ErrConflict, "", "two items of a task wrote the result file %s, with different content. %s", task.ShowFile(f.Name), advice)
			}
		}
		files = mergeFiles(finished, files)
	}
	if k := e.st.results.firstConflict(e.k, files); k >= 0 {
		for _, theirs := range e.st.At(k).extra().resultLists() {
			for _, other := range theirs {
				if own, found := FindFile(files, other.Name); found && own.Sum != other.Sum {
					return problemf(task.ErrConflict, "", "task %s/%d wrote the result file %s, and so did %s/%d, with different content. %s",
						e.spec.Name, e.k, task.ShowFile(own.Name), e.spec.Name, k, advice)
				}
			}
		}
	}
	total := e.st.results.total - e.sh.extra().resultCount() + len(files)
	if len(files) > task.MaxResults || total > task.MaxFiles {
		return problemf(task.ErrTooLarge, "", "a task may have %d results, and a stage %d; %s", task.MaxResults, task.MaxFiles, task.UseAnArchive)
	}
	return nil
}

func validFile(f task.File) bool {
	validSize := f.Size >= 0 && f.Size <= task.MaxFileSize
	validSum := f.Sum == "" || f.Sum.Valid()
	return task.BadFileName(f.Name) == "" && validSize && validSum
}

// mergeFiles returns the files of all lists, sorted by name. Of files with the same name, the last one stays. The result may be one of the
// lists, so the caller must not modify it.
func mergeFiles(lists ...[]task.File) (all []task.File) {
	for _, list := range lists {
		if len(list) > 0 {
			all = mergeSorted(all, sortedFiles(list))
		}
	}
	return all
}

// sortedFiles returns a list sorted by name, with only the last file of each name. It copies the list only if that changes it.
func sortedFiles(files []task.File) []task.File {
	for i := 1; i < len(files); i++ {
		if files[i-1].Name >= files[i].Name {
			files = slices.Clone(files)
			slices.Reverse(files)
			slices.SortStableFunc(files, task.ByName)
			return slices.CompactFunc(files, func(a, b task.File) bool { return a.Name == b.Name })
		}
	}
	return files
}

// mergeSorted merges two results of sortedFiles, and modifies neither. A later file replaces an earlier one of its name.
func mergeSorted(earlier, later []task.File) []task.File {
	if len(earlier) == 0 {
		return later
	}
	all := make([]task.File, 0, len(earlier)+len(later))
	for _, f := range later {
		at, found := slices.BinarySearchFunc(earlier, f, task.ByName)
		all = append(append(all, earlier[:at]...), f)
		if found {
			at++
		}
		earlier = earlier[at:]
	}
	return append(all, earlier...)
}

// FindFile looks for a name among files that are sorted by name.
func FindFile(files []task.File, name string) (task.File, bool) {
	if i, found := slices.BinarySearchFunc(files, name, func(f task.File, name string) int { return strings.Compare(f.Name, name) }); found {
		return files[i], true
	}
	return task.File{}, false
}

// FilesNamed returns the part of a sorted list that has a name, or the whole list for "".
func FilesNamed(files []task.File, name string) []task.File {
	if name == "" {
		return files
	}
	if f, found := FindFile(files, name); found {
		return []task.File{f}
	}
	return nil
}

func filesWeight(files []task.File) (n int64) {
	for _, f := range files {
		n += int64(len(f.Name)+len(f.Sum)) + 72
	}
	return n
}

// filesWeight returns the approximate bytes that the lists of files use.
func (x *Extra) filesWeight() int64 {
	n := filesWeight(x.finished().Results) + filesWeight(x.Saved) + filesWeight(x.Results) + filesWeight(x.Failed)
	n += filesWeight(x.finished().Reports) + filesWeight(x.Reports) + filesWeight(x.Untouched)
	for _, o := range x.LeftOut {
		n += int64(len(o.Name)+len(o.Why)) + 32
	}
	for _, d := range x.Delivered {
		n += d.weight()
	}
	return n
}

// hasFileFacts reports whether a shard of the job stores something that needs task.FileFacts.
func (j *Job) hasFileFacts() bool {
	for i := range min(len(j.Stages), len(j.Spec.Stages)) {
		if !j.Spec.Stages[i].KeepsFiles() {
			continue
		}
		for k := range j.Stages[i].Len() {
			if x := j.Stages[i].At(k).extra(); len(x.Failed)+len(x.LeftOut) > 0 || task.AnyDate(x.Saved) || task.AnyDate(x.Results) {
				return true
			}
		}
	}
	return false
}

// FailedFiles returns the files of a shard that has not succeeded, sorted by name: those that its task left when it last failed or was
// cancelled, and those that it saved. It returns nil if no attempt has ended yet.
func (sh *Shard) FailedFiles() []task.File { return sh.FailedFilesNamed("") }

// FailedFilesNamed returns those of the shard's FailedFiles that have a name, or all of them for "". It does not build the whole list to
// find one file.
func (sh *Shard) FailedFilesNamed(name string) []task.File {
	if x := sh.extra(); sh.State != task.ShardSucceeded && len(x.History) > 0 {
		return slices.Clone(mergeFiles(FilesNamed(x.Saved, name), FilesNamed(x.Failed, name)))
	}
	return nil
}

// LeftOut returns some of what the patterns left out of the shard's results.
func (sh *Shard) LeftOut() []task.Omission { return sh.extra().LeftOut }

// Results returns the results of a shard that has succeeded, sorted by name.
func (sh *Shard) Results() []task.File {
	if sh.State != task.ShardSucceeded {
		return nil
	}
	return sh.extra().Results
}

// Results returns the results of all shards that have succeeded, sorted by name.
func (st *Stage) Results() []task.File {
	var all []task.File
	for k := range st.Len() {
		all = append(all, st.At(k).Results()...)
	}
	return mergeFiles(all)
}

// hasUnfetchedResults reports whether the job may have results that nobody has fetched.
func (j *Job) hasUnfetchedResults() bool { return !j.Fetched && j.Spec.HasResults() }

// noRoomWait is how long a shard waits after every machine has lacked the disk space for its files.
const noRoomWait = 30 * task.Second

// afterNoRoom returns the retry delay for a shard whose files did not fit on a machine's disk. There is no delay while other machines are left
// to try. When a machine fails a second time, the list of tried machines is cleared and the shard waits.
func (e shardEdit) afterNoRoom() task.Millis {
	noRoom := func(a task.AttemptRecord) bool { return a.Outcome.End == task.EndNoRoom }
	if !slices.ContainsFunc(e.sh.History(), func(a task.AttemptRecord) bool { return noRoom(a) && a.Node == e.node().Info.ID }) {
		return 0
	}
	e.change(func(x *Extra) { x.History = without(x.History, noRoom) })
	return noRoomWait
}
