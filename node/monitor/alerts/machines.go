package alerts

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
	"lanjobs/task/text/wording"
)

// expected reports whether a machine is expected to be always online. That excludes laptops, and machines that were offline for more than a
// fifth of the time.
func expected(n *fsm.Node) bool {
	return !n.Laptop() && !n.Draining && n.Care.Absent*4 <= n.Care.Present
}

// missing reports whether a machine that should always be online is unreachable.
func missing(n *fsm.Node) bool { return !n.Online && !n.Asleep() && expected(n) }

const silentRule = "machine_silent"

// briefAbsences is how long a machine may have been off in all, without counting as part-time. In a new cluster, one reboot is more than
// a fifth of the time.
const briefAbsences = 10 * task.Minute

// IsUnreported reports whether people would want to know that a machine does not answer, and no alert tells them yet. It is false if they
// have silenced that alert, or switched its rule off.
func IsUnreported(s *fsm.State, n *fsm.Node, uptime task.Millis, wall time.Time) bool {
	care := n.Care
	if n.Online {
		care.Present += uptime - care.Changed
	}
	isPartTime := care.Absent > max(care.Present/4, briefAbsences)
	if n.Laptop() || n.Draining || isPartTime {
		return false
	}
	silent := fsm.Alert{Rule: silentRule, Subject: machineSubject(s.Nodes.Members(), n)}
	isOpen := func(rule string, about task.Subject) bool { return s.Alerts.Find(rule, about) != nil }
	hasAlert := isOpen(silentRule, silent.Subject) || isOpen(NotRejoined, silent.Subject) || isAmongLost(s, n)
	isWanted := setting(silentRule, &s.Alerts).severity.AtLeast(task.SeverityLow) && !silenced(&s.Alerts, &silent, wall)
	return isWanted && !hasAlert
}

// isAmongLost reports whether the alert about several lost machines names a machine. That alert stays open for a while after they are back.
func isAmongLost(s *fsm.State, n *fsm.Node) bool {
	lost := s.Alerts.Find(lostRule, "")
	if lost == nil {
		return false
	}
	return slices.Contains(strings.Fields(strings.ReplaceAll(lost.Text, ",", "")), n.Name())
}

// askDoctor ends the advice about a silent machine. An alert never offers to remove one, because it has not tested whether that machine runs.
const askDoctor = "If that does not help, run on another member: lanjobs doctor"

func machineSilent(l *scan, n *fsm.Node) {
	if l.alerted[key{NotRejoined, l.machine(n)}] { // starting or waking it would not help
		l.forget(l.rule.name, l.machine(n))
		return
	}
	isCovered := l.lost[n.Info.ID] && !l.open(l.rule.name, l.machine(n))
	if missing(n) && !isCovered {
		l.add(problem{subject: l.machine(n), lasted: l.Uptime - n.Care.Changed, describe: func() (string, string) {
			if n.Stopped() {
				return n.Name() + " was stopped" + l.stoppedSchedules(n), "Start the machine, or lanjobs on it."
			}
			return n.Name() + " does not answer" + l.stoppedSchedules(n), "Start or wake the machine. " + askDoctor
		}})
	}
}

// stoppedSchedules returns the end of a sentence that names the schedules which need a machine, or "".
func (l *scan) stoppedSchedules(n *fsm.Node) string {
	var names []string
	for _, sc := range l.State.Schedules.All() {
		if !sc.Paused && onlyMachine(l.members, sc.Spec) == n {
			names = append(names, sc.Name)
		}
	}
	if len(names) == 0 {
		return ""
	}
	return ", so " + wording.FirstFew(names, 5, ", ") + " cannot run"
}

// onlyMachine returns the machine that a job cannot begin without, or nil.
func onlyMachine(members []*fsm.Node, spec *fsm.Spec) (only *fsm.Node) {
	for _, n := range members {
		info := n.Labelled()
		if !fsm.Fits(&info, spec.Queue, &spec.Stages[0]) {
			continue
		}
		if only != nil {
			return nil
		}
		only = n
	}
	return only
}

// keepFor leaves the open alert about a machine as it is, if the rule has one. A machine that is away shows nothing, good or bad.
func (l *scan) keepFor(n *fsm.Node) {
	if al := l.State.Alerts.Find(l.rule.name, l.machine(n)); al != nil {
		l.keep(al)
	}
}

func (l *scan) machine(n *fsm.Node) task.Subject { return machineSubject(l.members, n) }

// machineSubject returns the alert subject for a machine. It uses the id if several machines have the same name.
func machineSubject(members []*fsm.Node, n *fsm.Node) task.Subject {
	if count(members, func(o *fsm.Node) bool { return o.Name() == n.Name() }) > 1 {
		return task.SubjectNode + task.Subject(n.Info.ID)
	}
	return task.SubjectNode + task.Subject(n.Name())
}

func machineNotWaking(l *scan, n *fsm.Node) {
	if n.Wake.Failed(l.Uptime) {
		l.report(l.machine(n), n.Name()+" is needed, but does not wake by Wake-on-LAN", "Wake it by hand, then run there: lanjobs doctor")
	}
}

