package alerts

import (
	"cmp"
	"fmt"
	"slices"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/text/duration"
)

// This file reports the schedules that bring no success although no run has failed. It is one judgement with one alert for each
// schedule. The alert has one of several names, because people's settings and filters for the released rules must keep their meaning.

// The names of the rules that other rules refer to.
const (
	failedRule       = task.RuleJobFailed
	slowRule         = "job_slow"
	waitingRule      = "job_waiting"
	missedRule       = "schedule_missed"
	skippedRule      = "schedule_skipped"
	otherOverdueRule = "schedule_overdue"
)

// stallRules are the rules that say that a schedule brings no success, without a failure.
var stallRules = []string{slowRule, waitingRule, missedRule, skippedRule, otherOverdueRule}

// overdueRule returns the rule that reports a schedule as overdue.
func overdueRule(sc *fsm.Schedule) string {
	overlap := sc.Spec.Schedule.Overlap
	if overlap == task.OverlapSkip || overlap == task.OverlapQueue || sc.LacksRoom() {
		return skippedRule
	}
	return otherOverdueRule
}

func aboutSchedule(sc *fsm.Schedule) task.Subject { return task.SubjectJob + task.Subject(sc.Name) }

// addStall reports that a schedule brings no success, unless another alert says so.
func (l *scan) addStall(st *scheduleHealth, p problem) {
	p.subject = aboutSchedule(st.Schedule)
	p.known = l.isTold(st)
	if !l.hasOpenFailure(p.subject) {
		l.add(p)
	}
}

// scheduleOverdue reports the schedules whose run stands still although a later one is due.
func scheduleOverdue(l *scan) {
	for _, sc := range l.State.Schedules.All() {
		switch st := l.health[sc.Name]; {
		case sc.Paused || overdueRule(sc) != l.rule.name:
		case sc.LacksRoom():
			l.report(aboutSchedule(sc), "runs of "+sc.Name+" are skipped: "+sc.SkipReason, "Its runs: lanjobs schedule show "+sc.Name)
		case st.isOverdue:
			first := st.firstStarted()
			lasted := max(task.Millis(l.wall.UnixMilli()-first.Submitted), l.rule.after)
			l.addStall(st, problem{job: first.ID, lasted: lasted, changes: first.Started != 0, describe: func() (string, string) { return l.describeOverdue(st) }})
		}
	}
	for _, al := range l.openAlerts() {
		l.keepUntilSuccess(al)
	}
}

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
		if work := l.workOfRun(run); s.unserved >= l.rule.after {
			l.addStall(st, problem{job: work.ID, lasted: s.unserved, describe: func() (string, string) { return l.describeWait(st.Name, work) }})
		}
	})
}

// reportSlowRuns does the same for the runs that seem to hang.
func (l *scan) reportSlowRuns() {
	l.eachStillRun(func(st *scheduleHealth, run *fsm.Job, s *stillness) {
		work := l.workOfRun(run)
		isAtWork := work.State == task.JobRunning && !work.Paused
		if isAtWork && st.timed >= 2 && s.still > slowLimit(st.longest)+l.patience(slowRule) {
			l.addStall(st, problem{job: run.ID, lasted: s.still, describe: func() (string, string) {
				return fmt.Sprintf("%s may hang: a run makes no progress, and the last runs took %s at most", st.Name, duration.Long(st.longest.Seconds())),
					fmt.Sprintf("lanjobs logs %s   Stop it: lanjobs cancel %s", work.ID, run.ID)
			}})
		}
	})
}

// keepEarlyAlert keeps an alert about a run that is slow or waits while that lasts, and until a success if the run is replaced. If the
// schedule becomes overdue meanwhile, this alert says so, with a high severity.
func (l *scan) keepEarlyAlert(al *fsm.Alert, st *scheduleHealth, lasts bool) {
	kept := *al
	if st.isOverdue {
		kept.Severity = task.SeverityHigh
	}
	switch j := l.State.Jobs.Get(al.Job); {
	case lasts:
		l.keep(&kept)
	case j == nil || j.WasReplaced():
		l.keepUntilSuccess(&kept)
	case hasFailed(j):
		l.forget(al.Rule, al.Subject)
	}
}

func (l *scan) hasOpenFailure(about task.Subject) bool { return l.alerted[key{failedRule, about}] }

// isTold reports whether another open alert already says that a schedule does not succeed. One about an old run, after which others have
// succeeded, does not.
func (l *scan) isTold(st *scheduleHealth) bool {
	return slices.ContainsFunc(stallRules, func(name string) bool {
		al := l.State.Alerts.Find(name, aboutSchedule(st.Schedule))
		r := l.setting(name)
		isAsLoud := !r.chosen || r.severity.AtLeast(l.rule.severity) // otherwise it is high, or keepWhile raises it
		return al != nil && isAsLoud && !l.succeededSinceAlert(st, al)
	})
}

