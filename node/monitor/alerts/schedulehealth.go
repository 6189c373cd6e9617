package alerts

import (
	"cmp"
	"slices"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/policy/schedule"
)

// This file judges each schedule by its outcome, and asks for no cause. See "a schedule succeeds or says so" in docs/internals/laws.md.

// scheduleHealth says how a schedule is doing. The leader keeps it until the next evaluation.
type scheduleHealth struct {
	*fsm.Schedule
	success    *fsm.Job    // the stored run that has succeeded last, or nil
	longest    task.Millis // the run time of the slowest recent success
	timed      int         // how many successes longest is taken from
	unfinished []*fsm.Job  // oldest first, without the retries that wait for one of them
	// expected has the runs that should have brought a success by now, oldest first. They are unfinished, or were replaced. A run that has
	// failed is left to job_failed, and one that a person has cancelled is excused.
	expected  []*fsm.Job
	isOverdue bool // its current run has stood still for too long, and a later one has become due

	// The following fields carry what the ledger does not have from one evaluation to the next.
	stillness        map[task.JobID]*stillness
	currentStillness *stillness    // of the current run, or nil
	replaced         *fsm.Job      // a copy of the first expected run that was replaced, because a short retain deletes it
	waiting          *waitingFiles // of a watched folder
}

const (
	timedRuns = 10 // how many successes show the usual run time
	// maxUsual limits how long the usual run time delays an alert. One run that has spanned a night would hide every later hang of a laptop.
	maxUsual = 3 * task.Hour
)

// judgeSchedules fills l.health. last is the health at the last evaluation.
func (l *scan) judgeSchedules(last map[string]*scheduleHealth) {
	l.readRuns()
	for name, st := range l.health {
		before := last[name]
		if before == nil || before.Created != st.Created {
			before = &scheduleHealth{}
		}
		st.waiting = before.waiting
		if st.Paused || st.current() == nil {
			st.expected = nil
		} else {
			l.rememberReplaced(st, before.replaced)
		}
		l.measureRuns(st, before)
		r, s := l.setting(overdueRule(st.Schedule)), st.currentStillness
		hadItsTime := s != nil && s.still >= r.after+min(st.longest, maxUsual)
		st.isOverdue = r.severity != task.SeverityOff && hadItsTime && l.isNextDue(st)
	}
}

// readRuns gives each schedule a scheduleHealth with its successes and its expected runs.
func (l *scan) readRuns() {
	l.health = map[string]*scheduleHealth{}
	for _, sc := range l.State.Schedules.All() {
		l.health[sc.Name] = &scheduleHealth{Schedule: sc}
	}
	for _, j := range l.finished {
		st := l.health[j.Schedule]
		if st == nil || !j.State.Successful() {
			continue
		}
		st.success = later(st.success, j)
		if j.State == task.JobSucceeded && !j.IsIdleLauncher() && st.timed < timedRuns {
			st.longest = max(st.longest, j.EndedUptime-j.StartedUptime)
			st.timed++
		}
	}
	for _, j := range slices.Concat(l.finished, l.live) {
		if st := l.health[j.Schedule]; st != nil && l.isExpected(st, j) {
			st.expected = append(st.expected, j)
		}
	}
	for _, j := range slices.Backward(l.live) {
		if st := l.health[j.Schedule]; st != nil && !j.AwaitsTurn() {
			st.unfinished = append(st.unfinished, j)
		}
	}
	for _, st := range l.health {
		slices.SortFunc(st.expected, func(a, b *fsm.Job) int { return cmp.Compare(a.Seq, b.Seq) })
	}
}

func (l *scan) isExpected(st *scheduleHealth, j *fsm.Job) bool {
	if j.State.Final() {
		return j.State == task.JobCancelled && j.WasReplaced() && !l.succeededAfter(st, j.SubmittedUptime)
	}
	if j.AwaitsTurn() {
		return false
	}
	holdsUpOthers := st.Spec.Schedule.Overlap != task.OverlapAllow
	return holdsUpOthers || !l.succeededAfter(st, j.SubmittedUptime)
}

