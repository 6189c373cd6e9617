package alerts

import (
	"slices"

	"lanjobs/fsm"
	"lanjobs/task"
)

// A stall is a schedule's lack of success without a failed run. Several rules find stalls (overdue.go, stillruns.go, missed.go). This file
// sees to it that a schedule has one alert for them, until a run succeeds. For example, a run that job_slow has reported later makes its
// schedule overdue. That opens no second alert.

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

func aboutSchedule(sc *fsm.Schedule) task.Subject { return task.SubjectJob + task.Subject(sc.Name) }

// addStall reports that a schedule brings no success, unless another alert says so.
func (l *scan) addStall(st *scheduleHealth, p problem) {
	p.subject = aboutSchedule(st.Schedule)
	p.known = l.isTold(st)
	if !l.hasOpenFailure(p.subject) {
		l.add(p)
	}
}

func (l *scan) hasOpenFailure(about task.Subject) bool { return l.alerted[key{failedRule, about}] }

// isTold reports whether another open alert already says that a schedule does not succeed. One about an old run, after which others have
// succeeded, does not.
func (l *scan) isTold(st *scheduleHealth) bool {
	return slices.ContainsFunc(stallRules, func(name string) bool {
		al := l.State.Alerts.Find(name, aboutSchedule(st.Schedule))
		other := l.setting(name)
		// Unless a user has chosen its severity, the other alert is high, or keepEarlyAlert raises it.
		isAsLoud := !other.chosen || other.severity.AtLeast(l.rule.severity)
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
	st := l.health[al.Subject.Name()]
	switch {
	case st != nil && l.succeededSinceAlert(st, al): // an alert that is not kept closes as resolved
	case st == nil || st.Paused || l.hasOpenFailure(al.Subject):
		l.forget(al.Rule, al.Subject)
	default:
		l.keep(al)
	}
}
