package alerts

import (
	"slices"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
)

// Delays and limits for alert messages.
const (
	gather     = 30 * task.Second // how long to collect related alerts before sending a message
	gatherHigh = 10 * task.Second
	changeGap  = 5 * task.Minute // minimum time between two messages about one group of alerts
	remindGap  = task.Day
	flapping   = 3         // an alert that returns this often within an hour is flapping
	calmAfter  = task.Hour // how long a flapping alert must stay closed before its end is reported
)

// Messages returns the alert messages that are due, one for each notification channel and group of related alerts. The ledger
// records what was sent, so a new leader neither skips nor repeats a message.
func Messages(s *fsm.State, uptime task.Millis, wall time.Time) (out []fsm.Command) {
	for _, ch := range s.Alerts.Channels {
		if ch.Watchdog() {
			continue
		}
		groups, order := map[string]*group{}, []string(nil)
		for _, al := range s.Alerts.List {
			name := al.Group()
			if groups[name] == nil {
				groups[name] = &group{}
				order = append(order, name)
			}
			isSilent := silenced(&s.Alerts, al, wall) || toldByJob(s, al, ch) || toldByMachine(s, al, ch, uptime, wall)
			groups[name].add(al, ch, uptime, isSilent || needsNoReminder(s, al, ch.Name, uptime))
		}
		for _, m := range s.Alerts.Sending {
			if m.Channel == ch.Name {
				delete(groups, m.Group) // send one message at a time for each group of alerts, to keep them in order
			}
		}
		for _, name := range order {
			if g := groups[name]; g != nil && g.due(uptime) {
				out = append(out, &fsm.StartNotification{Channel: ch.Name, Kind: g.kind(), Group: name, Alerts: g.news})
			}
		}
	}
	return out
}

// group collects the related alerts that share one message to a notification channel.
type group struct {
	news                    []string // ids of the alerts for the next message
	opened, closed, overdue int      // numbers of alerts that are new, resolved, or due for a reminder
	known                   int      // number of open alerts that were already sent to the channel
	gathered                bool     // a new alert has waited long enough for related alerts
	last                    task.Millis
}

func (g *group) add(al *fsm.Alert, ch *task.Channel, uptime task.Millis, silent bool) {
	told := task.Millis(-1)
	for _, t := range al.Told {
		if t.Channel == ch.Name {
			told = t.At
		}
	}
	g.last = max(g.last, told)
	wanted := !silent && al.AckedBy == "" && al.Severity.AtLeast(ch.Min) && al.Matches(ch.Only)
	hasSettled := al.Times < flapping || uptime-al.Closed >= calmAfter
	switch {
	case al.Open() && told < 0 && wanted:
		wait := gather
		if al.Severity == task.SeverityHigh {
			wait = gatherHigh
		}
		g.opened++
		g.gathered = g.gathered || uptime-al.Opened >= wait
	case al.Open() && told >= 0:
		g.known++
		if !wanted || uptime-told < remindGap || !al.HasReminders() {
			return
		}
		g.overdue++
	case !al.Open() && told >= 0 && hasSettled:
		g.closed++
	default:
		return
	}
	g.news = append(g.news, al.ID)
}

// due reports whether a message about this group of alerts should be sent now.
func (g *group) due(uptime task.Millis) bool {
	if g.last > 0 && uptime-g.last < changeGap {
		return false
	}
	return g.gathered || g.closed > 0 || g.overdue > 0
}

func (g *group) kind() task.NotificationKind {
	switch {
	case g.opened > 0 && g.known == 0 && g.closed == 0:
		return task.NotifyOpened
	case g.opened == 0 && g.known == 0:
		return task.NotifyClosed
	case g.opened == 0 && g.closed == 0:
		return task.NotifyReminder
	}
	return task.NotifyChanged
}

// toldByJob reports whether an alert would be a duplicate, because the failed job already notifies the same channel when it ends.
func toldByJob(s *fsm.State, al *fsm.Alert, ch *task.Channel) bool {
	j := s.Jobs.Get(al.Job)
	return al.Rule == failedRule && j != nil && j.Spec.Notify == ch.Name && !j.MessageDropped
}

// catchUpTime is how long a schedule has to succeed after its machine has come back, before its alert is sent.
const catchUpTime = 30 * task.Minute

// toldByMachine reports whether an alert only says that a schedule lacks its machine, and the channel hears about that machine. A NAS that
// is off is then one message, and not one for each of its schedules.
func toldByMachine(s *fsm.State, al *fsm.Alert, ch *task.Channel, uptime task.Millis, wall time.Time) bool {
	sc, j := s.Schedules.Get(al.Subject.Name()), s.Jobs.Get(al.Job)
	mayNotHaveStarted := al.Rule == failedRule && (j == nil || failedToStart(j))
	mayLackMachine := mayNotHaveStarted || slices.Contains(stallRules, al.Rule)
	if !al.Open() || sc == nil || !mayLackMachine {
		return false
	}
	n := onlyMachine(s.Nodes.Members(), sc.Spec)
	if n == nil {
		return false
	}
	isCatchingUp := n.Online && al.Opened <= n.Care.Changed && uptime-n.Care.Changed < catchUpTime
	if !missing(n) && !isCatchingUp {
		return false
	}
	r := setting(silentRule, &s.Alerts)
	silent := fsm.Alert{Rule: r.name, Subject: task.SubjectNode + task.Subject(n.Name())}
	return r.after <= catchUpTime && r.severity.AtLeast(ch.Min) && silent.Matches(ch.Only) && !silenced(&s.Alerts, &silent, wall)
}

