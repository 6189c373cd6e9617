package alerts

import (
	"fmt"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/text/duration"
)

// This file reports a scheduled run that waits or hangs before its schedule is overdue. For example, no machine can start the run of a
// monthly report. job_waiting says so after its delay, and not only when the next run is due.

// leastTimedRuns is how many successes must show the usual run time before a run can count as slow.
const leastTimedRuns = 2

// eachStillRun calls f for the measured runs of the schedules that are not overdue.
func (l *scan) eachStillRun(f func(st *scheduleHealth, run *fsm.Job, s *stillness)) {
	for _, sc := range l.State.Schedules.All() {
		st := l.health[sc.Name]
		for _, run := range st.unfinished {
			if s := st.stillness[run.ID]; s != nil && !st.isOverdue {
				f(st, run, s)
			}
		}
	}
}

// reportUnservedRuns reports the runs that no machine starts. They need not wait for the next run, which may be a month away.
func (l *scan) reportUnservedRuns() {
	l.eachStillRun(func(st *scheduleHealth, run *fsm.Job, s *stillness) {
		if s.unserved < l.rule.after {
			return
		}
		work := l.workOfRun(run)
		describe := func() (text, fix string) { return l.describeWait(st.Name, work) }
		l.addStall(st, problem{job: work.ID, lasted: s.unserved, describe: describe})
	})
}

// reportSlowRuns reports the runs that seem to hang: they have made no progress for much longer than the last runs took.
func (l *scan) reportSlowRuns() {
	l.eachStillRun(func(st *scheduleHealth, run *fsm.Job, s *stillness) {
		work := l.workOfRun(run)
		isAtWork := work.State == task.JobRunning && !work.Paused
		isSlow := st.timed >= leastTimedRuns && s.still > slowLimit(st.longest)+l.patience(slowRule)
		if !isAtWork || !isSlow {
			return
		}
		describe := func() (text, fix string) {
			return fmt.Sprintf("%s may hang: a run makes no progress, and the last runs took %s at most", st.Name, duration.Long(st.longest.Seconds())),
				fmt.Sprintf("lanjobs logs %s   Stop it: lanjobs cancel %s", work.ID, run.ID)
		}
		l.addStall(st, problem{job: run.ID, lasted: s.still, describe: describe})
	})
}

// keepEarlyAlert keeps an alert about a run that is slow or waits while that lasts, and until a success if the run is replaced. If the
// schedule becomes overdue meanwhile, this alert says so, with a high severity.
func (l *scan) keepEarlyAlert(al *fsm.Alert, st *scheduleHealth, lasts bool) {
	kept := *al
	if st.isOverdue {
		kept.Severity = task.SeverityHigh
	}
	j := l.State.Jobs.Get(al.Job)
	switch {
	case lasts:
		l.keep(&kept)
	case j == nil || j.WasReplaced():
		l.keepUntilSuccess(&kept)
	case hasFailed(j):
		l.forget(al.Rule, al.Subject)
	}
}
