package fsm

import (
	"slices"
	"strings"

	"lanjobs/task"
)

// PutResults records results under the lease. Repeating it changes nothing.
type PutResults struct {
	Ref     task.ShardRef
	Token   task.Token
	Files   []task.File
	Keepers []task.NodeID // the machines that have the files
	// Final: the task has ended, and the files count only if this attempt succeeds. Otherwise the next attempt gets them too.
	Final bool
}

func (c *PutResults) apply(s *State) Result {
	if len(c.Keepers) > 2 || slices.ContainsFunc(c.Keepers, func(id task.NodeID) bool { return !validID(id) }) ||
		slices.ContainsFunc(c.Files, func(f task.File) bool { return !validFile(f) || f.Sum == "" || len(f.Data) > 0 }) {
		return refuse(task.ErrInvalid, "", "a result needs a relative name, a size, a SHA-256, and at most two machines")
	}
	e, problem := s.holder(c.Ref, c.Token, "results")
	if problem != nil || len(c.Files) == 0 {
		return Result{Err: problem}
	}
	x := *e.sh.extra()
	if x.Keepers = c.Keepers; c.Final {
		x.Results = MergeFiles(c.Files)
	} else {
		x.Saved = MergeFiles(x.Saved, c.Files)
	}
	if r := e.checkResults(MergeFiles(x.Saved, x.Results)); r.Err != nil {
		return r
	}
	if problem := s.full(x.weight() - e.sh.Extra.weight()); problem != nil {
		return Result{Err: problem}
	}
	e.change(func(old *Extra) { *old = x })
	return Result{}
}

// checkResults refuses too many results, and a name under which another shard of the stage has left other content.
func (e shardEdit) checkResults(files []task.File) Result {
	if len(e.spec.Results) == 0 {
		return refuse(task.ErrInvalid, "", "stage %s has no key results", e.spec.Name)
	}
	total := len(files)
	for k := range e.st.Len() {
		if k == e.k {
			continue
		}
		x := e.st.At(k).extra()
		total += max(len(x.Saved), len(x.Results))
		for _, theirs := range [][]task.File{x.Saved, x.Results} {
			for _, other := range theirs {
				if own, found := FindFile(files, other.Name); found && own.Sum != other.Sum {
					return refuse(task.ErrConflict, "", "%s/%d left %s, and so did %s/%d, with other content. Put $LANJOBS_SHARD or $LANJOBS_ITEM_STEM into the name",
						e.spec.Name, e.k, task.ShowFile(own.Name), e.spec.Name, k)
				}
			}
		}
	}
	if len(files) > task.MaxResults || total > task.MaxFiles {
		return refuse(task.ErrTooLarge, "", "a shard may have %d results, and a stage %d; put them into an archive", task.MaxResults, task.MaxFiles)
	}
	return Result{}
}

func validFile(f task.File) bool {
	return task.BadFileName(f.Name) == "" && f.Size >= 0 && f.Size <= task.MaxFileSize && (f.Sum == "" || f.Sum.Valid())
}

// checkFiles is the part of checkStage about files.
func checkFiles(sp *task.Spec, i int) string {
	st := &sp.Stages[i]
	unsent := func(f task.File) bool { return !validFile(f) || f.Size > 0 && f.Sum == "" }
	unreachable := func(f task.File) bool { return !validFile(f) || f.Sum == "" && sp.Home.Offer == "" }
	switch from := sp.Stage(st.FilesFrom); {
	case slices.ContainsFunc(st.Files, unsent) || i == 0 && slices.ContainsFunc(sp.Files, unsent) || slices.ContainsFunc(st.ItemFiles, unreachable):
		return "one of its files is invalid or was not uploaded"
	case len(st.ItemFiles) > 0 && len(st.ItemFiles) != len(st.Items):
		return "items and their files differ in number"
	case st.FilesFrom != "" && (from < 0 || from >= i || !after(sp, i, from)):
		return "files_from must name a stage that it needs"
	}
	return ""
}

// MergeFiles returns the files of all lists, sorted by name. Of files with the same name, the last one stays.
func MergeFiles(lists ...[]task.File) []task.File {
	var all []task.File = slices.Concat(lists...)
	slices.Reverse(all)
	slices.SortStableFunc(all, func(a, b task.File) int { return strings.Compare(a.Name, b.Name) })
	return slices.CompactFunc(all, func(a, b task.File) bool { return a.Name == b.Name })
}

// FindFile looks for a name among files that are sorted by name.
func FindFile(files []task.File, name string) (task.File, bool) {
	if i, found := slices.BinarySearchFunc(files, name, func(f task.File, name string) int { return strings.Compare(f.Name, name) }); found {
		return files[i], true
	}
	return task.File{}, false
}

func filesWeight(files []task.File) (n int64) {
	for _, f := range files {
		n += int64(len(f.Name)+len(f.Sum)) + 72
	}
	return n
}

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
	return MergeFiles(all)
}

// awaitsGet reports whether the job may have results that nobody has fetched.
func (j *Job) awaitsGet() bool { return !j.Fetched && j.Spec.HasResults() }

// EachNeeded calls f, perhaps several times, for each file and each offer that no machine may delete (needed files stay, docs/RULES.md).
func (s *State) EachNeeded(f func(task.Sum)) {
	each := func(files []task.File) {
		for i := range files {
			f(files[i].Sum)
		}
	}
	for _, sc := range s.Schedules.All() {
		each(sc.Spec.StoredFiles())
	}
	s.Jobs.Each(func(j *Job) bool {
		f(j.Spec.Home.Offer)
		if !j.State.Final() {
			each(j.Spec.StoredFiles())
		}
		// The files of a job can be submitted again. What its stages have made would cost hours, so it stays for a retry.
		mayGoOn := j.State != task.JobSucceeded && j.State != task.JobCancelled
		for i := range j.Stages {
			if len(j.Spec.Stages[i].Results) == 0 {
				continue
			}
			wanted := !j.Fetched
			if j.Spec.HandsOn(i) {
				wanted = mayGoOn
			}
			for k := range j.Stages[i].Len() {
				x := j.Stages[i].At(k).extra()
				if wanted {
					each(x.Results)
				}
				if mayGoOn {
					each(x.Saved)
				}
			}
		}
		return true
	})
}

// noRoomWait is how long a shard waits after all machines have had no room for its files.
const noRoomWait = 30 * task.Second

// afterNoRoom returns how long a shard waits whose machine cannot store its files. The history keeps one such attempt for each machine, so
// that the plan tries the others at once. If a machine comes up again, all were tried: then they are forgotten, and a new round begins.
func (e shardEdit) afterNoRoom() task.Millis {
	noRoom := func(a task.AttemptRecord) bool { return a.Outcome.End == task.EndNoRoom }
	if !slices.ContainsFunc(e.sh.History(), func(a task.AttemptRecord) bool { return noRoom(a) && a.Node == e.node().Info.ID }) {
		return 0
	}
	e.change(func(x *Extra) { x.History = slices.DeleteFunc(slices.Clone(x.History), noRoom) })
	return noRoomWait
}
