package fsm

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"lanjobs/task"
)

// This file stores schedules, and creates, updates, pauses and removes them. runs.go starts their runs.

// Schedule is a job that runs again and again, once at a set time, or after another job. Other packages must not modify it.
type Schedule struct {
	Name    string
	Spec    *Spec // the job to run, including its schedule settings
	By      string
	Created int64 // leader's wall clock, Unix milliseconds
	Paused  bool
	// LastDue is the planned time of the last run that was started or skipped, in Unix milliseconds. Only later runs can start. It is
	// initially the creation time. LastNominal is the unique name of that run.
	LastDue     int64
	LastNominal string
	Done        []Span       // periods whose scheduled runs must not be repeated if the clock is set back
	LastJob     task.JobID   // the schedule's most recent job, which may have been deleted
	Recent      []task.JobID // the schedule's last few jobs, oldest first
	// Fired counts started runs. Missed counts runs that did not start on time, even if they started later. Skipped counts runs that were left
	// out because the previous run was still active or the ledger was full.
	Fired, Missed, Skipped uint64
	MissedSeen             uint64 // the number of missed runs that a user has acknowledged
	SkipReason             string // why the most recent run was skipped, or "" if it started
	// MissedDue is the planned time of the latest missed run, in Unix milliseconds. It raises an alert, and is reset to 0 when that run or a
	// later one succeeds.
	MissedDue int64
	Succeeded int64       // when the last successful run ended, in Unix milliseconds, or 0
	Waiting   *Occurrence // the queued run that starts when the current one ends, or nil
}

// Revision returns a hash of the schedule's spec. Like an ETag, it detects concurrent edits (SubmitJob.Replaces).
func (sc *Schedule) Revision() string {
	sum := sha256.Sum256([]byte(sc.Spec.JSON))
	return fmt.Sprintf("%x", sum[:12])
}

// Occurrence is one planned time of a schedule, with the id for its job.
type Occurrence struct {
	Nominal string
	Due     int64
	Job     task.JobID
	By      string // the user who started the run manually, if any
	// After is the job whose success has caused the run, if any. Level 5.
	After task.JobID `wire:"later"`
}

// recentRuns is how many job ids a schedule keeps in its history.
const recentRuns = 10

// Schedules holds all schedules, sorted by name, and tracks their unfinished jobs.
type Schedules struct {
	list []*Schedule

	// The following fields are not stored in snapshots.
	runs    runLists     // the unfinished jobs, except those in retries
	retries runLists     // the retried jobs that wait for another run to end (Job.AwaitsTurn)
	ended   []string     // names of the schedules whose job was ended by the current command
	stopped []task.JobID // the launchers that the current command has cancelled or ended
	changes uint64       // see Changes

	followers map[string][]string // sorted names of the schedules that run after each job name
	triggers  []followerTrigger   // the jobs that the current command has ended and whose followers have not started yet
}

// index rebuilds the follower index, and empties the lists of runs and retries. The caller must then add the unfinished jobs.
func (ss *Schedules) index() {
	ss.runs = runLists{}
	ss.retries = runLists{}
	ss.followers = map[string][]string{}
	for _, sc := range ss.list {
		ss.addFollower(sc.Spec)
	}
}

// All returns all schedules, sorted by name.
func (ss *Schedules) All() []*Schedule { return ss.list }

// Specs returns the specs of all schedules. The caller must not modify them.
func (ss *Schedules) Specs() []*task.Spec {
	return task.Map(ss.list, func(sc *Schedule) *task.Spec { return &sc.Spec.Spec })
}

// Get returns the schedule with the given name, or nil.
func (ss *Schedules) Get(name string) *Schedule {
	if i, found := ss.find(name); found {
		return ss.list[i]
	}
	return nil
}

// Changes returns a counter that changes whenever a schedule is created, changed or removed.
func (ss *Schedules) Changes() uint64 { return ss.changes }

func (ss *Schedules) find(name string) (int, bool) {
	return slices.BinarySearchFunc(ss.list, name, func(sc *Schedule, name string) int { return strings.Compare(sc.Name, name) })
}

