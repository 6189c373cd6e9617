package fsm

import (
	"math"
	"slices"

	"lanjobs/task"
)

// This file deletes finished jobs, by retention or at a user's request, and tells machines which files and logs no job refers to any more.

// CollectJobs removes finished jobs whose retention is over, or that exceed task.MaxFinishedJobs.
type CollectJobs struct {
	Jobs []task.JobID
	// Chosen means that the leader has selected which jobs to evict for that limit. Otherwise only the oldest jobs may be evicted.
	Chosen bool
}

// apply deletes the named jobs, after checking again that each may be deleted.
func (c *CollectJobs) apply(s *State) Result {
	surplus := s.Jobs.evictionCutoff(s.Uptime)
	kept := s.newestSuccesses()
	for _, id := range c.Jobs {
		if c.Chosen {
			surplus = -1
			if s.Jobs.finishedOverLimit() > 0 {
				surplus = math.MaxInt
			}
		}
		j := s.Jobs.Get(id)
		if j == nil || !j.collectable(s.Uptime, surplus) || kept[id] {
			continue
		}
		reason := "retention"
		if !j.isPastRetention(s.Uptime) {
			reason = "more than " + itoa(task.MaxFinishedJobs) + " finished jobs"
		}
		s.Jobs.remove(j)
		s.specs.drop(j.Spec)
		jobEdit{s, j}.emit(task.EventJobCollect, task.Event{Reason: reason})
	}
	return Result{}
}

// finishedOverLimit returns the number of finished jobs minus task.MaxFinishedJobs. It is positive if too many are stored.
func (js *Jobs) finishedOverLimit() int { return len(js.at) - js.live - task.MaxFinishedJobs }

// NextCollectJobs returns a command that deletes up to n finished jobs which are due for deletion at the given uptime. If there are too many
// finished jobs, it evicts from the job names that have the most, so that a frequent schedule does not erase the history of others. It may scan
// all jobs.
func (s *State) NextCollectJobs(uptime task.Millis, n int) *CollectJobs {
	c, js := &CollectJobs{Chosen: true}, &s.Jobs
	kept := s.newestSuccesses()
	// The table spans all sequence numbers from the oldest stored job on, so near the table's limit the oldest jobs must go first.
	if js.finishedOverLimit() <= 0 || js.table.Span() > maxJobSpan/2 {
		return &CollectJobs{Jobs: js.oldestCollectable(uptime, n, kept)}
	}
	left, share, extra := js.fairShare()
	nameHasTooMany := func(count int) bool { return count > share || count == share && extra > 0 }
	js.Each(func(j *Job) bool {
		if j.justSubmitted(uptime) {
			return false
		}
		surplus := -1
		count := left[j.Spec.Name]
		if j.State.Final() && nameHasTooMany(*count) {
			if *count == share {
				extra--
			}
			*count--
			surplus = j.Seq
		}
		if j.collectable(uptime, surplus) && !kept[j.ID] {
			c.Jobs = append(c.Jobs, j.ID)
		}
		return len(c.Jobs) < n
	})
	return c
}

// fairShare divides task.MaxFinishedJobs among the job names by max-min fairness. counts has the number of finished jobs of each name. The jobs
// fit the limit if no name keeps more than share, and extra of the names at that quota keep one less.
func (js *Jobs) fairShare() (counts map[string]*int, share, extra int) {
	var all []*int
	counts = map[string]*int{}
	for j := range js.Each {
		if name := j.Spec.Name; j.State.Final() {
			if counts[name] == nil {
				counts[name] = new(0)
				all = append(all, counts[name])
			}
			*counts[name]++
		}
	}
	slices.SortFunc(all, func(a, b *int) int { return *a - *b })
	room := task.MaxFinishedJobs
	for i, count := range all { // a name with less than an equal part leaves the rest to the others
		names := len(all) - i
		share = (room + names - 1) / names
		if *count >= share {
			return counts, share, share*names - room
		}
		room -= *count
	}
	return counts, math.MaxInt, 0
}