// succeededAfter reports whether a run of a schedule has succeeded after a moment in cluster uptime.
func (l *scan) succeededAfter(st *scheduleHealth, uptime task.Millis) bool {
	if st.success != nil && st.success.EndedUptime > uptime {
		return true
	}
	// The run may have been deleted. The schedule has its end by the wall clock only.
	ago := task.Millis(l.wall.UnixMilli() - st.Succeeded)
	return st.Succeeded > 0 && ago >= 0 && ago+fsm.ClockStep < l.Uptime-uptime
}

// succeeded returns when the latest success has ended, in Unix milliseconds, or 0. Unlike Schedule.Succeeded, it counts partial runs.
func (st *scheduleHealth) succeeded() int64 {
	if st.success == nil {
		return st.Succeeded
	}
	return max(st.Succeeded, st.success.Ended)
}

// current returns the oldest expected run that has not ended, or nil. Later ones cannot show that the schedule is working: each of them may
// begin well, and then hang.
func (st *scheduleHealth) current() *fsm.Job {
	if i := slices.IndexFunc(st.expected, func(j *fsm.Job) bool { return !j.State.Final() }); i >= 0 {
		return st.expected[i]
	}
	return nil
}

// firstStarted returns the oldest expected run that has started, or else the oldest.
func (st *scheduleHealth) firstStarted() *fsm.Job {
	return st.expected[max(slices.IndexFunc(st.expected, func(j *fsm.Job) bool { return j.Started != 0 }), 0)]
}

// wasCutShort reports whether a run was replaced in the middle of its work. The progress of the next one then promises nothing.
func (st *scheduleHealth) wasCutShort() bool {
	if len(st.expected) == 0 {
		return false
	}
	first := st.firstStarted()
	return first.Started != 0 && first.WasReplaced()
}

// rememberReplaced keeps the first replaced run among the expected ones, also if the schedule has a short retain.
func (l *scan) rememberReplaced(st *scheduleHealth, replaced *fsm.Job) {
	if replaced != nil && replaced.Seq < st.expected[0].Seq && l.isExpected(st, replaced) {
		st.expected = slices.Insert(st.expected, 0, replaced)
	}
	if first := st.firstStarted(); first.State.Final() {
		st.replaced = new(*first) // a copy, because Apply may change the record
	}
}

// isNextDue reports whether another run has become due since the expected runs began or last moved. It asks the calendar, because a schedule that
// catches up on missed runs records no later time while one of them hangs.
func (l *scan) isNextDue(st *scheduleHealth) bool {
	first := st.firstStarted()
	began := cmp.Or(first.Started, first.Submitted)
	moved := max(first.StartedUptime, st.currentStillness.moved) // a retry changes StartedUptime, but not Started
	if moved > 0 {
		began = max(began, l.wall.UnixMilli()-int64(l.Uptime-moved))
	}
	if st.Spec.Follows() != "" {
		return st.LastNominal != first.Nominal && st.LastNominal != "" && st.LastDue > began
	}
	calendar, err := schedule.Compile(*st.Spec.Schedule, st.Name, time.UnixMilli(st.Created))
	if err != nil {
		return true // this leader will start no further run, which is no reason to wait
	}
	from := time.UnixMilli(began)
	returned := l.lastReturn(st.current())
	wasOffDuty := returned > max(first.SubmittedUptime, moved)
	// The times at which it was off duty are excused. That has a limit, because a nightly schedule may have no others.
	if wasOffDuty && l.wall.Sub(from) < longWeekend.Duration() {
		from = l.wall.Add(-(l.Uptime - returned).Duration())
	}
	next, found := calendar.Next(from)
	return found && !next.Due.After(l.wall)
}
