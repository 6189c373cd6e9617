package fsm

import (
	"slices"

	"lanjobs/task"
)

// This file keeps a failure that success.at_least has tolerated from failing later jobs. The item stays in the backlog of its key and runs
// again, but with an excuse: it counts only if it succeeds. Otherwise one dead link among two new ones would fail every night's job.

// excusingItems is the feature that backlogs and stages store excuses.
var excusingItems = task.Feature{Level: 12}

// excuse says which failures of an item do not count. Each value includes the one before. The numbers are stored.
type excuse uint8

const (
	noExcuse      excuse = iota
	excusedHere          // this stage has tolerated its failure
	excusedOnward        // it has succeeded here, and runs again only for a tolerated failure in a later stage. Its own items inherit this
)

// excusedList is the list of a shards.from stage, with an excuse for each item.
type excusedList struct {
	items   []string
	excuses []excuse
}

func (l *excusedList) add(x excuse, items ...string) {
	l.items = append(l.items, items...)
	for range items {
		l.excuses = append(l.excuses, x)
	}
}

// storedExcuses returns the value for Stage.Excuses.
func (l *excusedList) storedExcuses() []excuse {
	if len(l.excuses) == 0 || slices.Max(l.excuses) == noExcuse {
		return nil
	}
	return l.excuses
}

// excusesOfShard returns the excuses of a shard's items, or nil if its stage has none.
func (j *Job) excusesOfShard(stage, shard int) []excuse {
	all := j.Stages[stage].Excuses
	if len(all) == 0 {
		return nil
	}
	r := j.positionsOf(stage, shard)
	if r.Start < 0 || r.Start >= r.End || r.End > int64(len(all)) { // only in a damaged snapshot
		return nil
	}
	return all[r.Start:r.End]
}

// excusedItems counts the items of a shard whose failure does not count.
func (j *Job) excusedItems(stage, shard int) (n int64) {
	for _, x := range j.excusesOfShard(stage, shard) {
		if x != noExcuse {
			n++
		}
	}
	return n
}

// passedExcuse returns the excuse of the items that a shard gives a later stage. A batch does not say which of its items has made a line, so
// all of them must pass one on.
func (j *Job) passedExcuse(stage, shard int) excuse {
	own := j.excusesOfShard(stage, shard)
	if len(own) > 0 && slices.Min(own) == excusedOnward {
		return excusedOnward
	}
	return noExcuse
}

// excuseFinder finds the excuses of backlogs. It reads each stage once, however many keys there are.
type excuseFinder struct {
	s      *State
	earned map[stageOfJob]map[string]excuse
}

type stageOfJob struct {
	job   task.JobID
	stage string
}

// newExcuseFinder returns nil below the level of excusingItems.
func (s *State) newExcuseFinder() *excuseFinder {
	if !s.Nodes.allHave(excusingItems) {
		return nil
	}
	return &excuseFinder{s, map[stageOfJob]map[string]excuse{}}
}

// ofBacklog returns the excuses of a key's backlog, by item. Level 11 has stored none, so the first and the last job that have had its lines
// are asked, if they still exist.
func (f *excuseFinder) ofBacklog(key string, b backlog) map[string]excuse {
	if f == nil || b.Lines == "" {
		return nil
	}
	excuses := map[string]excuse{}
	first := f.s.Keys.find(key, f.s.Uptime)
	for i, item := range splitItems(b.Lines) {
		if i < len(b.Excuses) {
			excuses[item] = b.Excuses[i]
		} else {
			excuses[item] = max(f.earnedIn(first, b.Stage)[item], f.earnedIn(b.Job, b.Stage)[item])
		}
	}
	return excuses
}

// after returns the value for backlog.Excuses, when a job has ended and some lines of a backlog are left.
func (f *excuseFinder) after(job task.JobID, key string, b backlog, left []string) []excuse {
	if f == nil || len(left) == 0 {
		return nil
	}
	old := f.ofBacklog(key, b)
	earned := f.earnedIn(job, b.Stage)
	return task.Map(left, func(item string) excuse { return max(old[item], earned[item]) })
}

// earnedIn returns the excuses that a stage of a job gives its unfinished items, by item. A job that is deleted gives none.
func (f *excuseFinder) earnedIn(job task.JobID, name string) map[string]excuse {
	earned, isKnown := f.earned[stageOfJob{job, name}]
	j := f.s.Jobs.Get(job)
	if isKnown || j == nil {
		return earned
	}
	stage := j.Spec.Stage(name)
	if stage < 0 || j.Spec.Stages[stage].ShardsFrom == "" {
		return nil
	}
	earned = map[string]excuse{}
	for k, x := range f.earnedByShards(j, stage) {
		for _, item := range j.itemsOfShard(stage, k) {
			other, isRepeated := earned[item]
			if !isRepeated || x < other {
				earned[item] = x
			}
		}
	}
	f.earned[stageOfJob{job, name}] = earned
	return earned
}

// earnedByShards returns the excuse that each shard of a stage has earned. A successful one needs an excuse for all that later stages have
// not finished of it.
func (f *excuseFinder) earnedByShards(j *Job, stage int) []excuse {
	st := &j.Stages[stage]
	earned := make([]excuse, st.Len())
	for k := range earned {
		if st.At(k).State == task.ShardSucceeded {
			earned[k] = excusedOnward
		} else if st.State == task.StagePartial {
			earned[k] = excusedHere
		}
	}
	for _, later := range j.stagesFedBy(stage) {
		finished := f.s.finishedItems(j, later)
		excuses := f.earnedIn(j.ID, j.Spec.Stages[later].Name)
		counts := func(item string) bool { return excuses[item] == noExcuse }
		for k := range earned {
			if earned[k] == excusedOnward && slices.ContainsFunc(f.s.unfinishedItems(j, later, k, finished), counts) {
				earned[k] = noExcuse
			}
		}
	}
	return earned
}

// storesExcuses reports whether the job has something that needs excusingItems.
func (j *Job) storesExcuses() bool {
	return slices.ContainsFunc(j.Stages, func(st Stage) bool { return len(st.Excuses) > 0 })
}