func (l *scan) succeededSinceAlert(st *scheduleHealth, al *fsm.Alert) bool {
	if j := l.State.Jobs.Get(al.Job); j != nil {
		return l.succeededAfter(st, j.SubmittedUptime)
	}
	return l.succeededAfter(st, al.Opened-1)
}

// keepUntilSuccess keeps an alert about a schedule open until a run succeeds. It ends without being called resolved if a person pauses or
// removes the schedule, or job_failed takes over. That says more, and ends with the same success.
func (l *scan) keepUntilSuccess(al *fsm.Alert) {
	switch st := l.health[al.Subject.Name()]; {
	case st != nil && l.succeededSinceAlert(st, al):
	case st == nil || st.Paused || l.hasOpenFailure(al.Subject):
		l.forget(al.Rule, al.Subject)
	default:
		l.keep(al)
	}
}

// describeOverdue says what the expected runs of a schedule are doing, and what to type.
func (l *scan) describeOverdue(st *scheduleHealth) (text, fix string) {
	name := st.Name
	first := st.firstStarted()
	current := st.current()
	if st.wasCutShort() {
		return name + " does not succeed: the next run replaces each run before it ends",
			fmt.Sprintf("See where it stopped: lanjobs logs %s   If it only needs longer: lanjobs schedule edit %s --set schedule.overlap=skip", first.ID, name)
	}
	work := l.workOfRun(current)
	switch {
	case work.Paused && work.Active() == 0:
		return name + " does not succeed: its run " + string(work.ID) + " is paused", fmt.Sprintf("Let it go on: lanjobs resume %s   Stop it: lanjobs cancel %s", work.ID, current.ID)
	case keepsDeferring(work):
		return name + " does not succeed: its run keeps deferring, and makes no progress", fmt.Sprintf("See why: lanjobs logs %s   Stop it: lanjobs cancel %s", work.ID, current.ID)
	}
	leases := l.leases[work.Seq]
	if len(leases) == 0 || !l.State.Nodes.Get(leases[0].Node).Online {
		return name + " does not succeed: " + cmp.Or(l.why.Note(work), "no machine has taken its run"), fmt.Sprintf("lanjobs show %s --why", work.ID)
	}
	machine := l.State.Nodes.NameOf(leases[0].Node)
	limit := (slowTimes*st.longest/task.Hour + 1) * task.Hour
	later, stop := "later runs are skipped", fmt.Sprintf("Stop it: lanjobs cancel %s", current.ID)
	if st.Spec.Schedule.Overlap == task.OverlapAllow {
		later, stop = "no later run succeeds", fmt.Sprintf("Stop its runs: lanjobs cancel $(lanjobs ls --name %s --state running,pending -o name)", name)
	}
	return fmt.Sprintf("%s may hang on %s: a run does not end, and %s", name, machine, later),
		fmt.Sprintf("See where: lanjobs logs %s   %s   Limit later runs: lanjobs schedule edit %s --set timeout=%s", work.ID, stop, name, duration.Format(limit))
}

// keepsDeferring reports whether one of the first unfinished shards of a job has deferred at its last attempt.
func keepsDeferring(j *fsm.Job) bool {
	for i := range j.Stages {
		for k := range min(j.Stages[i].Len(), sample) {
			if !j.Shard(i, k).State.Done() && hasDeferred(j, i, k) {
				return true
			}
		}
	}
	return false
}

// scheduleMissed reports the schedules that have lost a run to an outage. If their machines are part-time, a lost run is normal, until
// none has succeeded for longestTimeOff.
func scheduleMissed(l *scan) {
	for _, sc := range l.State.Schedules.All() {
		st := l.health[sc.Name]
		if sc.Paused || !l.hasMissed(st) {
			continue
		}
		machines := l.machinesFor(sc.Spec, 0)
		isRecent := task.Millis(l.wall.UnixMilli()-max(st.succeeded(), sc.Created)) < longestTimeOff
		if allOf(machines, l.isOffDuty) || allOf(machines, isPartTime) && isRecent {
			continue
		}
		l.addStall(st, problem{describe: func() (string, string) {
			return sc.Name + " missed a run, and no later run has succeeded yet",
				"Its runs: lanjobs schedule show " + sc.Name + "   Run it now: lanjobs schedule trigger " + sc.Name
		}})
	}
	for _, al := range l.openAlerts() {
		l.keepUntilSuccess(al)
	}
}

// hasMissed reports whether a run was not started or lost its machine, and none has made up for it or is doing so.
func (l *scan) hasMissed(st *scheduleHealth) bool {
	last := l.State.Jobs.Get(st.LastJob)
	isSeen := last != nil && last.Seen
	if isSeen && (failedToStart(last) || l.wasCutByTimeOff(last)) {
		return true
	}
	makesUp := func(run *fsm.Job) bool { return run != nil && run.ScheduledFor >= st.MissedDue }
	return st.MissedDue > 0 && !makesUp(st.success) && !makesUp(st.current())
}