// WhyKeep returns why a job should be kept although it is old, or "" if deleting it loses only history. It is advice for a bulk cleanup that names
// no jobs; RemoveJob ignores it.
func (s *State) WhyKeep(j *Job, uptime task.Millis) task.KeepReason {
	launcher := s.Jobs.Get(j.Spec.Parent.Job)
	schedule := s.Schedules.Get(j.Schedule)
	if launcher != nil {
		schedule = s.Schedules.Get(launcher.Schedule)
	}
	isLatestRun := schedule != nil && (schedule.LastJob == j.ID || schedule.LastJob == j.Spec.Parent.Job)
	switch {
	case !j.State.Final() || launcher != nil && !launcher.State.Final():
		return task.KeepUnfinished
	case j.hasUncollectedResult():
		return task.KeepUnfetched
	case j.holdsKey(uptime) || j.holdsShardKeys(uptime):
		return task.KeepKey
	case slices.ContainsFunc(s.Alerts.Failing, func(f FailedJob) bool { return f.Job == j.ID }):
		return task.KeepAlert
	case isLatestRun:
		return task.KeepLatestRun
	}
	return ""
}

// hasUncollectedResult reports whether the job has a result that was neither fetched nor delivered. In a failed job, that includes the files
// that a retry would use.
func (j *Job) hasUncollectedResult() (waits bool) {
	for i := range j.Stages {
		if !j.Spec.Stages[i].KeepsFiles() {
			continue
		}
		j.eachUse(i, func(_ task.Sum, use FileUse, _ task.JobID) {
			isForRetry := use == UseWork && !j.Fetched
			waits = waits || use == UseUnfetched || isForRetry
		})
	}
	return waits
}

// holdsShardKeys reports whether the job uses shard keys and ended within its key_window. A later job may then skip a shard and read this job's
// outputs instead.
func (j *Job) holdsShardKeys(uptime task.Millis) bool {
	hasKeys := slices.ContainsFunc(j.Spec.Stages, func(st task.StageSpec) bool { return st.ShardKey != "" })
	return hasKeys && uptime-j.EndedUptime < j.Spec.KeyWindow
}

// RemoveJob deletes a finished job at a person's request. Its shard keys stay, so that its work is not done twice. Its idempotency key is
// free again.
type RemoveJob struct {
	Job       task.JobID
	By        string
	RequestID task.RequestID
}

func (c *RemoveJob) apply(s *State) Result {
	if id := s.RemovedBy(c.RequestID); id != "" {
		return Result{Job: id, Existed: true}
	}
	j, done := s.jobForRequest(c.Job, c.RequestID)
	if done != nil {
		return *done
	}
	if !j.State.Final() {
		return Result{Err: task.NotFinished(j.ID, j.Spec.Name, j.State)}
	}
	s.deleteEarly(j)
	s.Removals.add(j)
	s.Removals.Requests.add(c.RequestID, j.ID, s.Uptime)
	s.Alerts.Failing = without(s.Alerts.Failing, func(f FailedJob) bool { return f.Job == j.ID })
	jobEdit{s, j}.emit(task.EventJobRemove, task.Event{By: clipText(c.By), From: string(j.State)})
	return Result{Job: j.ID}
}

// Removals holds tombstones for jobs that were deleted before their retention ended. A machine that has slept learns from them which files to
// delete, and duplicate requests are still detected. Level 6.
type Removals struct {
	Count    uint64        // how many jobs people have removed
	Files    []RemovedFile // the newest maxRemovedFiles files of those jobs, oldest first
	Requests requestLog    // the requests that have removed jobs
	Submits  requestLog    // the requests that have submitted deleted jobs, while they may be repeated
}

// RemovedFile is a file of a removed job. Other jobs may have the same file.
type RemovedFile struct {
	Sum         task.Sum
	Removal     uint64      // Removals.Count after the job was removed
	EndedUptime task.Millis // when the job ended
}

// maxRemovedFiles limits Removals.Files. A machine that sleeps through more keeps the older files until it cleans its cache.
const maxRemovedFiles = 100_000

// isUsed reports whether there are any tombstones, which a snapshot must then store.
func (r *Removals) isUsed() bool { return r.Count > 0 || len(r.Submits) > 0 }

func (r *Removals) size() int64 { return int64(len(r.Files)) * 96 }

// add counts the removal of a job, and records its files, so that the machines delete their copies. It never overwrites an element,
// because a snapshot may share the list.
func (r *Removals) add(j *Job) {
	r.Count++
	noted := map[task.Sum]bool{}
	j.eachFile(func(sum task.Sum) {
		if !noted[sum] {
			noted[sum], r.Files = true, append(r.Files, RemovedFile{sum, r.Count, j.EndedUptime})
		}
	})
	r.Files = r.Files[max(len(r.Files)-maxRemovedFiles, 0):]
}

// RemovedBy returns the id of the job that the RemoveJob with this request id has recently deleted, or "".
func (s *State) RemovedBy(request task.RequestID) task.JobID {
	a, _ := s.Removals.Requests.find(request, s.Uptime)
	return a.Job
}

