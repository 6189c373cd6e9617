package fsm

import (
	"slices"

	"lanjobs/task"
)

// This file has the small commands about a job, SetJob and ExpireJob, and the deduplication of users' requests by their ids.

// requestLog remembers the ids of the latest user requests about queues and schedules, oldest first, so that a repeated request is not executed
// twice. Each job remembers its own requests.
type requestLog []loggedRequest

// loggedRequest is an entry of a requestLog.
type loggedRequest struct {
	Request task.RequestID
	Job     task.JobID
	Until   task.Millis // when the request id expires, in cluster uptime (State.Uptime)
}

// maxLoggedRequests limits how many request ids are remembered to detect duplicates.
const maxLoggedRequests = 1000

// find returns the entry with request id r, and reports whether one exists that has not expired.
func (log requestLog) find(r task.RequestID, uptime task.Millis) (loggedRequest, bool) {
	if i := slices.IndexFunc(log, func(a loggedRequest) bool { return a.Request == r && a.Until > uptime }); i >= 0 {
		return log[i], true
	}
	return loggedRequest{}, false
}

// add remembers a request id for requestWindow, and evicts expired entries and the oldest above the limit. It never overwrites an element,
// because a snapshot may share the list.
func (log *requestLog) add(r task.RequestID, job task.JobID, uptime task.Millis) {
	for len(*log) > 0 && ((*log)[0].Until <= uptime || len(*log) >= maxLoggedRequests) {
		*log = (*log)[1:]
	}
	if r != "" {
		*log = append(*log, loggedRequest{r, job, uptime + requestWindow})
	}
}

// jobForRequest returns the job that a user's request names. For an unknown job, or an invalid or duplicate request, it instead returns done, the
// Result with which the command must answer.
func (s *State) jobForRequest(id task.JobID, request task.RequestID) (j *Job, done *Result) {
	j = s.Jobs.Get(id)
	if j == nil {
		return nil, new(refuse(task.ErrNotFound, "", "no job %s", clipID(id)))
	}
	if problem := checkRequest(request); problem != nil {
		return nil, &Result{Err: problem}
	}
	if request != "" && slices.Contains(j.recentRequests, request) {
		return nil, &Result{Job: j.ID, Existed: true}
	}
	return j, nil
}

// editFor returns an editor for a job, and records the request id so that a duplicate of the request is ignored.
func (s *State) editFor(j *Job, request task.RequestID) jobEdit {
	e := s.edit(j.Seq)
	if request != "" {
		e.j.recentRequests = appendBounded(e.j.recentRequests, request, requestMemory)
	}
	return e
}

// WasActedOn reports whether a user has retried, cancelled, paused or otherwise changed the job. The request that marks a job as fetched or
// seen does not count, unless it was repeated.
func (j *Job) WasActedOn() bool {
	marks := 0
	if j.Fetched {
		marks++
	}
	if j.Seen {
		marks++
	}
	return len(j.recentRequests) > marks
}

// JobAction selects the operation of a SetJob command.
type JobAction string

// The values of JobAction.
const (
	JobPause    JobAction = "pause"  // no new shards start; running ones continue
	JobResume   JobAction = "resume" // ends a pause
	JobPriority JobAction = "priority"
	JobFetched  JobAction = "fetched" // marks the job's result files as downloaded, so that they may be deleted
	JobSeen     JobAction = "seen"    // marks a failure as known to the user, so that it raises no alert
)

// SetJob is the command that pauses, resumes or reprioritises an unfinished job, or marks a finished job as fetched or seen. Running attempts
// continue.
type SetJob struct {
	Job       task.JobID
	Action    JobAction
	Priority  int // the new priority from 0 to 100; used only with JobPriority
	By        string
	RequestID task.RequestID
}

