package fsm

import (
	"slices"

	"lanjobs/task"
)

// This file records what the tasks of a stage with task.StageSpec.KeepsWritten have written. These files are no results: no task gets
// them, nothing waits until they are fetched, and machines delete them when they need the space.

// Written is what the task of a shard has left in its private folder.
type Written struct {
	Fence task.Fence  // the last attempt that has left files
	Node  task.NodeID // its machine
	Files []task.File // sorted by name
}

// files returns nil if w is nil.
func (w *Written) files() []task.File {
	if w == nil {
		return nil
	}
	return w.Files
}

// Written returns nil if the shard's task has left no files.
func (sh *Shard) Written() *Written { return sh.extra().Written }

func (sh *Shard) storesWritten() bool { return sh.Written() != nil }

// WrittenAmount counts written files.
type WrittenAmount struct {
	Files int
	Bytes int64
}

func (a *WrittenAmount) add(files []task.File, sign int) {
	a.Files += sign * fileCount(files)
	a.Bytes += int64(sign) * task.TotalSize(files)
}

// putWritten stores the files that an attempt has written, in place of those of an earlier attempt. In a batch they are added, because the
// earlier ones belong to finished items. Without files it changes nothing, and only returns an error if the stage is full.
func (e shardEdit) putWritten(files []task.File) *task.Problem {
	if !e.spec.KeepsWritten && !e.spec.Strict { // a strict task whose results are missing may have misnamed them
		return problemf(task.ErrInvalid, "", "stage %s keeps only its results", e.spec.Name)
	}
	old := e.sh.Written().files()
	staying := e.st.results.written
	all := files
	if e.j.Batched(e.i) {
		all = addWritten(old, files)
	} else {
		staying.add(old, -1)
	}
	isFull := staying.Bytes >= task.MaxWrittenBytes || staying.Files >= task.MaxFiles
	hasTooMany := task.Exceeds(files, task.MaxResults) || e.st.results.written.Files+fileCount(all)-fileCount(old) > task.MaxFiles
	if isFull || hasTooMany {
		return problemf(task.ErrTooLarge, "", "a stage keeps up to %s and %d such files", task.Bytes(task.MaxWrittenBytes), task.MaxFiles)
	}
	if len(files) == 0 {
		return nil
	}
	if problem := e.s.checkSpace(filesWeight(all) - filesWeight(old)); problem != nil {
		return problem
	}
	written := &Written{Fence: e.sh.Fence, Node: e.node().Info.ID, Files: all}
	e.updateExtra(func(x *Extra) { x.Written = written })
	return nil
}

// addWritten merges two sorted lists. It drops an earlier file whose path a later one takes, as a file or as a folder.
func addWritten(earlier, later []task.File) []task.File {
	folders := map[string]bool{}
	for _, f := range later {
		for folder := folderOf(f.Name); folder != ""; folder = folderOf(folder) {
			folders[folder] = true
		}
	}
	laterFiles := task.OnlyFiles(later)
	isInTheWay := func(f task.File) bool { return folders[f.Name] || isOrLiesInFile(f.Name, laterFiles) }
	return mergeFiles(without(earlier, isInTheWay), later)
}

// writtenAfterSuccess returns what a shard keeps when it succeeds. The half file of an earlier attempt must not pass for the work of this one.
func (e shardEdit) writtenAfterSuccess() *Written {
	w := e.sh.Written()
	if w != nil && w.Fence != e.sh.Fence && !e.j.Batched(e.i) {
		return nil
	}
	return w
}

// eachWritten calls f with the written files of each shard that has some, also of those that a retry has set aside. It ignores the spec,
// which an update may have changed since.
func (j *Job) eachWritten(f func([]task.File)) {
	if j.extras == 0 {
		return
	}
	j.hasShard(func(sh *Shard) bool {
		if w := sh.Written(); w != nil {
			f(w.Files)
		}
		return false
	})
}

// eachWrittenSum calls f with the checksum of each written file of the job.
func (j *Job) eachWrittenSum(f func(task.Sum)) {
	j.eachWritten(func(files []task.File) {
		for _, file := range files {
			f(file.Sum)
		}
	})
}

// WrittenAmount counts the written files that the job keeps.
func (j *Job) WrittenAmount() (all WrittenAmount) {
	if j.State.Final() { // it has no index
		j.eachWritten(func(files []task.File) { all.add(files, 1) })
		return all
	}
	for i := range j.Stages {
		all.Files += j.Stages[i].results.written.Files
		all.Bytes += j.Stages[i].results.written.Bytes
	}
	return all
}

// WhyNotKept returns the first reason for which written files of the job were not kept, or "".
func (j *Job) WhyNotKept() string {
	i := slices.IndexFunc(j.Warnings, func(w Warning) bool { return w.Kind == WarnNotKept })
	if i < 0 {
		return ""
	}
	return j.Warnings[i].Name
}
