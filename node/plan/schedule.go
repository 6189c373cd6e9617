package plan

import (
	"time"

	"lanjobs/fsm"
	"lanjobs/fsm/ready"
	"lanjobs/task"
	"lanjobs/task/schedule"
)

// Limits on the work of one call of Timetable.Schedules. The next call continues with the rest.
const (
	maxDecided = 100  // maximum number of schedules checked per call
	maxMissed  = 2000 // maximum number of missed runs counted per call
)

// WatchWall is how often a leader with schedules reads its wall clock, because no timer fires when somebody sets the clock.
const WatchWall = 10 * time.Second

// Timetable says when to check each schedule next. It is computed from the ledger and a wall clock, so a new leader builds its own, and
// neither repeats nor forgets a run. While no schedule is due, it costs almost nothing.
type Timetable struct {
	newID   func() task.JobID
	state   *fsm.State
	changes uint64             // the ledger's schedule change counter at the last refresh
	entries []*entry           // all schedules, sorted by name
	queue   ready.Heap[*entry] // the schedules that may run again, by the time of their next check
	held    []*entry           // schedules that wait for a run to end before they catch up on the next missed one
	at      time.Time          // wall clock time of the last check
}

// entry is one schedule in a Timetable.
type entry struct {
	known    *fsm.Schedule
	calendar *schedule.Calendar // the compiled schedule; nil until it is first needed
	checkAt  time.Time          // when to check the schedule next; zero means immediately
	noticed  time.Time          // when the schedule began to catch up on missed runs; zero if it is not catching up
	held     bool               // true while the schedule waits for its current run to end
	idle     bool               // true if the schedule is paused or has no further run
}

// Before reports whether e must be checked before other.
func (e *entry) Before(other *entry) bool { return e.checkAt.Before(other.checkAt) }

// NewTimetable returns the timetable of a new leader. newID returns random ids for jobs.
func NewTimetable(newID func() task.JobID) *Timetable {
	return &Timetable{newID: newID}
}

// Schedules returns the commands for all schedules that are due at a wall time: they start runs or record that runs are dropped.
func (t *Timetable) Schedules(v *View, wall time.Time) []fsm.Command {
	t.refresh(v.State)
	if t.at.Sub(wall) > time.Second { // the clock was set back, so check all schedules again
		for _, e := range t.queue {
			e.checkAt = time.Time{}
		}
	}
	t.at = wall
	t.wakeHeld(v.State)
	var out []fsm.Command
	for n, missed := 0, 0; len(t.queue) > 0 && !t.queue[0].checkAt.After(wall) && n < maxDecided && missed < maxMissed; n++ {
		e := t.queue[0]
		commands, late := t.decide(v.State, e, wall)
		out = append(out, commands...)
		missed += late
		if e.idle = e.checkAt.IsZero(); e.idle {
			t.queue.Pop()
		} else {
			t.queue.FixFirst()
		}
	}
	return out
}

// Next returns how long the leader may wait before it checks the schedules again. ok is false if no schedule will run again.
func (t *Timetable) Next(s *fsm.State, wall time.Time) (wait time.Duration, ok bool) {
	t.refresh(s)
	if len(t.queue) == 0 {
		return 0, false
	}
	return min(max(t.queue[0].checkAt.Sub(wall), 0), WatchWall), true
}

// refresh rebuilds the timetable if a schedule in the ledger has changed.
func (t *Timetable) refresh(s *fsm.State) {
	if t.state == s && t.changes == s.Schedules.Changes() {
		return
	}
	t.state, t.changes = s, s.Schedules.Changes()
	old := t.entries
	t.entries, t.queue = make([]*entry, 0, len(s.Schedules.All())), t.queue[:0]
	for _, sc := range s.Schedules.All() {
		for len(old) > 0 && old[0].known.Name < sc.Name {
			old = old[1:]
		}
		var e *entry
		if len(old) > 0 && old[0].known.Name == sc.Name {
			e, old = old[0], old[1:]
			e.update(sc)
		} else {
			e = &entry{known: sc, idle: sc.Paused}
		}
		t.entries = append(t.entries, e)
		if !e.idle {
			t.queue = append(t.queue, e)
		}
	}
	t.queue.Init()
}