// write replaces a schedule's record by a copy that may be modified, because a snapshot may share the original.
func (ss *Schedules) write(i int) *Schedule {
	clone := *ss.list[i]
	ss.list[i] = &clone
	ss.changes++
	return &clone
}

// runLists maps the name of a schedule to sorted sequence numbers of its jobs. Empty lists are deleted from the map.
type runLists map[string][]int

func (lists runLists) add(j *Job) {
	i, _ := slices.BinarySearch(lists[j.Schedule], j.Seq)
	lists[j.Schedule] = slices.Insert(lists[j.Schedule], i, j.Seq)
}

func (lists runLists) remove(j *Job) {
	i, found := slices.BinarySearch(lists[j.Schedule], j.Seq)
	if found {
		lists[j.Schedule] = slices.Delete(lists[j.Schedule], i, i+1)
	}
	if len(lists[j.Schedule]) == 0 {
		delete(lists, j.Schedule)
	}
}

// listOf returns the map that tracks an unfinished job of a schedule: retries if the job awaits its turn, and otherwise runs.
func (ss *Schedules) listOf(j *Job) runLists {
	if j.AwaitsTurn() {
		return ss.retries
	}
	return ss.runs
}

// removeFinishedRun removes a job from the unfinished runs of its schedule, and queues the schedule for startWaitingRuns.
func (ss *Schedules) removeFinishedRun(j *Job) {
	ss.listOf(j).remove(j)
	ss.ended = append(ss.ended, j.Schedule)
}

// applySchedule creates a schedule, or updates the one with the same name. Past runs are not repeated. If the times change,
// times before the change do not count as missed.
func (c *SubmitJob) applySchedule(s *State, spec *Spec) Result {
	if _, done := s.acts.find(c.RequestID, s.Uptime); done {
		return Result{Schedule: spec.Name, Existed: true, Repeated: true}
	}
	q, problem := s.Queues.forSpec(spec)
	if problem := cmp.Or(c.checkRevision(s, spec.Name), problem, s.Schedules.CheckCycle(&spec.Spec)); problem != nil {
		return Result{Err: problem}
	}
	i, found := s.Schedules.find(spec.Name)
	if !found && len(s.Schedules.list) >= task.MaxSchedules {
		return refuse(task.ErrTooLarge, "", "the cluster has reached its limit of %d schedules", task.MaxSchedules)
	}
	if problem := s.checkSpaceForSpec(spec, 0); problem != nil {
		return Result{Err: problem}
	}
	s.acts.add(c.RequestID, "", s.Uptime)
	if found && s.Schedules.list[i].Spec == spec {
		return Result{Schedule: spec.Name, Existed: true}
	}
	s.useSpec(spec)
	q.users++
	by := clipText(c.By)
	if !found {
		sc := &Schedule{Name: spec.Name, Spec: spec, By: by, Created: s.Wall, LastDue: s.Wall, Paused: spec.Schedule.Paused}
		s.Schedules.list = slices.Insert(s.Schedules.list, i, sc)
		s.Schedules.changes++
		s.Schedules.addFollower(spec)
		s.emit(task.Event{Kind: task.EventScheduleSet, JobName: spec.Name, To: "created", By: by})
		return Result{Schedule: spec.Name}
	}
	sc := s.editSchedule(i)
	old := sc.Spec
	if was, is := *old.Schedule, *spec.Schedule; was != is {
		if was.Paused != is.Paused {
			sc.Paused = is.Paused
		}
		if was.Cron != is.Cron || was.Every != is.Every || was.At != is.At || was.Timezone != is.Timezone {
			sc.Done = nil
		}
		sc.LastDue, sc.LastNominal = max(sc.LastDue, s.Wall), ""
	}
	sc.Spec, sc.By = spec, by
	s.Schedules.removeFollower(old)
	s.Schedules.addFollower(spec)
	s.Queues.Get(old.Queue).users--
	s.specs.drop(old)
	s.emit(task.Event{Kind: task.EventScheduleSet, JobName: spec.Name, To: "changed", By: by})
	sc.replaceOldRuns(c.Job)
	if sc.Paused {
		sc.dropWaiting("paused")
	}
	if spec.Schedule.Overlap == task.OverlapAllow {
		s.startRetries(spec.Name)
	}
	return Result{Schedule: spec.Name, Existed: true}
}

