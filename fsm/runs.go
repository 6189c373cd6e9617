package fsm

import (
	"cmp"
	"slices"

	"lanjobs/task"
)

// FireSchedule starts one run of a schedule. If the previous run is still active, the schedule's overlap setting decides what
// happens. No run starts twice: a planned run must be due later than the last one, and a manual run is deduplicated by its
// RequestID. A manual run leaves the schedule's LastDue unchanged.
type FireSchedule struct {
	Name    string
	Nominal string     // unique name of this run within its schedule
	Due     int64      // planned time in Unix milliseconds; strictly increasing, and passed to the task
	Job     task.JobID // id of the job that the run creates, now or after waiting
	// Missed counts the schedule's newly found runs that did not start on time. Dropped is how many of them will never start.
	Missed, Dropped int
	Manual          bool
	By              string
	RequestID       task.RequestID
	// After is the job for which a person runs a schedule that follows other jobs. Level 5.
	After task.JobID `wire:"later"`
	// Spec, if set, is the canonical JSON of the schedule's job with other values for its parameters. Only this run gets it. Level 6.
	Spec, Digest []byte `wire:"later"`
}

// ownSpec returns the spec of a run that has its own values for the parameters, or nil for any other run. Such a run cannot be queued,
// because a queued run stores no spec.
func (c *FireSchedule) ownSpec(s *State, sc *Schedule) (*Spec, *task.Problem) {
	if len(c.Spec) == 0 {
		return nil, nil
	}
	spec, problem := s.specs.intern(string(c.Spec), c.Digest)
	runs := s.Schedules.runs[sc.Name]
	switch {
	case problem != nil:
		return nil, problem
	case !c.Manual || spec.Schedule == nil || spec.Name != sc.Name || spec.Queue != sc.Spec.Queue:
		return nil, problemf(task.ErrInvalid, "Run its job file instead.", "a run of schedule %s cannot have another name or queue", sc.Name)
	case len(runs) > 0 && sc.Spec.Schedule.Overlap != task.OverlapAllow:
		return nil, problemf(task.ErrConflict, "Wait for the current run to end, or cancel it.",
			"run %s of schedule %s has not finished, and a run with other values cannot wait for it", s.Jobs.BySeq(runs[0]).ID, sc.Name)
	}
	return spec, cmp.Or(s.Nodes.Unsupported(spec.newest), s.Alerts.CanNotify(&spec.Spec), s.room(spec))
}

// apply starts, queues or skips one scheduled run.
func (c *FireSchedule) apply(s *State) Result {
	if !validID(c.Job) || len(c.RequestID) > maxIDLength || len(c.Nominal) > maxIDLength || len(c.After) > maxIDLength {
		return refuse(task.ErrInvalid, "", "a scheduled run needs a job id; ids may have at most %d bytes", maxIDLength)
	}
	if a, done := s.acts.find(c.RequestID, s.Uptime); done {
		return Result{Job: a.Job, Existed: true}
	}
	i, problem := s.Schedules.undecided(c.Name, c.Nominal, c.Due, c.Manual)
	if problem == nil && !c.Manual {
		if _, done := s.Schedules.list[i].DoneAt(c.Due); done {
			problem = decidedBefore(c.Name)
		}
	}
	if problem != nil {
		return Result{Err: problem}
	}
	if s.Jobs.Get(c.Job) != nil {
		return refuse(task.ErrConflict, "", "job id %s is taken", c.Job)
	}
	own, problem := c.ownSpec(s, s.Schedules.list[i])
	if problem != nil {
		return Result{Err: problem}
	}
	// Stop earlier runs from waiting for offline machines. If such a run has further stages, the new run waits for those. Do not
	// do this for a manual run that may be refused below, because a refused command must change nothing.
	freed := (!c.Manual || s.Schedules.list[i].Waiting == nil) && s.endAbsent(c.Name)
	blocked := s.blocked(i, freed)
	if old := s.Schedules.list[i]; blocked && c.Manual {
		return refuse(task.ErrConflict, "Wait for the current run to end, or cancel it.", "run %s of schedule %s has not finished (overlap: %s)",
			s.CurrentRun(c.Name), old.Name, old.Spec.Schedule.Overlap)
	}
	sc := s.editSchedule(i)
	if !c.Manual {
		if !blocked && len(s.steps) > 0 { // record the run, so that it is not repeated if the clock is set back
			sc.ran(sc.LastDue, c.Due, c.Dropped > 0)
		}
		sc.settle(c.Nominal, c.Due, c.Missed)
	}
	o := Occurrence{Nominal: c.Nominal, Due: c.Due, Job: c.Job, By: clipText(c.By), After: c.After}
	r := Result{Schedule: sc.Name}
	if own != nil {
		r.Job = sc.startRun(&o, own, 0, 0)
	} else {
		r.Job = sc.admit(&o, blocked, c.Missed, c.Dropped)
	}
	s.acts.add(c.RequestID, r.Job, s.Uptime)
	return r
}

