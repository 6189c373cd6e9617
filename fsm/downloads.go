package fsm

import (
	"cmp"
	"slices"

	"lanjobs/task"
	"lanjobs/task/text/paste"
)

// This file keeps jobs beyond the default retain while they may have the only copy of a result. See task.Spec.KeepsResults.

// NoteDownloads records that results were sent whole to a client. Unlike Deliver it does not let machines evict them, because nobody
// knows whether the client has stored them.
type NoteDownloads struct {
	Job     task.JobID
	Results []task.ResultRef
}

// unconfirmed is the Delivery.To of the results that NoteDownloads has recorded.
const unconfirmed = ""

// Needs returns the level of the jobs that wait for downloads.
func (c *NoteDownloads) Needs() task.Feature { return task.StrictDefaults }

func (c *NoteDownloads) apply(s *State) Result {
	j, done := s.jobForRequest(c.Job, "")
	if done != nil {
		return *done
	}
	awaited := without(c.Results, func(r task.ResultRef) bool { return !j.AwaitsDownloadOf(r) })
	return s.recordDeliveries(j, awaited, unconfirmed)
}

// waitsForDownloads reports whether the job stays until its results have been downloaded. A run of a schedule does not, and neither does a
// job that such a run has submitted, or the disks would fill up unattended.
func (j *Job) waitsForDownloads() bool {
	return j.Spec.KeepsResults && !j.Fetched && !j.IsScheduled()
}

// IsScheduled reports whether the job is a run of a schedule, or was submitted by one.
func (j *Job) IsScheduled() bool { return j.Schedule != "" || j.Spec.Parent.Job != "" }

// AwaitsDownloadOf reports whether the job stays for the sake of a result.
func (j *Job) AwaitsDownloadOf(r task.ResultRef) bool {
	stage := j.Spec.Stage(r.Stage)
	if !j.waitsForDownloads() || j.Shard(stage, r.Shard) == nil || j.Spec.FeedsLaterStage(stage) {
		return false
	}
	sh := j.Shard(stage, j.ShardWithResult(stage, r.Shard, r.Name))
	f, found := FindFile(sh.Accepted(), r.Name)
	return found && f.Sum == r.Sum && sh.hasMade(f) && !sh.wasDownloaded(f)
}

// awaitsDownload reports whether the job stays for the sake of any result.
func (j *Job) awaitsDownload() bool {
	return j.waitsForDownloads() && j.hasFinalResult(func(sh *Shard, f task.File) bool { return !sh.wasDownloaded(f) })
}

// hasFinalResult reports whether test accepts a file that a task has made, and that no later stage uses.
func (j *Job) hasFinalResult(test func(*Shard, task.File) bool) bool {
	for i := range j.Stages {
		if len(j.Spec.Stages[i].Results) == 0 || j.Spec.FeedsLaterStage(i) {
			continue
		}
		for k := range j.Stages[i].Len() {
			sh := j.Stages[i].At(k)
			if slices.ContainsFunc(sh.Accepted(), func(f task.File) bool { return sh.hasMade(f) && test(sh, f) }) {
				return true
			}
		}
	}
	return false
}

// hasMade reports whether a result is neither an empty folder nor an input that was only passed on.
func (sh *Shard) hasMade(f task.File) bool { return !f.IsFolder() && !sh.IsUntouched(f.Name) }

// wasDownloaded reports whether a result was sent to any client, with or without a confirmation.
func (sh *Shard) wasDownloaded(f task.File) bool {
	return slices.ContainsFunc(sh.extra().Delivered, func(d Delivery) bool { return d.has(f.Name) })
}

// restartRetention lets the job's retain count from now. Otherwise the first download of an old job would delete it at once.
func (e jobEdit) restartRetention() { e.j.DownloadedUptime = e.s.Uptime }

// isPastRetention reports whether the retain of a finished job is over.
func (j *Job) isPastRetention(uptime task.Millis) bool {
	return uptime-max(j.EndedUptime, j.DownloadedUptime) >= j.Spec.Retain
}

// jobSet is a set of jobs.
type jobSet map[task.JobID]bool

// newestSuccesses returns, for each schedule, the newest successful run that has left results and keeps them. If a launcher's child has the
// results, the set has both.
func (s *State) newestSuccesses() jobSet {
	kept := jobSet{}
	isFound := map[string]bool{}
	anyResult := func(*Shard, task.File) bool { return true }
	s.Jobs.NewestFirst(func(j *Job) bool {
		run := cmp.Or(s.Jobs.Get(j.Spec.Parent.Job), j)
		isWanted := j.Spec.KeepsResults && j.State.Successful() && !isFound[run.Schedule]
		if isWanted && s.Schedules.Get(run.Schedule) != nil && j.hasFinalResult(anyResult) {
			isFound[run.Schedule] = true
			kept[j.ID] = true
			kept[run.ID] = true
		}
		return len(isFound) < len(s.Schedules.list)
	})
	return kept
}

// UnfetchedHint names the jobs that pile up because nobody downloads their results: those of the name that has the most beyond their retain.
// It returns "" if there are none.
func (s *State) UnfetchedHint() string {
	name := ""
	counts := map[string]int{}
	s.Jobs.Each(func(j *Job) bool {
		if j.State.Final() && j.isPastRetention(s.Uptime) && j.awaitsDownload() {
			counts[j.Spec.Name]++
			if counts[j.Spec.Name] > counts[name] {
				name = j.Spec.Name
			}
		}
		return true
	})
	if name == "" {
		return ""
	}
	return "Old jobs called " + name + " stay until you fetch their results or delete them. With retain: 30d in their job file, new ones expire. " +
		"To list them: " + paste.Command("lanjobs ls --name %s --until 30d", name)
}
