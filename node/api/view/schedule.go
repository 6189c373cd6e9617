package view

import (
	"fmt"
	"slices"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/plan"
	"lanjobs/task"
	"lanjobs/task/schedule"
)

// Values of ScheduleView.State.
const (
	ScheduleActive  = "active"
	SchedulePaused  = "paused"
	ScheduleBlocked = "blocked" // it cannot run, because there is no leader
	ScheduleOver    = "over"    // it has no further run
	ScheduleInvalid = "invalid" // this machine does not know its time zone
)

// ScheduleView returns a schedule with its next n runs. This machine computes them; the leader decides when the schedule really runs.
func (v *View) ScheduleView(s *fsm.Schedule, n int) task.ScheduleView {
	spec := *s.Spec.Schedule
	out := task.ScheduleView{Name: s.Name, State: ScheduleActive, When: schedule.Describe(spec), Schedule: spec, Queue: s.Spec.Queue, Priority: s.Spec.Priority,
		Labels: slices.Clone(s.Spec.Labels), Created: time.UnixMilli(s.Created).UTC(), By: s.By, Next: []task.OccurrenceView{}, Runs: []task.RunView{},
		Fired: s.Fired, Missed: s.Missed, Skipped: s.Skipped}
	out.Schedule.Paused = s.Paused
	c, err := schedule.Compile(spec, s.Name, time.UnixMilli(s.Created))
	if err != nil {
		out.State, out.Note = ScheduleInvalid, "this machine cannot compute its next runs: "+task.Explain(err).Detail
	} else {
		from := v.now
		if last := time.UnixMilli(s.LastDue); last.After(from) {
			from = last // nothing before that fires again
		}
		done := plan.Done(s)
		var next []schedule.Occurrence
		for o, more := c.Next(from); more && len(next) < max(n, 1); o, more = c.Upcoming(o, done) {
			if _, _, fired := done(o.Planned); !fired {
				next = append(next, o)
			}
		}
		if len(next) == 0 {
			out.State = ScheduleOver
		}
		for _, o := range next[:min(n, len(next))] {
			out.Next = append(out.Next, occurrence(o, c.Zone()))
		}
	}
	if s.Paused && out.State == ScheduleActive {
		out.State = SchedulePaused
	}
	if out.State == ScheduleActive && v.halted() {
		out.State, out.Next = ScheduleBlocked, out.Next[:0]
	}
	if s.LastNominal != "" {
		out.Last = settled(s.LastNominal, s.LastDue, c)
	}
	if w := s.Waiting; w != nil {
		out.Waiting = settled(w.Nominal, w.Due, c)
	}
	for _, id := range slices.Backward(s.Recent) {
		if j := v.Jobs.Get(id); j != nil {
			out.Runs = append(out.Runs, task.RunView{ID: j.ID, State: j.State, ScheduledFor: WallTime(j.ScheduledFor), Started: WallTime(j.Started), Ended: WallTime(j.Ended)})
		}
	}
	if out.Note == "" {
		out.Note = v.scheduleNote(s, out.State)
	}
	return out
}

// scheduleNote returns the most important fact about a schedule.
func (v *View) scheduleNote(s *fsm.Schedule, state string) string {
	switch {
	case state == SchedulePaused:
		return "lanjobs schedule resume " + s.Name
	case state == ScheduleBlocked:
		return "cannot run: " + v.sinceHalt() + "; what helps: lanjobs status"
	case state == ScheduleOver:
		return "has no further runs"
	case s.Waiting != nil:
		return fmt.Sprintf("the next run starts when %s has ended", Running(v.State, s))
	}
	return ""
}

// settled returns an occurrence that the ledger stores by its name and planned time.
func settled(nominal string, due int64, c *schedule.Calendar) *task.OccurrenceView {
	zone := time.UTC
	if c != nil {
		zone = c.Zone()
	}
	out := occurrence(schedule.Occurrence{Nominal: nominal, Planned: time.UnixMilli(due), Due: time.UnixMilli(due)}, zone)
	return &out
}

func occurrence(o schedule.Occurrence, zone *time.Location) task.OccurrenceView {
	return task.OccurrenceView{Name: o.Nominal, Local: o.Planned.In(zone).Format("Mon 2006-01-02 15:04:05 MST"), Due: o.Due.UTC()}
}

// Running returns the newest run of a schedule that has not ended, or "".
func Running(state *fsm.State, s *fsm.Schedule) task.JobID {
	for i := len(s.Recent) - 1; i >= 0; i-- {
		if j := state.Jobs.Get(s.Recent[i]); j != nil && !j.State.Final() {
			return j.ID
		}
	}
	return ""
}