// blocked reports whether a schedule's overlap setting leaves out a new run. freed is the result of endAbsent.
func (s *State) blocked(i int, freed bool) bool {
	sc := s.Schedules.list[i]
	if s.CurrentRun(sc.Name) == "" {
		return false
	}
	switch s.overlapNow(sc) {
	case task.OverlapSkip:
		return !freed || sc.Waiting != nil
	case task.OverlapQueue:
		return sc.Waiting != nil
	}
	return false
}

// admit starts, queues or skips a run, as the schedule's overlap setting says. It returns the id of the run's job, or "" if it is skipped.
func (sc scheduleEdit) admit(o *Occurrence, blocked bool, missed, dropped int) task.JobID {
	s := sc.s
	runs := sc.s.Schedules.runs[sc.Name]
	overlap := s.overlapNow(sc.Schedule)
	switch {
	case blocked:
		sc.skipRun(o.Nominal, skipOverlap(s.Jobs.BySeq(runs[0]).ID))
		return ""
	case len(runs) == 0 || overlap == task.OverlapAllow:
		return sc.startRun(o, sc.Spec, missed, dropped)
	}
	sc.dropWaiting("replaced by a later run")
	sc.Waiting = o
	s.emit(task.Event{Kind: task.EventScheduleQueue, Job: o.Job, JobName: sc.Name, Reason: o.Nominal, By: o.By})
	if overlap == task.OverlapReplace {
		s.cancelRuns(slices.Clone(runs), cancelReplaced)
	}
	return o.Job
}

// SkipSchedule skips all runs of a schedule up to the time Due.
type SkipSchedule struct {
	Name, Nominal string
	Due           int64
	Missed        int
	Reason        string
}

func (c *SkipSchedule) apply(s *State) Result {
	if len(c.Nominal) > maxIDLength {
		return refuse(task.ErrInvalid, "", "the name of a scheduled run may have at most %d bytes", maxIDLength)
	}
	i, problem := s.Schedules.undecided(c.Name, c.Nominal, c.Due, false)
	if problem != nil {
		return Result{Err: problem}
	}
	sc := s.Schedules.write(i)
	sc.settle(c.Nominal, c.Due, c.Missed)
	s.emit(task.Event{Kind: task.EventScheduleSkip, JobName: sc.Name, Reason: sc.LastNominal + ": " + clipText(c.Reason)})
	return Result{Schedule: sc.Name}
}

// undecided returns the index of a schedule. It returns an error if the schedule is paused, or the given run was already started or skipped.
func (ss *Schedules) undecided(name, nominal string, due int64, manual bool) (int, *task.Problem) {
	i, found := ss.find(name)
	if !found {
		return 0, task.NewProblem(task.ErrNotFound, "there is no schedule "+clipID(name), "")
	}
	sc := ss.list[i]
	switch {
	case manual:
	case sc.Paused:
		return 0, task.NewProblem(task.ErrConflict, "schedule "+sc.Name+" is paused", "")
	case due <= sc.LastDue || nominal != "" && nominal == sc.LastNominal:
		return 0, decidedBefore(sc.Name)
	}
	return i, nil
}

func decidedBefore(name string) *task.Problem {
	return task.NewProblem(task.ErrConflict, "this run of schedule "+name+" was already started or skipped", "")
}

// settle marks all runs up to the time due as handled, so that they cannot start later.
func (sc *Schedule) settle(nominal string, due int64, missed int) {
	sc.LastDue, sc.LastNominal = due, nominal
	if missed > 0 {
		sc.Missed += uint64(missed)
		sc.MissedDue = due
	}
}

