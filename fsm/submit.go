package fsm

import (
	"lanjobs/fsm/cow"
	"lanjobs/fsm/ready"
	"lanjobs/task"
)

// SubmitJob stores a job and opens its first stages.
type SubmitJob struct {
	RequestID task.RequestID
	Job       task.JobID
	Spec      []byte // canonical JSON
	Digest    []byte // of the spec without its source text: "the same file"
	By        string
}

// apply stores a job and opens its first stages in the same step. A repeated request, or the same idempotency key with the same file,
// returns the existing job.
func (c *SubmitJob) apply(s *State) Result {
	if seq, ok := s.Jobs.byRequest[c.RequestID]; ok && c.RequestID != "" {
		return Result{Job: s.Jobs.BySeq(seq).ID, Existed: true}
	}
	if !validID(c.Job) || len(c.RequestID) > maxIDLength {
		return refuse(task.ErrInvalid, "", "a job needs an id, and an id has at most %d bytes", maxIDLength)
	}
	spec, problem := s.specs.intern(c.Spec, c.Digest)
	if problem != nil {
		return Result{Err: problem}
	}
	if problem := s.Alerts.CanNotify(&spec.Spec); problem != nil {
		return Result{Err: problem}
	}
	if spec.Schedule != nil {
		return c.applySchedule(s, spec)
	}
	if s.Jobs.Get(c.Job) != nil {
		r := refuse(task.ErrConflict, "", "job id %s is taken", c.Job)
		r.IDTaken = true
		return r
	}
	if r, done := s.sameKey(spec); done {
		return r
	}
	queue, problem := s.Queues.forSpec(spec)
	if problem != nil {
		return Result{Err: problem}
	}
	if problem := s.room(spec); problem != nil {
		return Result{Err: problem}
	}
	j := &Job{ID: c.Job, Spec: spec, queue: queue, Request: c.RequestID, By: clip(c.By, task.MaxMessageLength)}
	s.addJob(j)
	return Result{Job: j.ID}
}

// addJob stores a job and opens its first stages. It may end at once, if there is nothing to do.
func (s *State) addJob(j *Job) {
	if s.Jobs.NextSeq() >= maxJobSeq {
		s.Jobs.renumber()
		s.index()
	}
	s.specs.use(j.Spec)
	j.State, j.Priority, j.Submitted, j.SubmittedLed, j.Index = task.JobPending, j.Spec.Priority, s.Wall, s.Led, s.Index
	j.Stages = make([]Stage, len(j.Spec.Stages))
	for i := range j.Stages {
		n := j.Spec.Stages[i].Shards
		j.Stages[i].shards = cow.New[Shard](n)
		j.Stages[i].Counts[task.ShardPending] = int32(n)
		s.Jobs.shards += n
	}
	s.Jobs.add(j)
	e := jobEdit{s, j}
	e.begin()
	s.Jobs.watch(j)
	e.emit(task.EventJobSubmit, task.Event{By: j.By, To: string(task.JobPending)})
	e.openStages()
}

// room refuses a job that the members' memory might not hold.
func (s *State) room(spec *Spec) *task.Problem {
	shards, keys := 0, 0
	for i := range spec.Stages {
		shards += spec.Stages[i].Shards
		if spec.Stages[i].ShardKey != "" {
			keys += max(spec.Stages[i].Shards, 1)
		}
	}
	switch {
	case keys > 0 && s.Keys.Len()+keys > maxKeys:
		return task.NewProblem(task.ErrTooLarge, s.Keys.tooMany(), "Give the keys a shorter key_window.")
	case s.Jobs.shards+shards > maxTotalShards:
		return task.NewProblem(task.ErrTooLarge, "the jobs of this cluster have "+itoa(s.Jobs.shards)+" shards together, at most "+itoa(maxTotalShards)+" are allowed", "Remove finished jobs earlier (retain).")
	case s.Jobs.table.Span() >= maxJobSpan:
		return task.NewProblem(task.ErrTooLarge, "the oldest job is followed by too many newer ones", "Cancel or collect the oldest job.")
	case spec.users > 0:
		return nil
	}
	return s.full(spec.weight())
}

// sameKey answers a submit whose idempotency key was used within its window.
func (s *State) sameKey(spec *Spec) (Result, bool) {
	seq, used := s.Jobs.byKey[spec.IdempotencyKey]
	if spec.IdempotencyKey == "" || !used {
		return Result{}, false
	}
	old := s.Jobs.BySeq(seq)
	if old == nil || s.Led-old.SubmittedLed >= old.Spec.KeyWindow {
		return Result{}, false
	}
	if old.Spec.Digest != spec.Digest {
		r := refuse(task.ErrConflict, "Other work needs another key.", "idempotency key %q was used by %s with a different file", spec.IdempotencyKey, old.ID)
		r.Job = old.ID
		return r, true
	}
	return Result{Job: old.ID, Existed: true}, true
}

// CollectJobs removes finished jobs whose retention is over.
type CollectJobs struct{ Jobs []task.JobID }

// apply deletes the named jobs if they are still collectable.
func (c *CollectJobs) apply(s *State) Result {
	surplus := s.Jobs.surplus(s.Led)
	for _, id := range c.Jobs {
		j := s.Jobs.Get(id)
		if j == nil || !j.collectable(s.Led, surplus) {
			continue
		}
		reason := "retention"
		if s.Led-j.EndedLed < j.Spec.Retain {
			reason = "more than " + itoa(task.MaxFinishedJobs) + " finished jobs"
		}
		s.Jobs.remove(j)
		s.specs.drop(j.Spec)
		jobEdit{s, j}.emit(task.EventJobCollect, task.Event{Reason: reason})
	}
	return Result{}
}

// maxPreview is the largest stage for which Preview works. For a larger job, saving one log entry makes no noticeable difference.
const maxPreview = 4096

// Preview returns the job that c makes if it is applied next, with its first stages open, so that a leader can grant its shards in the same
// entry that stores it. It is nil if c makes no job, or if what opens depends on more than the spec. Nothing changes; Grant checks everything
// again.
func (s *State) Preview(c *SubmitJob) *Job {
	if _, repeated := s.Jobs.byRequest[c.RequestID]; repeated && c.RequestID != "" || s.Jobs.Get(c.Job) != nil {
		return nil
	}
	spec, problem := s.specs.intern(c.Spec, c.Digest)
	if problem != nil || spec.Schedule != nil || spec.IdempotencyKey != "" {
		return nil
	}
	queue, problem := s.Queues.forSpec(spec)
	if problem != nil || s.room(spec) != nil || s.Alerts.CanNotify(&spec.Spec) != nil {
		return nil
	}
	j := &Job{Seq: s.Jobs.NextSeq(), ID: c.Job, Spec: spec, queue: queue, State: task.JobPending, Priority: spec.Priority, Stages: make([]Stage, len(spec.Stages))}
	for i := range j.Stages {
		st, plan := &j.Stages[i], &spec.Stages[i]
		if len(spec.needs[i]) > 0 {
			continue
		}
		if open, _ := j.holds(i); !open || dynamic(plan) || plan.ShardKey != "" || plan.Shards > maxPreview {
			return nil
		}
		st.State = task.StageOpen
		st.shards = cow.New[Shard](plan.Shards)
		st.Counts[task.ShardPending] = int32(plan.Shards)
		st.ready = ready.NewSet(plan.Shards, spec.orders[i])
		st.ready.Fill(plan.Shards)
	}
	return j
}
