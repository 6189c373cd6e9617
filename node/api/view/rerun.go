package view

import (
	"slices"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// This file names the tasks that run again although they have succeeded.

// maxGroupItems bounds TaskGroup.Items.
const maxGroupItems = 5

// taskGroup describes some shards of a stage, given in ascending order. It returns nil if there are none.
func taskGroup(j *fsm.Job, stage int, shards []int) *apitype.TaskGroup {
	if len(shards) == 0 {
		return nil
	}
	g := &apitype.TaskGroup{Stage: j.Spec.Stages[stage].Name, Shards: task.FormatRanges(shards), Count: len(shards)}
	if len(j.Items(stage)) == 0 {
		return g
	}
	for _, k := range shards {
		items := []string{j.Item(stage, k)}
		if j.Spec.Stages[stage].Size > 0 {
			r, _ := j.RangeOf(stage, k)
			items = j.Items(stage)[r.Start:r.End]
		}
		g.ItemCount += len(items)
		g.Items = append(g.Items, items[:min(len(items), maxGroupItems-len(g.Items))]...)
	}
	return g
}

// addNamed says what a retry does to the tasks that it names. named may be nil.
func addNamed(preview *apitype.RetryPreview, j *fsm.Job, named *fsm.NamedShards) {
	if named == nil {
		return
	}
	preview.Discarded = taskGroup(j, named.Stage, named.Succeeded)
	preview.Skipped = taskGroup(j, named.Stage, named.Skipped)
	preview.Unfinished = taskGroup(j, named.Stage, named.Unfinished)
}

// lostPrevious counts the files from before earlier retries whose content a retry deletes. A result replaces such a file of its task and name.
func lostPrevious(j *fsm.Job, plan *fsm.RetryPlan) int {
	if len(j.Previous) == 0 {
		return 0
	}
	added := func(stage, shard int) []task.File {
		if sh := j.Shard(stage, shard); sh != nil && plan.Resets(stage, shard) {
			return sh.Results()
		}
		return nil
	}
	var entries, replaced, others int
	for i, k := range (Selection{}).All(j) {
		entries += len(added(i, k))
	}
	for _, previous := range j.Previous {
		for _, old := range previous.Files {
			newer, isReplaced := fsm.FindFile(added(previous.Stage, previous.Shard), old.Name)
			if !isReplaced {
				entries++
			}
			switch {
			case old.IsFolder():
			case !isReplaced:
				others++
			case newer.Sum != old.Sum:
				replaced++
			}
		}
	}
	if entries > fsm.MaxPreviousFiles {
		return replaced + others
	}
	return replaced
}

// addReruns sets StageView.Rerun.
func addReruns(out *apitype.JobView, j *fsm.Job) {
	for i := range j.Stages {
		st := &j.Stages[i]
		var shards []int
		for k := range st.Len() {
			if hasDiscardedSuccess(st.At(k), &j.Spec.Stages[i]) {
				shards = append(shards, k)
			}
		}
		if len(shards) < st.Len() {
			out.Stages[i].Rerun = taskGroup(j, i, shards)
		}
	}
}

// hasDiscardedSuccess reports whether the history of a shard has a success other than the one that counts now.
func hasDiscardedSuccess(sh *fsm.Shard, spec *task.StageSpec) bool {
	return slices.ContainsFunc(sh.History(), func(a task.AttemptRecord) bool {
		countsNow := sh.State == task.ShardSucceeded && a.Fence == sh.Fence
		return !countsNow && spec.Retry.Judge(a.Outcome) == task.VerdictSucceeded
	})
}
