package view

import (
	"cmp"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// CancelledShards says what has become of the shards that a cancel names.
func (v *View) CancelledShards(j *fsm.Job, c *fsm.CancelShards, caller task.Person) *apitype.CancelledShards {
	i := j.Spec.Stage(c.Stage)
	out := &apitype.CancelledShards{Job: j.ID, Name: j.Spec.Name, Stage: c.Stage, ColleaguesJob: ownerOf(j).IsColleagueOf(caller)}
	out.MostSuccesses, out.NeededSuccesses = j.BestOutcome(i)
	for _, k := range c.Numbers(j) {
		sh := j.Shard(i, k)
		switch {
		case sh.WasCancelled() && sh.State.Leased():
			out.Stopping = addNumber(out.Stopping, k)
			out.KeepsFiles = out.KeepsFiles || j.KeepsFilesOf(i, k)
		case sh.WasCancelled():
			out.Cancelled = addNumber(out.Cancelled, k)
			out.KeepsFiles = out.KeepsFiles || sh.HasOrAwaitsFailedFiles()
		case sh.State == task.ShardSucceeded:
			out.Succeeded = addNumber(out.Succeeded, k)
		case sh.State.Done() || j.Stages[i].State.Done():
			out.Ended = addNumber(out.Ended, k)
		}
		if sh.WasCancelled() {
			out.Items += j.CancelledItems(i, k)
			out.Item = v.itemOrMachine(j, i, k)
		}
	}
	if out.Items != 1 {
		out.Item = ""
	}
	return out
}

func (v *View) itemOrMachine(j *fsm.Job, i, k int) string {
	if pin := j.PinnedTo(i, k); pin != "" {
		return v.Nodes.NameOf(pin)
	}
	return j.Item(i, k)
}

// addNumber adds a number that is higher than all before it.
func addNumber(ranges []task.Range, k int) []task.Range {
	if last := len(ranges) - 1; last >= 0 && ranges[last].Last == k-1 {
		ranges[last].Last = k
		return ranges
	}
	return append(ranges, task.Range{First: k, Last: k})
}

// AfterCancel returns what a caller who has cancelled a job may not know, or nil.
func (v *View) AfterCancel(j *fsm.Job, caller task.Person) *apitype.AfterCancel {
	out := &apitype.AfterCancel{ColleaguesJob: ownerOf(j).IsColleagueOf(caller), KeepsFiles: v.keepsFiles(j)}
	unfinished(v.State, func(other *fsm.Job) {
		endsWithIt := other.ID == j.Spec.Parent.Job
		if other.Spec.Name != j.Spec.Name || other.Cancelling || endsWithIt {
			return
		}
		out.Schedule = cmp.Or(out.Schedule, v.scheduleOf(other))
		if other.Person().IsColleagueOf(caller) {
			out.OtherNamesakes++
		} else {
			out.OwnNamesakes = append(out.OwnNamesakes, other.ID)
		}
	})
	if !out.ColleaguesJob && !out.KeepsFiles && len(out.OwnNamesakes)+out.OtherNamesakes == 0 {
		return nil
	}
	return out
}

// keepsFiles reports whether a task that was stopped with its job will leave files, or has.
func (v *View) keepsFiles(j *fsm.Job) bool {
	for i := range j.Stages {
		for k := 0; j.Cancelling && j.KeepsFiles && k < j.Stages[i].Len(); k++ {
			sh := j.Shard(i, k)
			willKeep := sh.State.Leased() && j.KeepsFilesOf(i, k)
			if willKeep || sh.State == task.ShardCancelled && sh.HasOrAwaitsFailedFiles() {
				return true
			}
		}
	}
	return false
}

// comingFiles lists the cancelled tasks of a job whose files have yet to be stored.
func (v *View) comingFiles(j *fsm.Job) (out []apitype.ComingFiles) {
	for i := range j.Stages {
		spec := &j.Spec.Stages[i]
		for k := 0; spec.KeepsFiles() && k < j.Stages[i].Len(); k++ {
			n := cmp.Or(v.StoringNode(j, i, k, v.Clock), v.OfflineNodeWithFiles(j.Shard(i, k)))
			if n != nil {
				out = append(out, apitype.ComingFiles{Stage: spec.Name, Shard: k, NodeName: n.Name(), Away: !n.Online})
			}
		}
	}
	return out
}
