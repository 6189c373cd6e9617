package alerts

import (
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
)

// Leaderless returns the message that there is no leader, and the channels that get it; none if it is not yet time. The message names self,
// the sender, which may merely be cut off. silence is how long it has known no leader, and waited is the part of that time that counts
// towards the rule's delay.
func Leaderless(s *fsm.State, self string, silence, waited time.Duration, wall time.Time) (n task.Notification, to []task.Channel) {
	r := setting(NoLeader, &s.Alerts)
	if waited < r.after.Duration() || !r.severity.AtLeast(task.SeverityLow) {
		return n, nil
	}
	a := fsm.Alert{Alert: task.Alert{Rule: NoLeader, Severity: r.severity, Since: task.MomentOf(wall.Add(-silence)),
		Text: self + " finds no leader: nothing can be started or changed", Fix: "lanjobs status"}}
	for _, ch := range s.Alerts.Channels {
		if a.Severity.AtLeast(ch.Min) && a.Matches(ch.Only) && !ch.Watchdog() && !silenced(&s.Alerts, &a, wall) {
			to = append(to, *ch)
		}
	}
	m := &fsm.Message{Kind: task.NotifyOpened, Group: NoLeader, Number: s.Cluster.Term} // all that knew the last leader agree on its term
	n = s.Notification(m)
	n.Alerts = []task.Alert{a.Alert}
	return n, to
}

// Outage returns the command by which a new leader records a reported time without a leader, so that people hear that it has ended.
func Outage(s *fsm.State, length time.Duration, wall time.Time) fsm.Command {
	return &fsm.SetAlert{Action: fsm.AlertOpen, Known: true, Alert: task.Alert{Rule: NoLeader, Severity: setting(NoLeader, &s.Alerts).severity, Since: task.MomentOf(wall.Add(-length)),
		Text: "there was no leader: nothing could be started or changed", Fix: "lanjobs status"}}
}