// update makes a changed schedule due for a check. The ledger allocates a new record for every change, so comparing pointers is enough.
func (e *entry) update(sc *fsm.Schedule) {
	if e.known == sc {
		return
	}
	if e.known.Spec != sc.Spec || e.known.Created != sc.Created {
		e.calendar = nil
	}
	if e.calendar == nil || sc.Paused {
		e.noticed = time.Time{}
	}
	e.known, e.checkAt, e.idle = sc, time.Time{}, sc.Paused
}

// decide returns the commands for one schedule, and sets when to check it again.
func (t *Timetable) decide(s *fsm.State, e *entry, wall time.Time) (out []fsm.Command, missed int) {
	e.checkAt = time.Time{}
	if e.calendar == nil {
		spec := *e.known.Spec.Schedule
		spec.Paused = false // the ledger's paused flag overrides the one in the job file
		calendar, err := schedule.Compile(spec, e.known.Name, time.UnixMilli(e.known.Created))
		if err != nil {
			return nil, 0 // a schedule with an invalid calendar never runs
		}
		e.calendar = calendar
	}
	d := e.calendar.Decide(e.last(), wall, Done(e.known))
	if catchesUpSerially(e.known.Spec.Schedule) {
		if out, missed, catchingUp := t.catchUp(s, e, d, wall); catchingUp {
			return out, missed
		}
	}
	if !d.Settled() {
		if d.Next.Nominal != "" {
			e.checkAt = d.Next.Due
		}
		return nil, 0
	}
	e.checkAt = wall.Add(time.Second) // check again in case the commands are not committed
	n := len(d.Fire)
	skips := n == 0 || d.Fire[n-1].Nominal != d.Last.Nominal
	for i, o := range d.Fire {
		f := t.fire(s, e, o)
		if i == 0 && !skips { // report the missed runs only once, with the first run that starts
			f.Missed, f.Dropped = d.Missed, d.Dropped
		}
		out = append(out, f)
	}
	if skips {
		out = append(out, e.skip(d.Last, d.Missed, "missed (missed: "+string(e.known.Spec.Schedule.Missed)+")"))
	}
	return out, d.Missed
}

// fire returns the command that starts a run.
func (t *Timetable) fire(s *fsm.State, e *entry, o schedule.Occurrence) *fsm.FireSchedule {
	id := t.newID()
	for s.Jobs.Get(id) != nil {
		id = t.newID()
	}
	return &fsm.FireSchedule{Name: e.known.Name, Nominal: o.Nominal, Due: o.Planned.UnixMilli(), Job: id}
}

// skip returns the command that skips all runs up to and including upTo.
func (e *entry) skip(upTo schedule.Occurrence, missed int, reason string) *fsm.SkipSchedule {
	return &fsm.SkipSchedule{Name: e.known.Name, Nominal: upTo.Nominal, Due: upTo.Planned.UnixMilli(), Missed: missed, Reason: reason}
}

// last returns the latest run that was started or skipped. After a change of the schedule or the clock, only its time is set.
func (e *entry) last() schedule.Occurrence {
	if e.known.LastNominal == "" && e.known.LastDue <= e.known.Created {
		return schedule.Occurrence{}
	}
	return schedule.Occurrence{Nominal: e.known.LastNominal, Planned: time.UnixMilli(e.known.LastDue)}
}

// Done returns a function that reports which runs have fired according to the ledger, see schedule.Done.
func Done(sc *fsm.Schedule) schedule.Done {
	return func(planned time.Time) (from, to time.Time, done bool) {
		d, done := sc.DoneAt(planned.UnixMilli())
		return time.UnixMilli(d.From), time.UnixMilli(d.To), done
	}
}
