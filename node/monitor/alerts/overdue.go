package alerts

import (
	"cmp"
	"fmt"
	"slices"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/text/duration"
)

// The names of the rules that other rules refer to.
const (
	failedRule       = "job_failed"
	slowRule         = "job_slow"
	waitingRule      = "job_waiting"
	missedRule       = "schedule_missed"
	skippedRule      = "schedule_skipped"
	otherOverdueRule = "schedule_overdue"
)

// stallRules are the rules that say that a schedule brings no success, without a failure.
var stallRules = []string{slowRule, waitingRule, missedRule, skippedRule, otherOverdueRule}

// overdueRule returns the rule that reports a schedule as overdue. There are two names for one judgement, because people's settings and
// filters for skipped runs must keep their meaning.
func overdueRule(sc *fsm.Schedule) string {
	overlap := sc.Spec.Schedule.Overlap
	if overlap == task.OverlapSkip || overlap == task.OverlapQueue || sc.LacksRoom() {
		return skippedRule
	}
	return otherOverdueRule
}

func aboutSchedule(sc *fsm.Schedule) task.Subject { return task.SubjectJob + task.Subject(sc.Name) }

// scheduleOverdue reports the schedules that are due and do not succeed.
func scheduleOverdue(l *scan) {
	for _, sc := range l.State.Schedules.All() {
		st, subject := l.standings[sc.Name], aboutSchedule(sc)
		switch {
		case sc.Paused || overdueRule(sc) != l.rule.name:
		case sc.LacksRoom():
			l.report(subject, "runs of "+sc.Name+" are skipped: "+sc.SkipReason, "Its runs: lanjobs schedule show "+sc.Name)
		case st.isOverdue && !l.hasOpenFailure(subject):
			first := st.firstStarted()
			lasted := max(task.Millis(l.wall.UnixMilli()-first.Submitted), l.rule.after)
			l.add(problem{subject: subject, job: first.ID, lasted: lasted, known: l.isTold(st), changes: first.Started != 0,
				describe: func() (string, string) { return l.describeOverdue(st) }})
		}
	}
	l.keepAllUntilSuccess()
}

// keepAllUntilSuccess keeps the open alerts of a rule about schedules, unless job_failed has taken over. That says more, and ends with the
// same success.
func (l *scan) keepAllUntilSuccess() {
	for _, al := range l.openAlerts() {
		st := l.standings[al.Subject.Name()]
		if st != nil && l.hasOpenFailure(al.Subject) && !l.succeededSinceAlert(st, al) {
			l.forget(al.Rule, al.Subject)
		} else {
			l.keepUntilSuccess(al)
		}
	}
}

func (l *scan) hasOpenFailure(about task.Subject) bool { return l.alerted[key{failedRule, about}] }

// isTold reports whether another open alert already says that a schedule does not succeed. One about an old run, after which others have
// succeeded, does not.
func (l *scan) isTold(st *standing) bool {
	return slices.ContainsFunc(stallRules, func(name string) bool {
		al := l.State.Alerts.Find(name, aboutSchedule(st.Schedule))
		r := l.setting(name)
		isAsLoud := !r.chosen || r.severity.AtLeast(l.rule.severity) // otherwise it is high, or keepWhile raises it
		return al != nil && isAsLoud && !l.succeededSinceAlert(st, al)
	})
}

func (l *scan) succeededSinceAlert(st *standing, al *fsm.Alert) bool {
	if j := l.State.Jobs.Get(al.Job); j != nil {
		return l.succeededAfter(st, j.SubmittedUptime)
	}
	return l.succeededAfter(st, al.Opened-1)
}

// keepUntilSuccess keeps an alert about a schedule open until a run succeeds. If a person pauses or removes the schedule instead, the alert
// ends without being called resolved.
func (l *scan) keepUntilSuccess(al *fsm.Alert) {
	switch st := l.standings[al.Subject.Name()]; {
	case st != nil && l.succeededSinceAlert(st, al):
	case st == nil || st.Paused:
		l.forget(al.Rule, al.Subject)
	default:
		l.keep(al)
	}
}

// describeOverdue says what the owed runs of a schedule are doing, and what to type.
func (l *scan) describeOverdue(st *standing) (text, fix string) {
	name, first, current := st.Name, st.firstStarted(), st.current()
	if st.wasCutShort() {
		return name + " does not succeed: the next run replaces each run before it ends",
			fmt.Sprintf("See where it stopped: lanjobs logs %s   If it only needs longer: lanjobs schedule edit %s --set schedule.overlap=skip", first.ID, name)
	}
	work := current
	if children := l.children[current.ID]; len(children) > 0 {
		work = children[0]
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

// scheduleMissed reports the schedules that have lost a run to an outage. If their machines are part-time, a lost run is normal, until
// none has succeeded for longestTimeOff.
func scheduleMissed(l *scan) {
	for _, sc := range l.State.Schedules.All() {
		st := l.standings[sc.Name]
		if sc.Paused || !l.hasMissed(st) || l.hasOpenFailure(aboutSchedule(sc)) {
			continue
		}
		machines := l.machinesFor(sc.Spec, 0)
		isRecent := task.Millis(l.wall.UnixMilli()-max(st.succeeded(), sc.Created)) < longestTimeOff
		if allOf(machines, l.isOffDuty) || allOf(machines, isPartTime) && isRecent {
			continue
		}
		l.report(aboutSchedule(sc), sc.Name+" missed a run, and no later run has succeeded yet",
			"Its runs: lanjobs schedule show "+sc.Name+"   Run it now: lanjobs schedule trigger "+sc.Name)
	}
	l.keepAllUntilSuccess()
}

// hasMissed reports whether a run was not started, by the cluster or by its machine, and none has made up for it or is doing so.
func (l *scan) hasMissed(st *standing) bool {
	if last := l.State.Jobs.Get(st.LastJob); last != nil && last.Seen && failedToStart(last) {
		return true
	}
	makesUp := func(run *fsm.Job) bool { return run != nil && run.ScheduledFor >= st.MissedDue }
	return st.MissedDue > 0 && !makesUp(st.success) && !makesUp(st.current())
}
