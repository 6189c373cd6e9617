package alerts

import (
	"cmp"
	"fmt"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/text/duration"
)

// This file reports the schedules that are overdue: no run has failed, but one stands still although the next is due. Without this alert,
// a schedule could bring no success for weeks in silence. schedulehealth.go makes the judgement; this file words the alert.
//
// For example, an hourly backup with overlap: skip hangs on a dead share, so all later runs are skipped. The alert says "backup may hang on
// nas: a run does not end, and later runs are skipped", and stays open until a run succeeds.

// overdueRule returns the rule that reports a schedule as overdue. There are two names for one judgement, because people's settings and
// filters for the released rule schedule_skipped must keep their meaning.
func overdueRule(sc *fsm.Schedule) string {
	overlap := sc.Spec.Schedule.Overlap
	holdsUpLaterRuns := overlap == task.OverlapSkip || overlap == task.OverlapQueue
	if holdsUpLaterRuns || sc.LacksRoom() {
		return skippedRule
	}
	return otherOverdueRule
}

// scheduleOverdue reports the schedules whose run stands still although a later one is due.
func scheduleOverdue(l *scan) {
	for _, sc := range l.State.Schedules.All() {
		if sc.Paused || overdueRule(sc) != l.rule.name {
			continue
		}
		st := l.health[sc.Name]
		switch {
		case sc.LacksRoom():
			hint := cmp.Or(l.State.UnfetchedHint(), "Its runs: lanjobs schedule show "+sc.Name)
			l.report(aboutSchedule(sc), "runs of "+sc.Name+" are skipped: "+sc.SkipReason, hint)
		case st.isOverdue:
			first := st.firstStarted()
			sinceSubmitted := task.Millis(l.wall.UnixMilli() - first.Submitted)
			l.addStall(st, problem{
				job:      first.ID,
				lasted:   max(sinceSubmitted, l.rule.after), // isOverdue has already waited for the rule's delay
				changes:  first.Started != 0,
				describe: func() (string, string) { return l.describeOverdue(st) },
			})
		}
	}
	for _, al := range l.openAlerts() {
		l.keepUntilSuccess(al)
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
		return name + " does not succeed: its run " + string(work.ID) + " is paused",
			fmt.Sprintf("Let it go on: lanjobs resume %s   Stop it: lanjobs cancel %s", work.ID, current.ID)
	case keepsDeferring(work):
		return name + " does not succeed: its run keeps deferring, and makes no progress",
			fmt.Sprintf("See why: lanjobs logs %s   Stop it: lanjobs cancel %s", work.ID, current.ID)
	}
	leases := l.leases[work.Seq]
	isOnAMachine := len(leases) > 0 && l.State.Nodes.Get(leases[0].Node).Online
	if !isOnAMachine {
		reason := cmp.Or(l.why.Note(work), "no machine has taken its run")
		return name + " does not succeed: " + reason, fmt.Sprintf("lanjobs show %s --why", work.ID)
	}
	machine := l.State.Nodes.NameOf(leases[0].Node)
	timeout := (slowTimes*st.longest/task.Hour + 1) * task.Hour // the next full hour above what counts as slow
	consequence := "later runs are skipped"
	stop := fmt.Sprintf("Stop it: lanjobs cancel %s", current.ID)
	if st.Spec.Schedule.Overlap == task.OverlapAllow {
		consequence = "no later run succeeds"
		stop = fmt.Sprintf("Stop its runs: lanjobs cancel $(lanjobs ls --name %s --state running,pending -o name)", name)
	}
	return fmt.Sprintf("%s may hang on %s: a run does not end, and %s", name, machine, consequence),
		fmt.Sprintf("See where: lanjobs logs %s   %s   Limit later runs: lanjobs schedule edit %s --set timeout=%s", work.ID, stop, name, duration.Format(timeout))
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
