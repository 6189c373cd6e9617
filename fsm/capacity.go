package fsm

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"lanjobs/task"
	"lanjobs/task/text/paste"
)

// This file bounds the size of the ledger, and evicts finished jobs to stay within the bound.
//
// The size approximates the memory that the ledger takes on a 64-bit machine, once all shards have run. An entry with Entry.Bound keeps the size
// below that bound: a command is refused unless it fits, or would fit after old finished jobs are evicted. Eviction happens after the command, so
// that a refused command deletes nothing. Entries without a bound have only the far higher limits of limits.go.
//
// Throughout the package, the "weight" of a record is the bytes of its strings and slices. Its "size" also includes the fixed-size structs.

// Bound is the ledger's size limit in bytes. A node with 1 GB of memory can start with a ledger of this size, and still handle a submit.
const Bound = 600 << 20

// The sizes of records in bytes, without their texts and lists. Apply depends on them, so they change only with a new Level.
const (
	jobSize   = 768
	stageSize = 1024 // in a job, and again in its spec
	shardSize = 72
	extraSize = 480
	itemSize  = 16
)

// Size returns the ledger's size in bytes. It excludes PreviousResults, which are a cache that only uses the space left over.
func (s *State) Size() int64 {
	js := &s.Jobs
	return s.specs.size + s.Keys.weight + s.Removals.size() + js.weight + recordsSize(len(js.at), js.stages, js.shards, js.extras)
}

// size returns the bytes of the job without its spec.
func (j *Job) size() int64 { return j.weight + recordsSize(1, len(j.Stages), j.shardCount(), j.extras) }

// recordsSize returns the bytes that the given numbers of fixed-size records take.
func recordsSize(jobs, stages, shards, extras int) int64 {
	return int64(jobs)*jobSize + int64(stages)*stageSize + int64(shards)*shardSize + int64(extras)*extraSize
}

// computeSize returns the bytes of the spec's JSON plus those of its decoded form. An item without escapes shares its memory with the JSON.
func (sp *Spec) computeSize() int64 {
	size := 2 * int64(len(sp.JSON))
	for i := range sp.Stages {
		st := &sp.Stages[i]
		size += stageSize + int64(len(st.Items)+len(st.Weights))*itemSize
		for _, item := range st.Items {
			size -= int64(len(`"",`))
			if task.SameInJSON(item) {
				size -= int64(len(item))
			}
		}
	}
	return size
}

// newJobSize returns the bytes that a job of a spec adds to the ledger, with its shard keys but without the spec itself.
func newJobSize(spec *task.Spec) (size int64) {
	for i := range spec.Stages {
		st := &spec.Stages[i]
		size += recordsSize(0, 1, st.Shards, 0)
		if st.ShardKey != "" {
			size += int64(st.Shards) * (&keyRecord{Key: st.ShardKey}).weight()
		}
	}
	return size + jobSize
}

// BoundFor returns the value of Entry.Bound for an entry with these commands: Bound, or 0 for no bound. It is 0 while the ledger stays below half
// of Bound, because the entry then needs no eviction.
func (s *State) BoundFor(commands []Command) int64 {
	size := s.Size() + s.Jobs.previousSize
	for _, c := range commands {
		switch c := c.(type) {
		case *SubmitJob:
			size += c.size
		case *FireSchedule:
			if sc := s.Schedules.Get(c.Name); sc != nil {
				size += newJobSize(&sc.Spec.Spec) + int64(len(c.Spec))
			}
		}
	}
	if size < Bound/2 {
		return 0
	}
	return Bound
}

// limitForNewJobs returns how many bytes of a bound new jobs may fill. The rest is reserved for the checkpoints, outputs and results of running
// jobs.
func limitForNewJobs(bound int64) int64 { return bound - bound/20 }

// PrecheckSpace returns an error if a submit is certain to be refused because the ledger is full. This saves replicating a large spec in vain. A
// nil result does not guarantee that the job fits.
func (s *State) PrecheckSpace(c *SubmitJob, spec *task.Spec) *task.Problem {
	bound := s.BoundFor([]Command{c})
	mayExist := spec.Schedule != nil || spec.IdempotencyKey != "" || s.specs.byJSON[string(c.Spec)] != nil
	if _, repeated := s.repeatedSubmit(c.RequestID); bound == 0 || mayExist || repeated {
		return nil
	}
	return s.checkLimit(limitForNewJobs(bound), c.size, nil)
}

