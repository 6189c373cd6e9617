package fsm

import (
	"cmp"
	"slices"

	"lanjobs/fsm/ready"
	"lanjobs/task"
)

// This file indexes the unfinished jobs of each queue, so that the leader finds the next job to start without scanning all jobs. The outcome of
// Apply never depends on this index.

// jobIndex holds sets of a queue's unfinished jobs, each ordered by priority and age. It is not stored in snapshots.
type jobIndex struct {
	ready    ready.Jobs    // jobs with a ready shard, which is one that may start now
	byPerson []*personJobs // small and large, partitioned by submitter; sorted by person
	small    ready.Jobs    // jobs with a ready shard that needs only a slot
	large    ready.Jobs    // jobs with a ready shard that needs more than a slot and its CPU
	undoing  ready.Jobs    // jobs with a ready shard in a cleanup stage that sets undoes
	started  ready.Jobs    // jobs that have started a task and are not held (Job.IsHeld)
}

// personJobs is one submitter's part of jobIndex.small and jobIndex.large.
type personJobs struct {
	person task.Person
	small  ready.Jobs
	large  ready.Jobs
}

// update adds a job to the sets to which it now belongs, and removes it from the others. It ignores execs.
func (x *jobIndex) update(j *Job) {
	if j.Spec.IsExec() {
		return
	}
	isReady := j.hasReadyShard()
	isSmall := isReady && j.hasReadyStage(j.isSmall)
	isLarge := isReady && j.hasReadyStage(j.isLarge)
	x.setReady(j, isSmall, isLarge)
	x.undoing.Set(j.Priority, j.Seq, isReady && j.hasReadyStage(j.Undoes))
	x.started.Set(j.Priority, j.Seq, j.State == task.JobRunning && !j.IsHeld())
}

// remove removes a job from all sets. Call it before the job's priority changes, because the sets are keyed by priority.
func (x *jobIndex) remove(j *Job) {
	x.setReady(j, false, false)
	x.undoing.Set(j.Priority, j.Seq, false)
	x.started.Set(j.Priority, j.Seq, false)
}

// setReady records whether a job has small and large ready shards, in the sets of the queue and in those of the job's submitter.
func (x *jobIndex) setReady(j *Job, isSmall, isLarge bool) {
	if x.small.Has(j.Priority, j.Seq) == isSmall && x.large.Has(j.Priority, j.Seq) == isLarge {
		return
	}
	own := x.forPerson(j.person)
	x.ready.Set(j.Priority, j.Seq, isSmall || isLarge)
	x.small.Set(j.Priority, j.Seq, isSmall)
	x.large.Set(j.Priority, j.Seq, isLarge)
	own.small.Set(j.Priority, j.Seq, isSmall)
	own.large.Set(j.Priority, j.Seq, isLarge)
}

// forPerson returns the sets of a person's ready jobs, and creates them if necessary. Creating them also drops the entries of all persons who have
// no ready job.
func (x *jobIndex) forPerson(person task.Person) *personJobs {
	compare := func(p *personJobs, wanted task.Person) int { return cmp.Compare(p.person, wanted) }
	i, found := slices.BinarySearchFunc(x.byPerson, person, compare)
	if !found {
		x.byPerson = slices.DeleteFunc(x.byPerson, func(p *personJobs) bool { return p.small.Len()+p.large.Len() == 0 })
		i, _ = slices.BinarySearchFunc(x.byPerson, person, compare)
		x.byPerson = slices.Insert(x.byPerson, i, &personJobs{person: person})
	}
	return x.byPerson[i]
}

// sizes returns the lengths of the sets, so that State.Check can compare two indexes.
func (x *jobIndex) sizes() [5]int {
	ofPersons := 0
	for _, p := range x.byPerson {
		ofPersons += p.small.Len() + p.large.Len()
	}
	return [5]int{x.ready.Len(), ofPersons, x.large.Len(), x.undoing.Len(), x.started.Len()}
}