// succeeded records a successful run of a schedule and clears the notice about earlier missed runs.
func (ss *Schedules) succeeded(run *Job) {
	i, found := ss.find(run.Schedule)
	if !found {
		return
	}
	sc := ss.write(i)
	sc.Succeeded = run.Ended
	if run.ScheduledFor >= sc.MissedDue {
		sc.MissedDue = 0
	}
}

// scheduleEdit changes a schedule during Apply.
type scheduleEdit struct {
	s *State
	*Schedule
}

func (s *State) editSchedule(i int) scheduleEdit { return scheduleEdit{s, s.Schedules.write(i)} }

// startRun creates the job for one run of a schedule. If the replicated state is at its size limit, it skips the run.
func (sc scheduleEdit) startRun(o *Occurrence, spec *Spec, missed, dropped int) task.JobID {
	if problem := sc.s.room(spec); problem != nil {
		sc.skipRun(o.Nominal, problem.Detail)
		return ""
	}
	id := o.Job
	for n := 2; sc.s.Jobs.Get(id) != nil; n++ { // add a suffix if another job took the id while this scheduled run was queued
		id = o.Job[:min(len(o.Job), maxIDLength-20)] + task.JobID(itoa(n))
	}
	ev := task.Event{Kind: task.EventScheduleFire, Job: id, JobName: sc.Name, Reason: o.Nominal, By: o.By}
	if missed > 0 || dropped > 0 {
		ev.Reason += ": " + itoa(missed) + " missed, " + itoa(dropped) + " dropped"
	}
	sc.s.emit(ev)
	sc.Fired++
	sc.SkipReason = ""
	sc.LastJob = id
	sc.Recent = appendBounded(sc.Recent, id, recentRuns)
	sc.s.overtakeRetry(sc.Name)
	sc.s.addJob(&Job{ID: id, Spec: spec, queue: sc.s.Queues.Get(sc.Spec.Queue), By: cmp.Or(o.By, sc.By), Schedule: sc.Name, ScheduledFor: o.Due, Nominal: o.Nominal, After: o.After})
	return id
}

// startWaitingRuns is called after each command. For each schedule of which the command has ended a run, it starts the queued run or a
// waiting retry.
func (s *State) startWaitingRuns() {
	for len(s.Schedules.ended) > 0 {
		name := s.Schedules.ended[0]
		s.Schedules.ended = s.Schedules.ended[1:]
		s.startBeforeDueRun(name)
		s.startRetries(name)
	}
	s.Schedules.ended = nil
}

// startBeforeDueRun starts what goes before a run that becomes due now: a retry that has been overtaken, or else the queued run. It starts
// nothing while the schedule has another run.
func (s *State) startBeforeDueRun(name string) {
	s.startOwedRetry(name)
	i, found := s.Schedules.find(name)
	if !found || s.Schedules.list[i].Waiting == nil || s.CurrentRun(name) != "" {
		return
	}
	sc := s.editSchedule(i)
	o := *sc.Waiting
	sc.Waiting = nil
	sc.startRun(&o, sc.Spec, 0, 0)
}

// dropWaiting discards the schedule's queued run, if there is one.
func (sc scheduleEdit) dropWaiting(reason string) {
	if sc.Waiting != nil {
		sc.skipRun(sc.Waiting.Nominal, reason)
		sc.Waiting, sc.SkipReason = nil, "" // the run is skipped on purpose, so it must not raise an alert
	}
}

// skipRun records that a scheduled run was skipped, and why.
func (sc scheduleEdit) skipRun(nominal, reason string) {
	sc.Skipped++
	sc.SkipReason = clipText(reason)
	sc.s.emit(task.Event{Kind: task.EventScheduleSkip, JobName: sc.Name, Reason: nominal + ": " + reason})
}

// cancelRuns cancels the given jobs of a schedule, unless they are already being cancelled.
func (s *State) cancelRuns(runs []int, reason string) {
	for _, seq := range runs {
		if !s.Jobs.BySeq(seq).Cancelling {
			s.edit(seq).cancel(cancellation{kind: task.EventJobCancel, reason: reason})
		}
	}
}