// apply performs the action. Result.Existed is true for a duplicate request, and if the job already has that pause state or priority.
func (c *SetJob) apply(s *State) Result {
	j, done := s.jobForRequest(c.Job, c.RequestID)
	switch {
	case done != nil:
		return *done
	case c.Action == JobFetched:
		e := s.editFor(j, c.RequestID)
		if j.awaitsDownload() {
			e.restartRetention()
		}
		e.j.Fetched = j.State.Final()
		return Result{Job: j.ID}
	case c.Action == JobSeen:
		if j.State == task.JobFailed || j.State == task.JobExpired {
			s.editFor(j, c.RequestID).j.Seen = true
			s.Alerts.Failing = slices.DeleteFunc(slices.Clone(s.Alerts.Failing), func(f FailedJob) bool { return f.Job == j.ID })
		}
		return Result{Job: j.ID}
	case j.State.Final():
		return refuse(task.ErrConflict, "", "job %s has ended: %s", j.ID, j.State)
	case j.Cancelling:
		return refuse(task.ErrConflict, "", "job %s is being cancelled", j.ID)
	case c.Action == JobPriority && (c.Priority < 0 || c.Priority > maxPriority):
		return refuse(task.ErrInvalid, "", "the priority must be from 0 to %d", maxPriority)
	}
	ev := task.Event{By: clipText(c.By)}
	var kind task.EventKind
	same := false
	switch c.Action {
	case JobPause:
		same, kind = j.Paused, task.EventJobPause
	case JobResume:
		same, kind = !j.Paused, task.EventJobResume
	case JobPriority:
		same = j.Priority == c.Priority
		kind = task.EventJobPriority
		ev.From = itoa(j.Priority)
		ev.To = itoa(c.Priority)
	default:
		return refuse(task.ErrInvalid, "", "unknown action %q for a job", clipID(c.Action))
	}
	e := s.editFor(j, c.RequestID)
	if same {
		return Result{Job: j.ID, Existed: true}
	}
	if c.Action == JobPriority {
		e.j.queue.jobs.remove(e.j)
		e.j.Priority = c.Priority
	} else {
		e.j.Paused = c.Action == JobPause
	}
	e.refreshReady()
	e.emit(kind, ev)
	if c.Action == JobResume && e.j.AwaitsTurn() {
		s.startRetries(j.Schedule)
	}
	return Result{Job: j.ID}
}

// ExpireJob is the command that cancels a job whose start_within or deadline has passed, or stops its cleanup stages after cleanupTime. It is
// refused before that time.
type ExpireJob struct {
	Job task.JobID
	// SetupOf, if set, names a stage whose setup script works on no machine. The command then ends that stage instead.
	SetupOf string `wire:"later"`
}

// apply stops the job if its time limit has passed, or ends the stage SetupOf.
func (c *ExpireJob) apply(s *State) Result {
	j := s.Jobs.Get(c.Job)
	if j == nil {
		return refuse(task.ErrNotFound, "", "no job %s", clipID(c.Job))
	}
	if c.SetupOf != "" {
		return s.endBySetup(j, c.SetupOf)
	}
	at, ok := j.expiry()
	if j.Expired && (!j.Closing || at > s.Uptime) {
		return Result{Job: j.ID, Existed: true}
	}
	if !ok || at > s.Uptime {
		return refuse(task.ErrConflict, "", "job %s has not reached its time limit", j.ID)
	}
	e := s.edit(j.Seq)
	if e.j.Closing {
		e.emit(task.EventJobExpire, task.Event{Reason: "its cleanup stages timed out after " + cleanupTime.Duration().String()})
		e.stopCleanup()
		return Result{Job: j.ID}
	}
	reason := cancelNotStarted(j.Spec.StartWithin)
	if j.State != task.JobPending {
		reason = cancelDeadline(j.Spec.Deadline)
	}
	e.j.Expired = true
	e.cancel(cancellation{kind: task.EventJobExpire, reason: reason, keepsFiles: true})
	return Result{Job: j.ID}
}
