package chaostest

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"lanjobs/task"
)

// saying returns the lines with one of the verbs.
func saying(lines []Line, verbs ...Verb) []Line {
	return slices.DeleteFunc(slices.Clone(lines), func(l Line) bool { return !slices.Contains(verbs, l.Verb) })
}

// checkCheckpoints checks that each attempt gets the last confirmed checkpoint, or a later one whose confirmation was lost.
func (v *Verdict) checkCheckpoints(lines []Line) {
	saves := map[shardID][]Line{}
	for _, l := range saying(lines, Saving, Saved) {
		saves[l.shard()] = append(saves[l.shard()], l)
	}
	for _, start := range saying(lines, Starts) {
		confirmed, sent := int64(0), start.N == 0
		for _, l := range saves[start.shard()] {
			if l.Fence < start.Fence && l.Verb == Saved {
				confirmed = max(confirmed, l.N)
			}
			sent = sent || l.Fence < start.Fence && l.N == start.N
		}
		if start.N < confirmed {
			v.violate(NothingLost, "%s: fence %d got checkpoint %d, but %d was confirmed", start.shard(), start.Fence, start.N, confirmed)
		} else if !sent {
			v.violate(NothingLost, "%s: fence %d got checkpoint %d, which no earlier attempt has saved", start.shard(), start.Fence, start.N)
		}
	}
}

// checkLists checks that the list of a job has each confirmed word once.
func (v *Verdict) checkLists(lines []Line) {
	added := saying(lines, Added)
	for _, list := range saying(lines, Finds) {
		words := strings.Split(list.Name, ",")
		for _, l := range added {
			if l.Job == list.Job && !slices.Contains(words, l.Name) {
				v.violate(NothingLost, "%s: the word %s was confirmed, but the list is %s", l.Job, l.Name, list.Name)
			}
		}
		slices.Sort(words)
		if len(slices.Compact(words)) < len(words) {
			v.violate(NothingTwice, "%s: the list has a word twice: %s", list.Job, list.Name)
		}
	}
}

// resultID names a result.
type resultID struct {
	job  task.JobID
	name string
}

// lastMakers returns the highest fence that has begun each result.
func lastMakers(lines []Line) map[resultID]task.Fence {
	last := map[resultID]task.Fence{}
	for _, l := range saying(lines, Makes) {
		id := resultID{l.Job, l.Name}
		last[id] = max(last[id], l.Fence)
	}
	return last
}

// checkItems checks that no finished item is handed out again, and that a stage reads what the last attempt of the stage before has made.
func (v *Verdict) checkItems(lines []Line) {
	last := lastMakers(lines)
	for _, l := range saying(lines, Finished, Reads) {
		maker := last[resultID{l.Job, l.Name}]
		if l.Verb == Finished && maker > l.Fence {
			v.violate(NothingTwice, "%s: fence %d has finished %s, and fence %d got that item again", l.Job, l.Fence, l.Name, maker)
		}
		if l.Verb == Reads && maker != task.Fence(l.N) {
			v.violate(NoOldFence, "%s got %s of fence %d, but the last attempt at it has fence %d", l.shard(), l.Name, l.N, maker)
		}
	}
}

// checkSubmits checks that each request has become one job, which has succeeded. One whose owner has passed over a task is partial.
func (v *Verdict) checkSubmits(h *History) {
	ends := map[task.JobID]task.JobState{}
	for shard := range asked(h.Lines, PassOver) {
		ends[shard.job] = task.JobPartial
	}
	for _, s := range h.Submits {
		ids, states := slices.Clone(s.Answers), map[task.JobID]task.JobState{}
		for _, j := range h.Jobs {
			if slices.Contains(j.Labels, task.KV{Name: RequestLabel, Value: s.Request}) {
				ids, states[j.ID] = append(ids, j.ID), j.State
			}
		}
		slices.Sort(ids)
		ids = slices.Compact(ids)
		switch {
		case len(ids) > 1:
			v.violate(NothingTwice, "request %s has become the jobs %s", s.Request, ids)
		case len(states) == 0:
			v.violate(NothingLost, "request %s was confirmed as job %s, which does not exist", s.Request, ids)
		case states[ids[0]] != cmp.Or(ends[ids[0]], task.JobSucceeded):
			v.violate(NothingLost, "job %s is %s", ids[0], states[ids[0]])
		default:
			v.Counts[Jobs]++
		}
	}
}

// checkResults checks that each job has its results and no others, that their bytes are right, and that the last attempts have made them.
func (v *Verdict) checkResults(h *History) {
	want, last := map[resultID]task.Sum{}, lastMakers(h.Lines)
	for _, s := range h.Submits {
		for name, sum := range s.Want {
			for _, job := range s.Answers {
				want[resultID{job, name}] = sum
			}
		}
	}
	for _, r := range h.Results {
		id := resultID{r.Job, r.Name}
		v.Counts[Results]++
		switch sum, wanted := want[id]; {
		case !wanted:
			v.violate(RightFiles, "%s has a result %s too many", r.Job, r.Name)
		case r.Listed != r.Fetched:
			v.violate(RightFiles, "%s: %s is listed with the checksum %.12s, and arrives with %.12s", r.Job, r.Name, r.Listed, r.Fetched)
		case r.Payload != sum:
			v.violate(RightFiles, "%s: %s has the checksum %.12s, but its input gives %.12s", r.Job, r.Name, r.Payload, sum)
		case r.Fence != last[id]:
			v.violate(NoOldFence, "%s: %s is of fence %d, but the last attempt at it has fence %d", r.Job, r.Name, r.Fence, last[id])
		}
		delete(want, id)
	}
	for id := range want {
		v.violate(NothingLost, "%s lacks its result %s", id.job, id.name)
	}
}

// clocksAgree is by how much clocks may differ that the cluster takes for equal.
const clocksAgree = 2 * time.Second

// checkSchedule checks that each planned time has one run, and that none is for the future or for a time before the schedule.
func (v *Verdict) checkSchedule(h *History) {
	runs := map[int64]task.JobID{}
	for _, l := range saying(h.Lines, RunsAt) {
		if planned := time.Unix(l.N, 0); planned.After(l.At.Add(clocksAgree)) || planned.Before(h.Began.Add(-clocksAgree)) {
			v.violate(RightTime, "job %s ran for %s at %s", l.Job, planned.UTC(), l.At.UTC())
			continue
		}
		if other := runs[l.N]; other != "" && other != l.Job {
			v.violate(NothingTwice, "the jobs %s and %s ran for %s", other, l.Job, time.Unix(l.N, 0).UTC())
		}
		runs[l.N] = l.Job
	}
	times := slices.Sorted(maps.Keys(runs))
	for i := 1; i < len(times); i++ {
		if next := time.Unix(times[i-1], 0).Add(Period); next.Unix() != times[i] {
			v.violate(NothingLost, "no job ran for %s", next.UTC())
		}
	}
}

// checkFollowers checks that each job of Cards is followed by one run.
func (v *Verdict) checkFollowers(h *History) {
	runs := map[task.JobID]task.JobID{}
	for _, l := range saying(h.Lines, RunsAfter) {
		cause := task.JobID(l.Name)
		if other := runs[cause]; other != "" && other != l.Job {
			v.violate(NothingTwice, "the jobs %s and %s ran after %s", other, l.Job, cause)
		}
		runs[cause] = l.Job
	}
	for _, j := range h.Jobs {
		if Work(j.Name) == Cards && j.State == task.JobSucceeded && runs[j.ID] == "" {
			v.violate(NothingLost, "no job ran after %s", j.ID)
		}
	}
}