// checkSpace returns an error if running work cannot grow the ledger by the given number of bytes. Shrinking is always allowed.
func (s *State) checkSpace(more int64) *task.Problem {
	switch {
	case more <= 0:
	case s.bound > 0:
		return s.checkLimit(s.bound, more, nil)
	case s.weight()+more > maxWeight:
		return task.NewProblem(task.ErrTooLarge, tooHeavy(), "Remove finished jobs earlier (retain), or keep large data on a shared folder.")
	}
	return nil
}

// checkSpaceForSpec returns an error if the ledger cannot take a spec, together with a job that uses it. job is the size of that job in bytes, or 0.
func (s *State) checkSpaceForSpec(spec *Spec, job int64) *task.Problem {
	switch {
	case s.bound == 0 && spec.users > 0:
		return nil
	case s.bound == 0:
		return s.checkSpace(spec.weight())
	case spec.users == 0:
		job += spec.size
	case job == 0:
		return nil
	}
	return s.checkLimit(limitForNewJobs(s.bound), job, spec)
}

// checkSpaceForStage returns an error if the ledger cannot take the items and shards of a stage that opens.
func (s *State) checkSpaceForStage(st *Stage, shards int) *task.Problem {
	if s.bound == 0 {
		return s.checkSpace(st.weight())
	}
	return s.checkSpace(st.weight() + recordsSize(0, 0, shards, 0))
}

// checkLimit returns an error if growing the ledger by more bytes would exceed limit, even after evicting all deletable jobs. kept is a spec that
// is about to be used, so its bytes do not count as freed; it may be nil.
func (s *State) checkLimit(limit, more int64, kept *Spec) *task.Problem {
	if _, short := s.jobsToDelete(s.Size()+more-limit, kept); short > 0 {
		return task.NewProblem(task.ErrTooLarge, ledgerFull(limit, short), s.ledgerFullHint())
	}
	return nil
}

// jobsToDelete selects deletable jobs, in the order in which they ended, until deleting them would free the given bytes. It changes nothing. If
// all of them free too little, short is the number of bytes still missing. The bytes of the spec kept do not count as freed.
func (s *State) jobsToDelete(bytes int64, kept *Spec) (jobs []*Job, short int64) {
	if bytes <= 0 || len(s.Jobs.at) == s.Jobs.live {
		return nil, bytes
	}
	for j := range s.Jobs.Each {
		if j.isDeletable(s.Uptime) {
			jobs = append(jobs, j)
		}
	}
	slices.SortStableFunc(jobs, func(a, b *Job) int { return cmp.Compare(a.EndedUptime, b.EndedUptime) })
	dropped := map[*Spec]int{}
	for i, j := range jobs {
		bytes -= j.size()
		dropped[j.Spec]++
		if dropped[j.Spec] == j.Spec.users && j.Spec != kept {
			bytes -= j.Spec.size
		}
		if bytes <= 0 {
			return jobs[:i+1], 0
		}
	}
	return jobs, bytes
}

// largeJob is the size from which even a job that was just submitted may be deleted. Deleting smaller ones would free little, while people
// still wait for their output.
const largeJob = 1 << 20

// isDeletable reports whether the job is finished and may be evicted from a full ledger. See "needed files stay" in docs/internals/laws.md.
func (j *Job) isDeletable(uptime task.Millis) bool {
	if !j.State.Final() || j.EndedUptime == uptime || j.holdsKey(uptime) {
		return false
	}
	if j.justSubmitted(uptime) && j.size()+j.Spec.size < largeJob {
		return false
	}
	return !j.hasUnfetchedResults() || j.leftNoFiles()
}

// leftNoFiles reports whether a finished job certainly has no file that a person could fetch, or that a retry would need.
func (j *Job) leftNoFiles() bool {
	succeeded := slices.ContainsFunc(j.Stages, func(st Stage) bool { return st.Counts[task.ShardSucceeded] > 0 })
	return j.Started == 0 || j.State == task.JobCancelled && !succeeded
}

