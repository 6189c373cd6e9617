package fsm

import (
	"slices"

	"lanjobs/task"
)

// This file lists the references from the ledger to stored files. The machines' garbage collection keeps or deletes files by them.

// FileUse says why machines keep a file. If a file has several uses, the highest counts.
type FileUse uint8

// The values of FileUse.
const (
	UseOver      FileUse = iota + 1 // a result that nobody needs any more
	UseDelivered                    // kept while there is space: a delivered result, one from before a retry, an earlier or cancelled checkpoint, or a written file
	UseUnfetched                    // a result that the user has not fetched yet
	UseWork                         // a task, a schedule or an upgrade needs the file
)

// EachNeeded calls f with the checksum of each file whose use is above UseOver, which machines keep as long as they have space. It may repeat a
// checksum.
func (s *State) EachNeeded(f func(task.Sum)) {
	s.EachUse(func(sum task.Sum, use FileUse, _ task.JobID) {
		if use > UseOver {
			f(sum)
		}
	})
}

// EachUse calls f for each reference to a file, with the file's checksum, the reason to keep it, and the job that produced it ("" for inputs and
// programs). See "needed files stay" in docs/internals/laws.md. The files of failed tasks are omitted: a half-written video must not take the
// space of other work for weeks.
func (s *State) EachUse(f func(task.Sum, FileUse, task.JobID)) {
	inputs := func(files []task.File) {
		for i := range files {
			f(files[i].Sum, UseWork, "")
		}
	}
	for _, p := range s.Cluster.Upgrade.Programs {
		f(p.Sum, UseWork, "")
	}
	for _, sc := range s.Schedules.All() {
		inputs(sc.Spec.StoredFiles())
	}
	for j := range s.Jobs.Each {
		f(j.Spec.Home.Offer, UseWork, "")
		if !j.State.Final() {
			inputs(j.Spec.StoredFiles())
		}
		for i := range j.Stages {
			if j.Spec.Stages[i].StoresFiles() {
				j.eachUse(i, f)
			}
		}
		j.eachPreviousFile(func(sum task.Sum) { f(sum, j.useOfPrevious(), j.ID) })
		j.eachWrittenSum(func(sum task.Sum) { f(sum, UseDelivered, j.ID) })
	}
}

// eachUse is State.EachUse for one stage: it calls f for each file that the stage's results, reports and checkpoints refer to.
func (j *Job) eachUse(stage int, f func(task.Sum, FileUse, task.JobID)) {
	// Keep the intermediate results of a failed job for a retry, because computing them again may take hours.
	intermediate := UseWork
	if j.State == task.JobSucceeded || j.State == task.JobCancelled {
		intermediate = UseOver
	}
	forResume := intermediate
	if j.State == task.JobCancelled { // a retry continues from the checkpoints
		forResume = UseDelivered
	}
	feedsLaterStage := j.Spec.FeedsLaterStage(stage)
	useOf := func(sh *Shard, name string, isInput bool) FileUse {
		switch {
		case isInput:
			return intermediate
		case j.Fetched:
			return UseOver
		case sh.DeliveredTo(name) != "":
			return UseDelivered
		}
		return UseUnfetched
	}
	for k := range j.Stages[stage].Len() {
		sh := j.Stages[stage].At(k)
		x := sh.extra()
		for _, file := range x.Saved {
			f(file.Sum, intermediate, j.ID)
		}
		for _, file := range x.Untouched { // they join the results when the stage ends, also after a retry
			f(file.Sum, intermediate, j.ID)
		}
		for _, file := range x.checkpointFiles() {
			f(file.Sum, forResume, j.ID)
		}
		for _, file := range x.earlierFiles() {
			f(file.Sum, x.useOfEarlier(forResume), j.ID)
		}
		for _, results := range [][]task.File{x.Results, x.finishedItems().Results} {
			for _, file := range results {
				f(file.Sum, useOf(sh, file.Name, feedsLaterStage), j.ID)
			}
		}
		for _, file := range x.allReports() {
			f(file.Sum, useOf(sh, file.Name, false), j.ID)
		}
	}
	for _, kept := range j.Stages[stage].Kept {
		x := kept.Shard.extra()
		var files []task.File = slices.Concat(x.Saved, x.Results, x.Untouched, x.checkpointFiles())
		for _, file := range files {
			f(file.Sum, max(intermediate, UseUnfetched), j.ID)
		}
		for _, file := range x.earlierFiles() {
			f(file.Sum, UseDelivered, j.ID)
		}
	}
}
