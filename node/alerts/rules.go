package alerts

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"lanjobs/fsm"
	"lanjobs/fsm/ready"
	"lanjobs/node/plan"
	"lanjobs/node/why"
	"lanjobs/task"
	"lanjobs/task/duration"
)

// rule is one way in which something can go wrong.
type rule struct {
	name     string
	about    string // when it opens an alert, for people
	severity task.Severity
	after    task.Millis // how long the problem must last before there is an alert
	calm     task.Millis // how long it must be over before the alert closes
	find     func(*look)
	chosen   bool // a person has set the severity
}

// NoLeader is the rule about a cluster without a leader. The leader never detects this problem itself; see Leaderless.
const NoLeader = "no_leader"

// rules are all rules. A known cause stands before its consequences, so that it can hide them.
var rules = []rule{
	{NoLeader, "there is no leader, so nothing can be decided; machines tell of it themselves", task.SeverityHigh, 5 * task.Minute, 0, func(*look) {}, false},
	{"machines_lost", "several machines fell silent within 5 minutes", task.SeverityHigh, 0, 2 * task.Minute, machinesLost, false},
	{"machine_silent", "a machine that is usually there does not answer; laptops, sleep and drained machines do not count", task.SeverityLow, 10 * task.Minute, 2 * task.Minute, machineSilent, false},
	{"machine_unstable", "a machine crashed several times in a row", task.SeverityHigh, 0, 0, machineUnstable, false},
	{"disk_low", "a machine has less than 1 GiB of free disk, or its disk stores nothing", task.SeverityHigh, 5 * task.Minute, 5 * task.Minute, diskLow, false},
	{"job_failed", "the newest job of a name failed", task.SeverityLow, 0, 0, jobFailed, false},
	{"job_slow", "a scheduled run takes 3 times as long as any of the last ones", task.SeverityLow, 0, 0, jobSlow, false},
	{"job_waiting", "a job could run, and no machine takes it", task.SeverityLow, task.Hour, 0, jobWaiting, false},
	{"schedule_missed", "a scheduled run was missed, and no later one has succeeded", task.SeverityHigh, task.Hour, 0, scheduleMissed, false},
	{"schedule_skipped", "scheduled runs are left out since an earlier one is not over", task.SeverityHigh, task.Hour, 0, scheduleSkipped, false},
	{"paused", "a queue is paused, or a machine is drained", task.SeverityNote, 7 * task.Day, 0, paused, false},
}

// Rules returns all rules as they are set now.
func Rules(s *fsm.State) []task.AlertRule {
	out := make([]task.AlertRule, len(rules))
	for i := range rules {
		r, changed := rules[i].set(&s.Alerts)
		out[i] = task.AlertRule{Name: r.name, About: r.about, Severity: r.severity, AfterSeconds: r.after.Duration().Seconds(), Changed: changed}
	}
	return out
}

// set returns the rule as a person has set it.
func (r rule) set(a *fsm.Alerts) (rule, bool) {
	i, changed := slices.BinarySearchFunc(a.Rules, r.name, func(s fsm.RuleSetting, name string) int { return strings.Compare(s.Rule, name) })
	if changed {
		r.chosen = a.Rules[i].Severity != ""
		r.severity, r.after = cmp.Or(a.Rules[i].Severity, r.severity), cmp.Or(a.Rules[i].After, r.after)
	}
	return r, changed
}

// problem is what a rule finds.
type problem struct {
	subject task.Subject
	job     task.JobID  // the text is written once per job, so it may contain values that change
	lasted  task.Millis // how long it has lasted by the ledger; 0 = the ledger does not know
	raise   bool        // raise the severity above the rule's
	known   bool        // it belongs to a larger problem: it opens no alert of its own
	say     func() (text, fix string)
}

// look is one search for problems.
type look struct {
	*plan.View
	wall  time.Time
	why   *why.Explainer
	found []problem
	lost  map[task.NodeID]bool // machines that machines_lost names
}

// maxFound bounds what one rule finds.
const maxFound = 100

func (l *look) add(p problem) {
	if len(l.found) < maxFound {
		l.found = append(l.found, p)
	}
}

// Silent implements why.Members.
func (l *look) Silent(n *fsm.Node) bool { return !n.Online }