// evictFinishedJobs deletes finished jobs until the ledger is within limitForNewJobs again or no job is deletable, and returns their ids.
func (s *State) evictFinishedJobs() (deleted []task.JobID) {
	excess := s.Size() - limitForNewJobs(s.bound)
	jobs, _ := s.jobsToDelete(excess, nil)
	if len(jobs) > 1 && s.Nodes.allHave(pruningEvictions) {
		jobs = pruneEvictions(jobs, excess)
	}
	for _, j := range jobs {
		s.deleteEarly(j)
		jobEdit{s, j}.emit(task.EventJobCollect, task.Event{Reason: "the ledger is full"})
		deleted = append(deleted, j.ID)
	}
	return deleted
}

// pruneEvictions returns the eviction candidates that are really needed to free the given bytes, and modifies jobs in place. It is greedy: it
// spares the smallest jobs first, so that many jobs stay. Among jobs of equal size, it spares the last of the list first.
func pruneEvictions(jobs []*Job, bytes int64) []*Job {
	going := map[*Spec]int{}
	frees := func(j *Job) int64 {
		if going[j.Spec] == j.Spec.users { // a spec goes only with all its users
			return j.size() + j.Spec.size
		}
		return j.size()
	}
	surplus := -bytes
	for _, j := range jobs {
		going[j.Spec]++
		surplus += frees(j)
	}
	spared := map[*Job]bool{}
	bySize := make([]*Job, len(jobs))
	copy(bySize, jobs)
	slices.Reverse(bySize)
	slices.SortStableFunc(bySize, func(a, b *Job) int { return cmp.Compare(frees(a), frees(b)) })
	for _, j := range bySize {
		if size := frees(j); size <= surplus {
			surplus -= size
			going[j.Spec]--
			spared[j] = true
		}
	}
	return slices.DeleteFunc(jobs, func(j *Job) bool { return spared[j] })
}

// ledgerFullHint returns the hint for a "ledger is full" error, which tells the user how to free space. It names the largest finished job that
// cannot be evicted, the name with the most jobs that await a download, and then the largest unfinished job.
func (s *State) ledgerFullHint() string {
	var largest [2]*Job // of the unfinished jobs, and of the finished ones that are not deletable
	sizeOf := func(j *Job) int64 { return j.size() + j.Spec.size }
	for j := range s.Jobs.Each {
		at := &largest[0]
		if j.State.Final() {
			at = &largest[1]
		}
		if !j.isDeletable(s.Uptime) && (*at == nil || sizeOf(j) > sizeOf(*at)) {
			*at = j
		}
	}
	var ways []string
	describe := func(j *Job) string { return fmt.Sprintf("%s (%s, %s)", j.ID, j.Spec.Name, task.Bytes(sizeOf(j))) }
	if j := largest[1]; j != nil && j.hasUnfetchedResults() {
		ways = append(ways, fmt.Sprintf("Nobody has fetched the results of %s: %s, or %s",
			describe(j), paste.Command("lanjobs get %s", j.ID), paste.Command("lanjobs rm %s", j.ID)))
	} else if j != nil && sizeOf(j) >= largeJob {
		ways = append(ways, fmt.Sprintf("Delete the finished job %s: %s", describe(j), paste.Command("lanjobs rm %s", j.ID)))
	}
	if hint := s.UnfetchedHint(); hint != "" {
		ways = append(ways, hint+" ·")
	}
	if j := largest[0]; j != nil {
		ways = append(ways, fmt.Sprintf("The largest unfinished job is %s. Wait for it, or: %s", describe(j), paste.Command("lanjobs cancel %s", j.ID)))
	}
	return strings.Join(append(ways, "A long list needs less room with --size. Schedules and the keys of shard_key take room too: "+paste.Command("lanjobs schedule ls")), " ")
}

// pauseIfFull pauses the job if the ledger is full and the records of the job's attempts are large. Reports of failures cannot be refused, so only
// a pause ends the growth.
func (e jobEdit) pauseIfFull() {
	if e.s.bound == 0 || e.j.Paused || e.j.Cancelling || int64(e.j.extras)*extraSize < largeJob {
		return
	}
	if problem := e.s.checkSpace(extraSize); problem != nil {
		e.j.Paused = true
		e.refreshReady()
		e.emit(task.EventJobPause, task.Event{Reason: problem.Detail})
	}
}