func machineUnstable(l *scan, n *fsm.Node) {
	if n.Care.Unstable {
		l.report(l.machine(n), fmt.Sprintf("%s crashed %d times in a row and gets no new work", n.Name(), n.CrashesInARow()),
			"It gets work again when the crashes have stopped. Its log has their cause. To give it work now: lanjobs node clear "+n.Name())
	}
}

const (
	diskLowMB  = 1 << 10
	diskFineMB = 2 << 10 // a low-disk alert closes at this much free space
)

func diskLow(l *scan, n *fsm.Node) {
	p, about := l.Nodes[n.Info.ID], l.machine(n)
	limit := diskLowMB
	if l.open("disk_low", about) {
		limit = diskFineMB
	}
	switch trouble := p.Load.Disk; {
	case !p.Heard || !n.Online:
		l.keepFor(n)
	case trouble != "":
		l.report(about, "the disk of "+n.Name()+" "+trouble.String(), trouble.Fix())
	case p.Load.DiskFreeMB > 0 && p.Load.DiskFreeMB < limit:
		l.report(about, n.Name()+" has less than 1 GiB of free disk",
			"Free some space on that disk. lanjobs needs it for its records and the output of tasks.")
	}
}

func machineFailing(l *scan, n *fsm.Node) {
	if l.Failing[n.Info.ID].Flagged() && !n.Draining {
		l.report(l.machine(n), "attempts fail on "+n.Name()+" and then succeed elsewhere",
			"See why: lanjobs events --kind lease.release --node "+n.Name()+"   Give it no work: lanjobs node drain "+n.Name())
	}
}

func machinesBelow(l *scan) {
	all, there := 0, 0
	for _, n := range l.members {
		all++
		if n.Online {
			there++
		}
	}
	if 2*there < all && len(l.lost) == 0 {
		l.report("", fmt.Sprintf("only %d of %d machines are online", there, all), "See which machines are missing: lanjobs node ls")
	}
}

func renewalsSlow(l *scan, n *fsm.Node) {
	r, about := l.Recent.renewals[n.Info.ID], l.machine(n)
	if l.open("renewals_slow", about) {
		r.slow = r.sluggish
	}
	if n.Online && r.all >= 10 && 100*r.slow > r.all {
		l.report(about, n.Name()+" renews its leases slowly and may lose them", "Check its network and the disks of the voters: lanjobs doctor --all")
	}
}

func voterBehind(l *scan, n *fsm.Node) {
	if l.Lagging[n.Info.ID] && n.Online && !l.Nodes[n.Info.ID].Quiet {
		l.report(l.machine(n), n.Name()+" votes, but is not up to date: if another voter fails, changes may have to wait for it",
			"Connect it by cable, or check its disk: lanjobs doctor --all   Take its vote: lanjobs node demote "+n.Name())
	}
}

func leaderChanged(l *scan) {
	lost := l.Recent.leadersLost
	unexplained := slices.DeleteFunc(slices.Clone(lost), l.wasSwitchedOff)
	if len(unexplained) >= 3 || len(lost) > 0 && l.open("leader_changed", "") {
		l.report("", "the cluster keeps losing its leader", "Check the network and the disks of the voters: lanjobs doctor --all")
	}
}

func ledgerBroken(l *scan, n *fsm.Node) {
	if l.State.Nodes.TooOld(n.Info.Level) { // its data is whole, and the status says how to upgrade it
		return
	}
	// A machine that was stopped reports nothing. Its alert stays open until it is online again.
	if cause, reported := l.Broken[n.Info.ID]; reported || !n.Online && l.open(LedgerBroken, l.machine(n)) {
		a := Broken(n.Name(), cause, l.wall)
		l.report(l.machine(n), a.Text, a.Fix)
	}
}

// Broken returns the alert about a machine that cannot apply a committed entry. cause is empty if it is not known.
func Broken(machine, cause string, since time.Time) task.Alert {
	if cause != "" {
		cause = " (" + cause + ")"
	}
	return task.Alert{Rule: LedgerBroken, Subject: task.Subject(task.SubjectNode + machine), Severity: task.SeverityHigh, Since: task.MomentOf(since),
		Text: machine + " cannot read the cluster's state whole" + cause + ", and has stopped taking part", Fix: "On " + machine + ": lanjobs status"}
}

func clockWrong(l *scan, n *fsm.Node) {
	if !n.Online {
		l.keepFor(n)
	}
	if shown, known := l.Clocks[n.Info.ID]; known && shown.Sub(l.wall).Abs() > time.Minute {
		l.report(l.machine(n), "the clock of "+n.Name()+" is more than a minute off", "Let that machine set its clock from the network.")
	}
}

func versionsDiffer(l *scan) {
	versions := map[string]bool{}
	for _, n := range l.members {
		versions[n.Info.Version] = true
	}
	if len(versions) > 1 {
		l.report("", "the machines run different versions of lanjobs: "+wording.FirstFew(slices.Sorted(maps.Keys(versions)), 3, ", "), "lanjobs help upgrade")
	}
}