// Heard implements why.Members. It returns no time, because alert texts are stored and would become stale.
func (l *look) Heard(task.NodeID) (time.Duration, bool) { return 0, false }

// Ago implements why.Members.
func (l *look) Ago(millis int64) time.Duration { return max(l.wall.Sub(time.UnixMilli(millis)), 0) }

// members calls f for each machine that has ever worked here and is still a member.
func (l *look) members(f func(*fsm.Node)) {
	for _, n := range l.State.Nodes.All() {
		if n.Gone == "" && n.Incarnation > 0 {
			f(n)
		}
	}
}

// expected reports whether a machine is expected to be always online. That excludes laptops, and machines that were offline for more than a
// fifth of the time.
func expected(n *fsm.Node) bool {
	return !n.Laptop() && !n.Draining && n.Care.Absent*4 <= n.Care.Present
}

// missing reports whether a machine is silent although it should be there.
func missing(n *fsm.Node) bool { return !n.Online && n.Reason != task.ReasonAsleep && expected(n) }

const lostWithin = 5 * task.Minute

func machinesLost(l *look) {
	all := 0
	var away []*fsm.Node
	l.members(func(n *fsm.Node) {
		if expected(n) {
			all++
		}
		if missing(n) {
			away = append(away, n)
		}
	})
	slices.SortStableFunc(away, func(a, b *fsm.Node) int { return cmp.Compare(a.Care.Changed, b.Care.Changed) })
	from, to := 0, 0
	for i, k := 0, 0; k < len(away); k++ {
		for away[k].Care.Changed-away[i].Care.Changed > lostWithin {
			i++
		}
		if k+1-i > to-from {
			from, to = i, k+1
		}
	}
	if to-from < min(3, max(2, (all+1)/2)) {
		return
	}
	var names []string
	for _, n := range away[from:to] {
		l.lost[n.Info.ID] = true
		names = append(names, n.Name())
	}
	slices.Sort(names)
	l.add(problem{say: func() (string, string) {
		return task.FirstFew(names, 10, ", ") + " fell silent within 5 minutes", "Check their power and the network between them, then: lanjobs status"
	}})
}

func machineSilent(l *look) {
	l.members(func(n *fsm.Node) {
		if missing(n) {
			l.add(problem{subject: l.machine(n), lasted: l.Led - n.Care.Changed, known: l.lost[n.Info.ID], say: func() (string, string) {
				return n.Name() + " does not answer", "Start or wake it. If it is gone for good: lanjobs node rm " + n.Name()
			}})
		}
	})
}

// machine names a machine, by its id if another one has its name.
func (l *look) machine(n *fsm.Node) task.Subject {
	same := 0
	l.members(func(o *fsm.Node) {
		if o.Name() == n.Name() {
			same++
		}
	})
	if same > 1 {
		return task.SubjectNode + task.Subject(n.Info.ID)
	}
	return task.SubjectNode + task.Subject(n.Name())
}

func machineUnstable(l *look) {
	l.members(func(n *fsm.Node) {
		if n.Care.Unstable {
			l.add(problem{subject: l.machine(n), say: func() (string, string) {
				return fmt.Sprintf("%s crashed %d times in a row and gets nothing new", n.Name(), n.CrashesInARow()), "lanjobs node clear " + n.Name()
			}})
		}
	})
}

const (
	diskLowMB  = 1 << 10
	diskFineMB = 2 << 10 // an open alert closes at this much free space
)

func diskLow(l *look) {
	l.members(func(n *fsm.Node) {
		p, about := l.Nodes[n.Info.ID], l.machine(n)
		limit := diskLowMB
		if l.State.Alerts.Find("disk_low", about) != nil {
			limit = diskFineMB
		}
		switch trouble := p.Load.Disk; {
		case !p.Heard || !n.Online:
		case trouble != "":
			l.add(problem{subject: about, say: func() (string, string) {
				return "the disk of " + n.Name() + " " + trouble.String(), trouble.Cure()
			}})
		case p.Load.DiskFreeMB > 0 && p.Load.DiskFreeMB < limit:
			l.add(problem{subject: about, say: func() (string, string) {
				return n.Name() + " has less than 1 GiB of free disk", "Make room there: lanjobs keeps its records and the output of tasks on it."
			}})
		}
	})
}

