package fsm

import (
	"slices"

	"lanjobs/task"
)

// acts remembers the latest user requests about queues and schedules, oldest first, so that a repeated request is not executed twice. Each
// job remembers its own requests.
type acts []act

type act struct {
	Request task.RequestID
	Job     task.JobID
	Until   task.Millis // on the State.Led clock
}

// maxActs limits how many requests are remembered within requestWindow.
const maxActs = 1000

func (as acts) find(r task.RequestID, led task.Millis) (act, bool) {
	if r != "" {
		for _, a := range as {
			if a.Request == r && a.Until > led {
				return a, true
			}
		}
	}
	return act{}, false
}

// add remembers a request. A snapshot may share the list, so add only drops from the front and appends.
func (as *acts) add(r task.RequestID, job task.JobID, led task.Millis) {
	for len(*as) > 0 && ((*as)[0].Until <= led || len(*as) >= maxActs) {
		*as = (*as)[1:]
	}
	if r != "" {
		*as = append(*as, act{r, job, led + requestWindow})
	}
}

// actedOn finds the job of a user's request. If the job does not exist or the request is a repeat, done is the result to return.
func (s *State) actedOn(id task.JobID, request task.RequestID) (j *Job, done *Result) {
	j = s.Jobs.Get(id)
	if j == nil {
		r := refuse(task.ErrNotFound, "", "no job %s", clip(id, maxIDLength))
		return nil, &r
	}
	if problem := checkRequest(request); problem != nil {
		return nil, &Result{Err: problem}
	}
	if request != "" && slices.Contains(j.acts, request) {
		return nil, &Result{Job: j.ID, Existed: true}
	}
	return j, nil
}

// editFor opens a job for writing and remembers the id of the request that changes it.
func (s *State) editFor(j *Job, request task.RequestID) jobEdit {
	e := s.edit(j.Seq)
	if request != "" {
		e.j.acts = remember(e.j.acts, request)
	}
	return e
}

// JobAction is what SetJob does.
type JobAction string

// The values of JobAction.
const (
	JobPause    JobAction = "pause"  // no new shards start; running ones continue
	JobResume   JobAction = "resume" // ends a pause
	JobPriority JobAction = "priority"
	JobFetched  JobAction = "fetched" // its results may be cleaned up
)

// SetJob pauses, resumes or reprioritises an unfinished job.
type SetJob struct {
	Job       task.JobID
	Action    JobAction
	Priority  int // with JobPriority, 0 … 100
	By        string
	RequestID task.RequestID
}

// apply pauses or resumes a job, or gives it another priority. Running attempts continue.
func (c *SetJob) apply(s *State) Result {
	j, done := s.actedOn(c.Job, c.RequestID)
	switch {
	case done != nil:
		return *done
	case c.Action == JobFetched:
		s.editFor(j, c.RequestID).j.Fetched = j.State.Final()
		return Result{Job: j.ID}
	case j.State.Final():
		return refuse(task.ErrConflict, "", "job %s has ended: %s", j.ID, j.State)
	case j.Cancelling:
		return refuse(task.ErrConflict, "", "job %s is being cancelled", j.ID)
	case c.Action == JobPriority && (c.Priority < 0 || c.Priority > maxPriority):
		return refuse(task.ErrInvalid, "", "a priority is from 0 to %d", maxPriority)
	}
	ev := task.Event{By: clip(c.By, task.MaxMessageLength)}
	var kind task.EventKind
	same := false
	switch c.Action {
	case JobPause:
		same, kind = j.Paused, task.EventJobPause
	case JobResume:
		same, kind = !j.Paused, task.EventJobResume
	case JobPriority:
		same, kind, ev.From, ev.To = j.Priority == c.Priority, task.EventJobPriority, itoa(j.Priority), itoa(c.Priority)
	default:
		return refuse(task.ErrInvalid, "", "unknown act %q on a job", clip(c.Action, maxIDLength))
	}
	e := s.editFor(j, c.RequestID)
	if same {
		return Result{Job: j.ID, Existed: true}
	}
	if c.Action == JobPriority {
		e.j.queue.ready.Set(e.j.Priority, e.j.Seq, false)
		e.j.Priority = c.Priority
	} else {
		e.j.Paused = c.Action == JobPause
	}
	e.refreshReady()
	e.emit(kind, ev)
	return Result{Job: j.ID}
}

