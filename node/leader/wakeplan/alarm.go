package wakeplan

import (
	"cmp"
	"slices"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/leader/timetable"
	"lanjobs/task"
	"lanjobs/task/policy/schedule"
)

const (
	// AlarmLead is how long before a run a machine wakes. It is longer than task.Settling, so that the run finds network and shares.
	AlarmLead = 2 * time.Minute
	// PacketLead is how long before a run the leader calls a machine that no alarm has woken.
	PacketLead = AlarmLead - 30*time.Second
	// runsAhead is how many runs a machine learns of. One without a copy of the ledger lives on them while it finds no leader.
	runsAhead = 8
	// maxLeftAlone is how many runs of a schedule may fall into the owner's hours before the search for the next one ends.
	maxLeftAlone = 5000
)

// AlarmFor returns when a machine must wake for the first of the runs. If it is too late for the usual lead, the alarm rings shortly
// before the run or after it, so that a sleep which begins now does not lose the run.
func AlarmFor(runs []task.Run, now time.Time) (at time.Time, run task.Run, ok bool) {
	const soonest = 10 * time.Second // a machine needs time to fall asleep
	for _, run := range runs {
		for _, lead := range []time.Duration{AlarmLead, 20 * time.Second, -20 * time.Second} {
			if at := run.Due.Time().Add(-lead); at.Sub(now) >= soonest {
				return at, run, true
			}
		}
	}
	return time.Time{}, task.Run{}, false
}

func setsAlarms(n *fsm.Node) bool { return n.Wake.Allowed && n.Wake.NoAlarm == "" }

// RunsFor returns the next runs for which a machine must be awake, the earliest first. A voter is needed for all of them.
func (w *Waking) RunsFor(n *fsm.Node) []task.Run {
	votes := slices.Contains(w.Voters, n.Info.ID)
	return w.nextRuns(n, runsAhead, func(sc *fsm.Schedule, due time.Time) bool { return votes || w.WorksOn(n, sc, due) })
}

// imminent returns a run that needs the work of a machine and is about to begin.
func (w *Waking) imminent(n *fsm.Node) (task.Run, bool) {
	runs := w.nextRuns(n, 1, func(sc *fsm.Schedule, due time.Time) bool {
		return due.Sub(w.Wall) <= PacketLead && w.WorksOn(n, sc, due)
	})
	if len(runs) == 0 {
		return task.Run{}, false
	}
	return runs[0], true
}

// nextRuns looks at up to limit future runs of each schedule, apart from those at which a machine is left alone. It returns the first
// limit of them that are wanted.
func (w *Waking) nextRuns(n *fsm.Node, limit int, wanted func(sc *fsm.Schedule, due time.Time) bool) (runs []task.Run) {
	alone := leftAlone(n)
	for _, sc := range w.State.Schedules.All() {
		calendar := calendarOf(sc)
		if calendar == nil {
			continue
		}
		done := timetable.Done(sc)
		seen := 0
		passed := 0
		o, more := calendar.Next(time.UnixMilli(max(w.Wall.UnixMilli(), sc.LastDue)))
		for ; more && seen < limit && passed < maxLeftAlone; o, more = calendar.Upcoming(o, done) {
			_, _, fired := done(o.Planned)
			obstacle := alone(o.Due)
			if obstacle != "" && obstacle != Yields {
				return nil
			}
			if fired || obstacle == Yields {
				passed++
				continue
			}
			seen++
			if wanted(sc, o.Due) {
				runs = append(runs, task.Run{Schedule: sc.Name, Due: task.MomentOf(o.Due)})
			}
		}
	}
	slices.SortStableFunc(runs, func(a, b task.Run) int { return cmp.Compare(a.Due, b.Due) })
	return runs[:min(len(runs), limit)]
}

// calendarOf returns the calendar of a schedule, or nil if the schedule is paused or invalid.
func calendarOf(sc *fsm.Schedule) *schedule.Calendar {
	spec := *sc.Spec.Schedule
	spec.Paused = false // the stored flag overrides the one in the job file
	calendar, err := schedule.Compile(spec, sc.Name, time.UnixMilli(sc.Created))
	if err != nil || sc.Paused {
		return nil
	}
	return calendar
}

// WorksOn reports whether a run needs the work of a machine, because the machines before it have too few slots for one of its stages. A
// later stage counts only if no packet could wake the machine when that stage opens.
func (w *Waking) WorksOn(n *fsm.Node, sc *fsm.Schedule, due time.Time) bool {
	for i := range sc.Spec.Stages {
		spec := &sc.Spec.Stages[i]
		if len(spec.Needs) > 0 && TakesPackets(n) || !w.FitsIfAwake(n, queueOf(sc), spec) {
			continue
		}
		shards := max(spec.Shards, 1)
		if spec.Parallelism > 0 {
			shards = min(shards, spec.Parallelism)
		}
		for _, other := range w.State.Nodes.All() {
			if w.goesBefore(other, n, due) && w.FitsIfAwake(other, queueOf(sc), spec) && LeftAlone(other, due) == "" {
				shards -= other.Info.Slots
			}
		}
		if shards > 0 || spec.Broadcast {
			return true
		}
	}
	return false
}

// goesBefore reports whether n may leave a run to another machine. Each machine decides alone, so the order must be the same for all: voters,
// which wake anyway, and then by id.
func (w *Waking) goesBefore(other, n *fsm.Node, due time.Time) bool {
	id := other.Info.ID
	switch {
	case id == n.Info.ID, other.Online && !w.runsFreely(other):
		return false
	case !setsAlarms(other):
		return other.Online && TakesPackets(n) // if it is gone by then, a packet wakes n
	case !other.Online: // its alarm can no longer be changed
		alarm := other.Wake.Alarm.Time()
		return alarm.After(w.Wall.Add(-task.WakeWait.Duration())) && alarm.Before(due)
	}
	return cmp.Or(falseFirst(!slices.Contains(w.Voters, id), !slices.Contains(w.Voters, n.Info.ID)), cmp.Compare(id, n.Info.ID)) < 0
}

// RunPatience is how long after the time of a run the machines that have no leader go on waiting for one.
const RunPatience = 5 * time.Minute

// RunNeedsLeader reports whether a run is about to begin, or has just been due and has not begun. An older one does not count: this member's
// copy of the ledger may only have missed it.
func (w *Waking) RunNeedsLeader() bool {
	return slices.ContainsFunc(w.State.Schedules.All(), func(sc *fsm.Schedule) bool {
		calendar := calendarOf(sc)
		if calendar == nil {
			return false
		}
		o, ok := calendar.Next(time.UnixMilli(max(w.Wall.Add(-RunPatience).UnixMilli(), sc.LastDue)))
		return ok && o.Due.Sub(w.Wall) <= PacketLead
	})
}

func queueOf(sc *fsm.Schedule) string { return cmp.Or(sc.Spec.Queue, task.DefaultQueue) }
