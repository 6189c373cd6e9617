package fsm

import (
	"slices"
	"strings"

	"lanjobs/task"
)

// Schedule is a job that runs again and again, or once at a set time. Outside this package it is for reading only.
type Schedule struct {
	Name    string
	Spec    *Spec // what each of its jobs runs; its own Schedule says when
	By      string
	Created int64 // leader's wall clock, Unix milliseconds
	Paused  bool
	// LastDue is the last planned time that was decided, Unix milliseconds: nothing up to it runs any more. It starts at Created.
	// LastNominal is its name, "" before the first.
	LastDue     int64
	LastNominal string
	Done        []Span       // periods whose runs have happened, oldest first; prevents repeats after LastDue is set back
	LastJob     task.JobID   // the newest job that it made; it may have been collected
	Recent      []task.JobID // the newest jobs that it made, oldest first, at most recentRuns
	// Fired counts jobs made, Missed the times that were not run when they were due (also if they were made up later), Skipped those
	// left out since the run before was not over or there was no room for another job.
	Fired, Missed, Skipped uint64
	MissedSeen             uint64 // Missed when a person last acknowledged it
	SkipReason             string // why the newest time was left out, "" if it was not
	// MissedDue is the newest missed time, Unix milliseconds, until a run for that time or a later one has succeeded; 0 = none. An alert
	// tells of it.
	MissedDue int64
	Succeeded int64       // when its newest successful run ended, Unix milliseconds; 0 = none
	Waiting   *Occurrence // overlap queue, replace: runs when the running job has ended; nil = none
}

// Occurrence is one planned time of a schedule, with the id for its job.
type Occurrence struct {
	Nominal string
	Due     int64
	Job     task.JobID
	By      string // who asked for it by hand
}

// recentRuns bounds Schedule.Recent.
const recentRuns = 10

// Schedules are all schedules, by name, and their runs.
type Schedules struct {
	list []*Schedule

	// Derived from the records, and not in snapshots:
	runs    map[string][]int // sequence numbers of the live jobs of a schedule, ascending
	ended   []string         // schedules of which a job ended in the command being applied
	changes uint64
}

// All returns all schedules, sorted by name.
func (ss *Schedules) All() []*Schedule { return ss.list }

// Get returns the schedule of a name, nil if there is none.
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

// write returns a schedule for writing: a copy, since a snapshot may have the present one.
func (ss *Schedules) write(i int) *Schedule {
	clone := *ss.list[i]
	ss.list[i] = &clone
	ss.changes++
	return &clone
}

// begin notes that a schedule has one more live job.
func (ss *Schedules) begin(j *Job) {
	runs := ss.runs[j.Schedule]
	i, _ := slices.BinarySearch(runs, j.Seq)
	ss.runs[j.Schedule] = slices.Insert(runs, i, j.Seq)
}

// finish notes that a job of a schedule has ended.
func (ss *Schedules) finish(j *Job) {
	runs := ss.runs[j.Schedule]
	if i, found := slices.BinarySearch(runs, j.Seq); found {
		runs = slices.Delete(runs, i, i+1)
	}
	if ss.runs[j.Schedule] = runs; len(runs) == 0 {
		delete(ss.runs, j.Schedule)
	}
	ss.ended = append(ss.ended, j.Schedule)
}