// failureMatters is how long the failure of a job without a schedule is worth an alert: most such jobs never run again.
const failureMatters = 7 * task.Day

func jobFailed(l *look) {
	for _, f := range l.State.Alerts.Failing {
		scheduled := l.State.Schedules.Get(f.Name) != nil
		if !scheduled && l.Led-f.At >= failureMatters {
			continue
		}
		l.add(problem{subject: task.SubjectJob + task.Subject(f.Name), job: f.Job, raise: scheduled, say: func() (string, string) {
			j := l.State.Jobs.Get(f.Job)
			if j == nil {
				return f.Name + " failed", "lanjobs ls --name " + f.Name
			}
			return f.Name + " " + l.why.Failure(j), fmt.Sprintf("lanjobs logs %s   Run it again: lanjobs retry %s --dead", f.Job, f.Job)
		}})
	}
}

const (
	slowTimes   = 3
	slowByLeast = 10 * task.Minute // minimum delay beyond a job's usual run time
)

func jobSlow(l *look) {
	for _, sc := range l.State.Schedules.All() {
		j := l.State.Jobs.Get(sc.LastJob)
		if j == nil || j.State != task.JobRunning {
			continue
		}
		var usual task.Millis
		runs := 0
		for _, id := range sc.Recent {
			if old := l.State.Jobs.Get(id); old != nil && old.State == task.JobSucceeded {
				usual = max(usual, old.EndedLed-old.StartedLed)
				runs++
			}
		}
		if lasted := l.Led - j.StartedLed; runs >= 2 && lasted > slowTimes*usual && lasted > usual+slowByLeast {
			l.add(problem{subject: task.SubjectJob + task.Subject(sc.Name), job: j.ID, say: func() (string, string) {
				return fmt.Sprintf("%s has run for %s; the last runs took %s at most", sc.Name, duration.Long(lasted.Seconds()), duration.Long(usual.Seconds())),
					fmt.Sprintf("lanjobs logs %s   Stop it: lanjobs cancel %s", j.ID, j.ID)
			}})
		}
	}
}

// maxWaiting bounds how many waiting jobs are looked at.
const maxWaiting = 100

func jobWaiting(l *look) {
	looked := 0
	l.State.EachReady(math.MaxInt, 0, func(j *fsm.Job) ready.Next {
		active := 0
		for i := range j.Stages {
			active += j.Stages[i].Active()
		}
		if active == 0 {
			l.add(problem{subject: task.SubjectJob + task.Subject(j.Spec.Name), job: j.ID, say: func() (string, string) {
				return j.Spec.Name + " waits: " + cmp.Or(l.why.Note(j), "no machine has taken it"), "lanjobs show " + string(j.ID) + " --why"
			}})
		}
		if looked++; looked >= maxWaiting {
			return ready.NextNone
		}
		return ready.NextJob
	})
}

func scheduleMissed(l *look) {
	for _, sc := range l.State.Schedules.All() {
		if sc.MissedDue > 0 && !sc.Paused {
			l.add(problem{subject: task.SubjectJob + task.Subject(sc.Name), say: func() (string, string) {
				return sc.Name + " missed a run, and no later run has succeeded yet", "Its runs: lanjobs schedule show " + sc.Name + "   Run it now: lanjobs schedule trigger " + sc.Name
			}})
		}
	}
}

func scheduleSkipped(l *look) {
	for _, sc := range l.State.Schedules.All() {
		if sc.SkipReason != "" && !sc.Paused {
			l.add(problem{subject: task.SubjectJob + task.Subject(sc.Name), say: func() (string, string) {
				return "runs of " + sc.Name + " are left out: " + sc.SkipReason, "Its runs: lanjobs schedule show " + sc.Name
			}})
		}
	}
}

func paused(l *look) {
	for _, q := range l.State.Queues {
		if q.Paused {
			l.add(problem{subject: task.SubjectQueue + task.Subject(q.Name), say: func() (string, string) {
				return "the queue " + q.Name + " is paused", "lanjobs queue resume " + q.Name
			}})
		}
	}
	l.members(func(n *fsm.Node) {
		if n.Draining {
			l.add(problem{subject: l.machine(n), say: func() (string, string) {
				return n.Name() + " is drained: it gets no work", "lanjobs node resume " + n.Name()
			}})
		}
	})
}
