package alerts

import (
	"lanjobs/fsm"
	"lanjobs/task"
)

// This file reports a schedule that has lost a run. For example, the only server that can run a nightly backup is down at the planned time.
// A laptop that is closed for the night raises no such alert.

// scheduleMissed reports the schedules that have lost a run to an outage. If their machines are part-time, a lost run is normal, until
// none has succeeded for longestTimeOff.
func scheduleMissed(l *scan) {
	for _, sc := range l.State.Schedules.All() {
		st := l.health[sc.Name]
		if sc.Paused || !l.hasMissed(st) {
			continue
		}
		machines := l.machinesFor(sc.Spec, 0)
		lastSuccess := max(st.succeeded(), sc.Created)
		hasSucceededLately := task.Millis(l.wall.UnixMilli()-lastSuccess) < longestTimeOff
		isExcused := allOf(machines, l.isOffDuty) || allOf(machines, isPartTime) && hasSucceededLately
		if isExcused {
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