// applySchedule creates a schedule, or updates the one with the same name. Past runs are not repeated. If the times change, times before
// the change do not count as missed.
func (c *SubmitJob) applySchedule(s *State, spec *Spec) Result {
	if _, done := s.acts.find(c.RequestID, s.Led); done {
		return Result{Schedule: spec.Name, Existed: true, Repeated: true}
	}
	q, problem := s.Queues.forSpec(spec)
	if problem != nil {
		return Result{Err: problem}
	}
	i, found := s.Schedules.find(spec.Name)
	if !found && len(s.Schedules.list) >= task.MaxSchedules {
		return refuse(task.ErrTooLarge, "", "there are %d schedules, as many as are allowed", task.MaxSchedules)
	}
	if spec.users == 0 {
		if problem := s.full(spec.weight()); problem != nil {
			return Result{Err: problem}
		}
	}
	s.acts.add(c.RequestID, "", s.Led)
	if found && s.Schedules.list[i].Spec == spec {
		return Result{Schedule: spec.Name, Existed: true}
	}
	s.specs.use(spec)
	q.users++
	by := clip(c.By, task.MaxMessageLength)
	if !found {
		sc := &Schedule{Name: strings.Clone(spec.Name), Spec: spec, By: by, Created: s.Wall, LastDue: s.Wall, Paused: spec.Schedule.Paused}
		s.Schedules.list = slices.Insert(s.Schedules.list, i, sc)
		s.Schedules.changes++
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
	s.Queues.Get(old.Queue).users--
	s.specs.drop(old)
	s.emit(task.Event{Kind: task.EventScheduleSet, JobName: spec.Name, To: "changed", By: by})
	sc.replaceOldRuns(c.Job)
	if sc.Paused {
		sc.dropWaiting("paused")
	}
	return Result{Schedule: spec.Name, Existed: true}
}

// replaceOldRuns lets a changed schedule run its new version in place of runs of the old one that have not begun. Such a run may wait for a
// machine that does not exist, and would hold back the corrected version for as long, except with overlap: allow. id is that of the new run.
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
			sc.Waiting = &Occurrence{Nominal: j.Nominal, Due: j.ScheduledFor, Job: id}
		}
	}
	sc.s.cancelRuns(old, "its schedule was changed before it began")
}

// ScheduleAction is what SetSchedule does.
type ScheduleAction string

// The values of ScheduleAction.
const (
	SchedulePause  ScheduleAction = "pause"  // nothing fires; an occurrence that waits is skipped
	ScheduleAck    ScheduleAction = "ack"    // a person has seen its missed runs
	ScheduleResume ScheduleAction = "resume" // times during the pause do not count as missed
	ScheduleRemove ScheduleAction = "remove" // its jobs stay
)

// SetSchedule pauses, resumes or removes a schedule.
type SetSchedule struct {
	Name      string
	Action    ScheduleAction
	By        string
	RequestID task.RequestID
}

// apply pauses, resumes or removes the schedule.
func (c *SetSchedule) apply(s *State) Result {
	if problem := checkRequest(c.RequestID); problem != nil {
		return Result{Err: problem}
	}
	if _, done := s.acts.find(c.RequestID, s.Led); done {
		return Result{Schedule: clip(c.Name, maxIDLength), Existed: true}
	}
	i, found := s.Schedules.find(c.Name)
	if !found {
		return refuse(task.ErrNotFound, "", "there is no schedule %s", clip(c.Name, maxIDLength))
	}
	sc := scheduleEdit{s, s.Schedules.list[i]}
	ev := task.Event{JobName: sc.Name, By: clip(c.By, task.MaxMessageLength)}
	switch c.Action {
	case SchedulePause, ScheduleResume:
		pause := c.Action == SchedulePause
		s.acts.add(c.RequestID, "", s.Led)
		if sc.Paused == pause {
			return Result{Schedule: sc.Name, Existed: true}
		}
		sc = s.editSchedule(i)
		sc.Paused = pause
		if ev.Kind = task.EventSchedulePause; !pause {
			ev.Kind, sc.LastDue = task.EventScheduleResume, max(sc.LastDue, s.Wall)
		}
		s.emit(ev)
		if pause {
			sc.dropWaiting("paused")
		}
	case ScheduleAck:
		s.acts.add(c.RequestID, "", s.Led)
		sc = s.editSchedule(i)
		sc.MissedSeen = sc.Missed
	case ScheduleRemove:
		s.acts.add(c.RequestID, "", s.Led)
		ev.Kind = task.EventScheduleRemove
		s.emit(ev)
		s.Queues.Get(sc.Spec.Queue).users--
		s.specs.drop(sc.Spec)
		s.Schedules.list = slices.Delete(s.Schedules.list, i, i+1)
		s.Schedules.changes++
	default:
		return refuse(task.ErrInvalid, "", "unknown act %q on a schedule", clip(c.Action, maxIDLength))
	}
	return Result{Schedule: sc.Name}
}