// checkRevision returns an error if the command edits a schedule (Replaces is set) that was changed or removed after the client read it.
func (c *SubmitJob) checkRevision(s *State, name string) *task.Problem {
	sc := s.Schedules.Get(name)
	switch {
	case c.Replaces == "":
		return nil
	case sc == nil:
		return problemf(task.ErrNotFound, "", "there is no schedule %s", clipID(name))
	case sc.Revision() != c.Replaces:
		return problemf(task.ErrConflict, "", "the schedule %s has changed meanwhile", name)
	}
	return nil
}

// replaceOldRuns cancels the unstarted runs of a schedule that has just been changed, and queues a run of the new version under the given id.
// Otherwise an old run that no machine can take would block the corrected schedule forever.
func (sc scheduleEdit) replaceOldRuns(id task.JobID) {
	if sc.Spec.Spec.Schedule.Overlap == task.OverlapAllow {
		return
	}
	var old []int
	for _, seq := range sc.s.Schedules.runs[sc.Name] {
		j := sc.s.Jobs.BySeq(seq)
		if j.State != task.JobPending || j.Cancelling {
			continue
		}
		old = append(old, seq)
		if !sc.Paused && (sc.Waiting == nil || sc.Waiting.Due < j.ScheduledFor) {
			sc.Waiting = &Occurrence{Nominal: j.Nominal, Due: j.ScheduledFor, Job: id, After: j.After}
		}
	}
	sc.s.cancelRuns(old, cancelScheduleChanged)
}

// ScheduleAction selects the operation of a SetSchedule command.
type ScheduleAction string

// The values of ScheduleAction.
const (
	SchedulePause  ScheduleAction = "pause"  // stops starting runs, and discards a queued run
	ScheduleAck    ScheduleAction = "ack"    // records that a user has acknowledged the missed runs
	ScheduleResume ScheduleAction = "resume" // starts runs again; those due during the pause do not count as missed
	ScheduleRemove ScheduleAction = "remove" // deletes the schedule but keeps its jobs
)

// SetSchedule pauses, resumes or removes a schedule.
type SetSchedule struct {
	Name      string
	Action    ScheduleAction
	By        string
	RequestID task.RequestID
}

func (c *SetSchedule) apply(s *State) Result {
	if problem := checkRequest(c.RequestID); problem != nil {
		return Result{Err: problem}
	}
	if _, done := s.acts.find(c.RequestID, s.Uptime); done {
		return Result{Schedule: clipID(c.Name), Existed: true}
	}
	i, found := s.Schedules.find(c.Name)
	if !found {
		return refuse(task.ErrNotFound, "", "there is no schedule %s", clipID(c.Name))
	}
	if !slices.Contains([]ScheduleAction{SchedulePause, ScheduleResume, ScheduleAck, ScheduleRemove}, c.Action) {
		return refuse(task.ErrInvalid, "", "unknown action %q for a schedule", clipID(c.Action))
	}
	s.acts.add(c.RequestID, "", s.Uptime)
	paused := s.Schedules.list[i].Paused
	alreadyPaused := c.Action == SchedulePause && paused
	alreadyResumed := c.Action == ScheduleResume && !paused
	if alreadyPaused || alreadyResumed {
		return Result{Schedule: c.Name, Existed: true}
	}
	sc := s.editSchedule(i)
	emit := func(kind task.EventKind) { s.emit(task.Event{Kind: kind, JobName: sc.Name, By: clipText(c.By)}) }
	switch c.Action {
	case SchedulePause:
		emit(task.EventSchedulePause)
		sc.Paused = true
		sc.dropWaiting("paused")
	case ScheduleResume:
		emit(task.EventScheduleResume)
		sc.Paused, sc.LastDue = false, max(sc.LastDue, s.Wall)
	case ScheduleAck:
		sc.MissedSeen = sc.Missed
	case ScheduleRemove:
		emit(task.EventScheduleRemove)
		s.Queues.Get(sc.Spec.Queue).users--
		s.Schedules.removeFollower(sc.Spec)
		s.specs.drop(sc.Spec)
		s.Schedules.list = slices.Delete(s.Schedules.list, i, i+1)
	}
	return Result{Schedule: sc.Name}
}
