package fsm

import (
	"cmp"
	"slices"

	"lanjobs/fsm/ready"
	"lanjobs/task"
)

// This file indexes the unfinished jobs of a queue, so that the leader finds the next one without reading all. Apply decides nothing by it.

// jobIndex has the sets of a queue's jobs. It is not stored in snapshots.
type jobIndex struct {
	ready    ready.Jobs    // they have a shard that may start
	byPerson []*personJobs // those of small and large again, sorted by person
	small    ready.Jobs    // such a shard needs only a slot
	large    ready.Jobs    // such a shard needs more than a slot and its CPU
	undoing  ready.Jobs    // such a shard is of a cleanup with undoes
	started  ready.Jobs    // they have started a task, and are not held
}

type personJobs struct {
	person task.Person
	small  ready.Jobs
	large  ready.Jobs
}

// update puts a job into the sets to which it belongs, and takes it out of the others.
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

// remove takes a job out of all sets, before its priority changes.
func (x *jobIndex) remove(j *Job) {
	x.setReady(j, false, false)
	x.undoing.Set(j.Priority, j.Seq, false)
	x.started.Set(j.Priority, j.Seq, false)
}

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

// forPerson returns the ready jobs of a person. A new person replaces those who have none.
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

// sizes returns how many jobs each kind of set has.
func (x *jobIndex) sizes() [5]int {
	ofPersons := 0
	for _, p := range x.byPerson {
		ofPersons += p.small.Len() + p.large.Len()
	}
	return [5]int{x.ready.Len(), ofPersons, x.large.Len(), x.undoing.Len(), x.started.Len()}
}

// Person returns for whom an unfinished job works.
func (j *Job) Person() task.Person { return j.person }

// Undoes reports whether a stage is a cleanup that takes back a preparation.
func (j *Job) Undoes(stage int) bool { return len(j.Spec.Stages[stage].Undoes) > 0 }

func (j *Job) isLarge(stage int) bool { return j.Spec.Stages[stage].Resources.IsLarge() }

func (j *Job) isSmall(stage int) bool { return !j.isLarge(stage) }

// hasReadyStage reports whether a shard may start in a stage of some kind.
func (j *Job) hasReadyStage(isOfKind func(stage int) bool) bool {
	for i := range j.Stages {
		if j.Grantable(i) > 0 && isOfKind(i) {
			return true
		}
	}
	return false
}

// IsLock reports whether the queue runs one task at a time, in the cluster or on each machine. Scripts rely on the order of its jobs.
func (q *Queue) IsLock() bool { return q.Max == 1 || q.PerMachine == 1 }

// TopPriority returns the highest priority of the queue's ready jobs that is not above a limit, or -1.
func (q *Queue) TopPriority(limit int) int { return q.jobs.ready.Top(limit) }

// ReadyRows appends to rows the queue's jobs of a priority that have a large or else a small ready shard, from a sequence number on. A lock
// has one row, and another queue has one for each person. No row is empty.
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

// EachBegun yields the jobs that have started a task and are neither finished nor held, also in full queues. The order is that of
// EachReady.
func (s *State) EachBegun(yield func(*Job) bool) {
	s.eachIndexed(isNotPaused, func(x *jobIndex) *ready.Jobs { return &x.started }, yield)
}

func hasRoom(q *Queue) bool     { return q.Room() > 0 }
func isNotPaused(q *Queue) bool { return !q.Paused }

// eachIndexed yields one set of jobs of each queue that counts.
func (s *State) eachIndexed(counts func(*Queue) bool, set func(*jobIndex) *ready.Jobs, yield func(*Job) bool) {
	var sets []*ready.Jobs
	for _, q := range s.Queues {
		if jobs := set(&q.jobs); jobs.Len() > 0 && counts(q) {
			sets = append(sets, jobs)
		}
	}
	ready.Each(sets, func(seq int) bool { return yield(s.Jobs.BySeq(seq)) })
}
