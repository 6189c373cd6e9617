package timetable

import (
	"slices"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/policy/schedule"
)

// catchesUpSerially reports whether a schedule's missed runs must start one after another. If the leader proposed them all at
// once, the later ones would be skipped as overlapping. Each started run is replicated, so a new leader can continue.
func catchesUpSerially(s *task.Schedule) bool {
	return s.Missed == task.MissedAll && (s.Overlap == task.OverlapSkip || s.Overlap == task.OverlapQueue)
}

// catchUp starts the next missed run of a schedule, or waits for the current one to end. The age of a missed run is measured when the outage is
// first noticed, so runs do not expire while they wait. catchingUp is false if there is nothing to catch up on.
func (t *Timetable) catchUp(s *fsm.State, e *entry, now schedule.Decision, wall time.Time) (out []fsm.Command, missed int, catchingUp bool) {
	began, d := !e.noticed.IsZero(), now
	if began && e.noticed.Before(wall) {
		d = e.calendar.Decide(e.last(), e.noticed, Done(e.known))
	} else { // catching up begins now, or begins again because the clock was set back
		e.noticed = wall
	}
	madeUp := d.Missed - d.Dropped // the number of missed runs that will still be started
	switch {
	case len(d.Fire) == 0 || !began && madeUp == 0:
		e.noticed = time.Time{}
		if began {
			return e.skipOverlapping(now, wall)
		}
		return nil, 0, false
	case s.HasActiveRun(e.known.Name):
		e.checkAt = wall.Add(WatchWall) // the schedule is checked sooner if its current run ends
		if !e.waiting {
			e.waiting = true
			t.waiting = append(t.waiting, e)
		}
		return nil, d.Missed, true
	}
	e.checkAt = wall.Add(time.Second) // check again in case the command is not committed
	f := t.fire(s, e, d.Fire[0])
	f.Missed, f.Dropped = d.Dropped, d.Dropped
	if madeUp > 0 {
		f.Missed++
	}
	return []fsm.Command{f}, d.Missed, true
}

// skipOverlapping skips the runs that became due while the schedule was catching up, because its runs may not overlap.
func (e *entry) skipOverlapping(d schedule.Decision, wall time.Time) (out []fsm.Command, missed int, catchingUp bool) {
	late := d.Missed
	if late == 0 {
		return nil, 0, false
	}
	onTime := d.Fire[late-d.Dropped:]
	upTo := d.Last
	if len(onTime) > 0 { // runs that are still on time start at the next check
		upTo, _ = e.calendar.Before(onTime[0])
	}
	e.checkAt = wall.Add(time.Second)
	return []fsm.Command{e.skip(upTo, late, "became due while earlier missed runs were still running (missed: all)")}, late, true
}

// checkWaiting triggers an immediate check of the schedules that were waiting for a run that has now ended.
func (t *Timetable) checkWaiting(s *fsm.State) {
	t.waiting = slices.DeleteFunc(t.waiting, func(e *entry) bool {
		queued := e.index >= 0
		e.waiting = queued && s.HasActiveRun(e.known.Name)
		if !e.waiting {
			e.checkAt = time.Time{}
			t.queue.set(e, queued)
		}
		return !e.waiting
	})
}