// CancelJob stops a job.
type CancelJob struct {
	Job       task.JobID
	Grace     task.Millis // 0 = each stage's own
	Reason    string
	By        string
	RequestID task.RequestID
}

// apply cancels the pending shards and marks the running ones to be stopped. A second cancel also stops the closing stages.
func (c *CancelJob) apply(s *State) Result {
	j, done := s.actedOn(c.Job, c.RequestID)
	if done != nil {
		return *done
	}
	e := s.editFor(j, c.RequestID) // remember even a cancel without effect: repeated after a retry, it must not cancel the retry
	onlyClosing := e.j.Closing && !e.j.unfinished(false)
	if e.j.State.Final() || e.j.Cancelling && !onlyClosing {
		return Result{Job: j.ID, Existed: true}
	}
	reason, by := clip(c.Reason, task.MaxMessageLength), clip(c.By, task.MaxMessageLength)
	if onlyClosing {
		e.j.CancelGrace = length(c.Grace)
		e.emit(task.EventJobCancel, task.Event{Reason: reason, By: by})
		e.stopClosing()
		return Result{Job: j.ID}
	}
	e.cancel(task.EventJobCancel, reason, by, length(c.Grace))
	return Result{Job: j.ID}
}

// ExpireJob ends a job whose start_within or deadline has passed; other jobs are unchanged.
type ExpireJob struct{ Job task.JobID }

// apply ends a job whose start_within or deadline has passed, as a cancel does.
func (c *ExpireJob) apply(s *State) Result {
	j := s.Jobs.Get(c.Job)
	if j == nil {
		return refuse(task.ErrNotFound, "", "no job %s", clip(c.Job, maxIDLength))
	}
	at, ok := j.expiry()
	if j.Expired && (!j.Closing || at > s.Led) {
		return Result{Job: j.ID, Existed: true}
	}
	if !ok || at > s.Led {
		return refuse(task.ErrConflict, "", "the time of job %s is not over", j.ID)
	}
	e := s.edit(j.Seq)
	if e.j.Closing {
		e.emit(task.EventJobExpire, task.Event{Reason: "its last stages had " + closingTime.Duration().String()})
		e.stopClosing()
		return Result{Job: j.ID}
	}
	reason := "not started within " + j.Spec.StartWithin.Duration().String()
	if j.State != task.JobPending {
		reason = "deadline of " + j.Spec.Deadline.Duration().String() + " passed"
	}
	e.j.Expired = true
	e.cancel(task.EventJobExpire, reason, "", 0)
	return Result{Job: j.ID}
}

// cancel stops the job's work but lets its closing stages run. They are skipped if the job was cancelled before it began, because there is
// nothing to clean up. They do run if it expired before it began, so that they can report that.
func (e jobEdit) cancel(kind task.EventKind, reason, by string, grace task.Millis) {
	j := e.j
	j.Cancelling, j.CancelGrace, j.CancelReason = true, grace, reason
	e.emit(kind, task.Event{Reason: reason, By: by})
	j.Closing = j.unfinished(true) && (j.Expired || j.State != task.JobPending && j.unfinished(false))
	if j.Closing {
		j.Paused, j.StartedLed = false, e.s.Led
		e.s.Jobs.watch(j)
	}
	e.stop()
}

// stopClosing also stops the closing stages.
func (e jobEdit) stopClosing() {
	e.j.Closing = false
	e.stop()
}

// stop cancels the pending shards of the stages that stop with their job. It ends the job if no stage is left.
func (e jobEdit) stop() {
	for i := range e.j.Stages { // cancel all stages first, so that the end of one does not open another
		if e.j.Stops(i) {
			e.stage(i).cancelPending()
		}
	}
	for i := range e.j.Stages {
		e.stage(i).progress()
	}
	e.openStages()
}