// SubjectOf expands a name that a user typed into an alert subject, such as "nas" into "node=nas". It returns the name unchanged
// unless exactly one machine, job, queue or alert rule has it.
func SubjectOf(s *fsm.State, typed task.Subject) task.Subject {
	name := string(typed)
	job := s.Schedules.Get(name) != nil
	s.Jobs.NewestFirst(func(j *fsm.Job) bool { job = job || j.Spec.Name == name; return !job })
	var found []task.Subject
	for kind, has := range map[task.Subject]bool{
		task.SubjectNode:  slices.ContainsFunc(s.Nodes.All(), func(n *fsm.Node) bool { return n.Name() == name }),
		task.SubjectJob:   job,
		task.SubjectQueue: s.Queues.Get(name) != nil,
		task.SubjectRule:  setting(name, &s.Alerts).name != "",
	} {
		if has {
			found = append(found, kind+typed)
		}
	}
	if len(found) != 1 {
		return typed
	}
	return found[0]
}

func silenced(a *fsm.Alerts, al *fsm.Alert, wall time.Time) bool {
	return slices.ContainsFunc(a.Silences, func(s *task.Silence) bool { return al.Matches(s.Only) && wall.UnixMilli() < int64(s.Until) })
}

// Unattended returns the alerts that a watchdog hears of: the urgent ones that nobody has taken care of. A watchdog that is down for a known
// problem could not report an outage.
func Unattended(s *fsm.State, wall time.Time) (out []task.Alert) {
	for _, al := range s.Alerts.List {
		isAttended := al.AckedBy != "" || silenced(&s.Alerts, al, wall) || isPausedFailure(s, al)
		if al.Open() && al.Severity == task.SeverityHigh && !isAttended {
			out = append(out, al.Alert)
		}
	}
	return out
}

// isPausedFailure reports whether an alert is about failed work of a paused schedule. A pause does not make up for a cleanup, whose service
// may still be down.
func isPausedFailure(s *fsm.State, al *fsm.Alert) bool {
	sc := s.Schedules.Get(al.Subject.Name())
	if sc == nil || !sc.Paused || al.Subject != aboutSchedule(sc) {
		return false
	}
	if j := s.Jobs.Get(al.Job); j != nil && al.Rule == failedRule {
		_, hasBrokenCleanup := j.BrokenCleanup()
		return !hasBrokenCleanup
	}
	return al.Rule == failedRule || al.Rule == filesFailedRule || slices.Contains(stallRules, al.Rule)
}

// Leaderless returns the "no leader" message and the notification channels for it. It returns no channels until waited reaches
// the alert's delay. silence is the total time without a leader, and waited is the part of it that counts towards the delay.
// The message names its sender, which may merely be disconnected.
func Leaderless(s *fsm.State, self string, silence, waited time.Duration, wall time.Time) (n task.Notification, to []task.Channel) {
	if waited < setting(NoLeader, &s.Alerts).after.Duration() {
		return n, nil
	}
	n, to = Direct(s, task.Alert{Rule: NoLeader, Since: task.MomentOf(wall.Add(-silence)), Text: self + " finds no leader: nothing can be started or changed", Fix: "lanjobs status"}, wall)
	return n, slices.DeleteFunc(to, func(ch task.Channel) bool { return classroomExplainsOutage(s, ch.Name, silence, wall) })
}

// Direct returns the message about an alert that cannot be committed, and the channels to send it to.
func Direct(s *fsm.State, alert task.Alert, wall time.Time) (n task.Notification, to []task.Channel) {
	a := fsm.Alert{Alert: alert}
	a.Severity = setting(a.Rule, &s.Alerts).severity
	if !a.Severity.AtLeast(task.SeverityLow) {
		return n, nil
	}
	for _, ch := range s.Alerts.Channels {
		if a.Severity.AtLeast(ch.Min) && a.Matches(ch.Only) && !ch.Watchdog() && !silenced(&s.Alerts, &a, wall) {
			to = append(to, *ch)
		}
	}
	m := &fsm.Message{Kind: task.NotifyOpened, Group: a.Rule, Number: s.Cluster.Term} // using the Raft term makes the message id equal on all machines
	n = s.Notification(m)
	n.Alerts = []task.Alert{a.Alert}
	return n, to
}

// Outage returns the command with which a new leader records the "no leader" alert that was sent before its election. When that
// alert closes, users get a "resolved" message.
func Outage(s *fsm.State, length time.Duration, wall time.Time) fsm.Command {
	return &fsm.SetAlert{Action: fsm.AlertOpen, Known: true, Alert: task.Alert{Rule: NoLeader, Severity: setting(NoLeader, &s.Alerts).severity, Since: task.MomentOf(wall.Add(-length)),
		Text: "there was no leader: nothing could be started or changed", Fix: "lanjobs status"}}
}