// Person returns the person on whose behalf an unfinished job runs.
func (j *Job) Person() task.Person { return j.person }

// Undoes reports whether a stage sets undoes, which makes it the cleanup that reverts an earlier preparation stage.
func (j *Job) Undoes(stage int) bool { return len(j.Spec.Stages[stage].Undoes) > 0 }

func (j *Job) isLarge(stage int) bool { return j.Spec.Stages[stage].Resources.IsLarge() }

func (j *Job) isSmall(stage int) bool { return !j.isLarge(stage) }

// hasReadyStage reports whether the job has a shard that may start now in any stage for which isOfKind returns true.
func (j *Job) hasReadyStage(isOfKind func(stage int) bool) bool {
	for i := range j.Stages {
		if j.Grantable(i) > 0 && isOfKind(i) {
			return true
		}
	}
	return false
}

// IsLock reports whether the queue acts as a mutex: it runs one task at a time, in the cluster or on each machine. Scripts rely on the order of
// such a queue's jobs.
func (q *Queue) IsLock() bool { return q.Max == 1 || q.PerMachine == 1 }

// TopPriority returns the highest priority, up to and including limit, at which the queue has a ready job, or -1.
func (q *Queue) TopPriority(limit int) int { return q.jobs.ready.Top(limit) }

// ReadyRows appends to rows iterators over the queue's ready jobs that have the given priority and a sequence number of at least seq. isLarge
// selects the jobs with a large ready shard, and otherwise those with a small one. There is one iterator for each submitter, or a single one if
// the queue IsLock. Empty iterators are omitted.
func (q *Queue) ReadyRows(rows []ready.Row, priority, seq int, isLarge bool) []ready.Row {
	add := func(small, large *ready.Jobs) {
		jobs := small
		if isLarge {
			jobs = large
		}
		if row := jobs.Row(priority, seq); !row.IsEmpty() {
			rows = append(rows, row)
		}
	}
	if q.IsLock() {
		add(&q.jobs.small, &q.jobs.large)
		return rows
	}
	for _, p := range q.jobs.byPerson {
		add(&p.small, &p.large)
	}
	return rows
}

// EachReady yields the jobs that have ready shards and room in their queue, by descending priority and then oldest first.
func (s *State) EachReady(yield func(*Job) bool) {
	s.eachIndexed(hasRoom, func(x *jobIndex) *ready.Jobs { return &x.ready }, yield)
}

// EachWaiting yields the jobs that have ready shards, also in full queues, in the order of EachReady.
func (s *State) EachWaiting(yield func(*Job) bool) {
	s.eachIndexed(isNotPaused, func(x *jobIndex) *ready.Jobs { return &x.ready }, yield)
}

// EachUndoing yields the jobs that have a ready shard of a cleanup with undoes, also in full queues. The order is that of EachReady.
func (s *State) EachUndoing(yield func(*Job) bool) {
	s.eachIndexed(isNotPaused, func(x *jobIndex) *ready.Jobs { return &x.undoing }, yield)
}

// EachBegun yields the jobs that have started a task and are neither finished nor held, also in full queues. The order is that of EachReady.
func (s *State) EachBegun(yield func(*Job) bool) {
	s.eachIndexed(isNotPaused, func(x *jobIndex) *ready.Jobs { return &x.started }, yield)
}

func hasRoom(q *Queue) bool     { return q.Room() > 0 }
func isNotPaused(q *Queue) bool { return !q.Paused }

// eachIndexed merges one set of the jobIndex, which set selects, over all queues for which include returns true. It yields the jobs by descending
// priority and then oldest first.
func (s *State) eachIndexed(include func(*Queue) bool, set func(*jobIndex) *ready.Jobs, yield func(*Job) bool) {
	var sets []*ready.Jobs
	for _, q := range s.Queues {
		if jobs := set(&q.jobs); jobs.Len() > 0 && include(q) {
			sets = append(sets, jobs)
		}
	}
	ready.Each(sets, func(seq int) bool { return yield(s.Jobs.BySeq(seq)) })
}