// repeatedSubmit reports whether a submit with this request id was already applied, and returns the id of its job. The job may have been deleted
// since.
func (s *State) repeatedSubmit(request task.RequestID) (_ task.JobID, repeated bool) {
	if seq, ok := s.Jobs.byRequest[request]; ok && request != "" {
		return s.Jobs.BySeq(seq).ID, true
	}
	a, ok := s.Removals.Submits.find(request, s.Uptime)
	return a.Job, ok
}

// deleteEarly deletes a finished job before its retention has ended. If a client may still resend the job's submit, it keeps the request id, so
// that the duplicate creates no second job.
func (s *State) deleteEarly(j *Job) {
	if j.justSubmitted(s.Uptime) {
		s.Removals.Submits.add(j.Request, j.ID, s.Uptime)
	}
	s.Jobs.remove(j)
	s.specs.drop(j.Spec)
	if key := j.Spec.IdempotencyKey; key != "" { // an older job with this key takes its place, as it would after a restart
		for other := range s.Jobs.NewestFirst {
			if other.Spec.IdempotencyKey == key && other.Schedule == "" {
				s.Jobs.byKey[key] = other.Seq
				break
			}
		}
	}
}

// eachFile calls f with the checksum of each input and result of the job. It may repeat a checksum.
func (j *Job) eachFile(f func(task.Sum)) {
	for _, file := range j.Spec.StoredFiles() {
		f(file.Sum)
	}
	j.eachPreviousFile(f)
	j.eachWrittenSum(f)
	for i := range j.Stages {
		for k := 0; j.Spec.Stages[i].StoresFiles() && k < j.Stages[i].Len(); k++ {
			x := j.Stages[i].At(k).extra()
			var files []task.File = slices.Concat(x.Results, x.Untouched, x.Saved, x.Failed, x.finishedItems().Results, x.allReports(), x.checkpointFiles(), x.earlierFiles())
			for _, file := range files {
				f(file.Sum)
			}
		}
	}
}

// RemovedFiles returns the files of the jobs that users have removed since Removals.Count had the value since. It omits files that a stored job or
// schedule also refers to, even if that job has ended: a user may retry the job, or fetch its results again.
func (s *State) RemovedFiles(since uint64) (files []RemovedFile) {
	newest := map[task.Sum]uint64{}
	for _, f := range s.Removals.Files {
		if f.Removal > since {
			newest[f.Sum] = f.Removal
		}
	}
	if len(newest) == 0 {
		return nil
	}
	keep := func(sum task.Sum) { delete(newest, sum) }
	s.EachNeeded(keep)
	for j := range s.Jobs.Each {
		j.eachFile(keep)
	}
	for _, f := range s.Removals.Files {
		if newest[f.Sum] == f.Removal {
			files = append(files, f)
		}
	}
	return files
}

// ForgottenFences returns the subset of fences that were granted, but belong to no attempt of a stored job. Nobody can ask for the output of those
// attempts, now or later. It scans all shards.
func (s *State) ForgottenFences(fences []task.Fence) []task.Fence {
	known := make(map[task.Fence]bool, len(fences))
	for _, f := range fences {
		known[f] = f > s.NewestFence()
	}
	note := func(f task.Fence) {
		if _, asked := known[f]; asked {
			known[f] = true
		}
	}
	noteShard := func(sh *Shard) {
		if sh.Fence != 0 {
			note(sh.Fence)
		}
		for n := range sh.History() {
			note(sh.History()[n].Fence)
		}
	}
	for j := range s.Jobs.Each {
		for i := range j.Stages {
			st := &j.Stages[i]
			for k := range st.Len() {
				noteShard(st.At(k))
			}
			for k := range st.Kept {
				noteShard(&st.Kept[k].Shard)
			}
		}
	}
	return without(fences, func(f task.Fence) bool { return known[f] })
}

// Orphans returns the subset of the checksums that no stored job, schedule or upgrade refers to. Nobody can fetch those files, and no retry needs
// them.
func (s *State) Orphans(sums []task.Sum) []task.Sum {
	if len(sums) == 0 {
		return nil
	}
	isOrphan := make(map[task.Sum]bool, len(sums))
	for _, sum := range sums {
		isOrphan[sum] = true
	}
	keep := func(sum task.Sum) { delete(isOrphan, sum) }
	s.EachUse(func(sum task.Sum, _ FileUse, _ task.JobID) { keep(sum) })
	for j := range s.Jobs.Each {
		j.eachFile(keep)
	}
	return without(sums, func(sum task.Sum) bool { return !isOrphan[sum] })
}
