package alerts

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/leader/failing"
	"lanjobs/node/leader/plan"
	"lanjobs/node/leader/why"
	"lanjobs/task"
	"lanjobs/task/text/paste"
)

// Watch remembers when the leader first saw each problem, and when the problem of each open alert ended. A new leader starts with an empty
// Watch, so an alert may open or close a little later.
type Watch struct {
	works      works
	health     map[string]*scheduleHealth // of the last evaluation, by the name of the schedule
	seen, over map[key]task.Millis        // when each problem began and ended, as values of State.Uptime
}

// key identifies a problem by its alert rule and its subject.
type key struct {
	rule    string
	subject task.Subject
}

// Facts holds the input of the alert rules that is not in the ledger.
type Facts struct {
	Recent  Recent
	Failing map[task.NodeID]failing.Count
	Clocks  map[task.NodeID]time.Time // the current wall time of each member
	Copies  task.CopyVerdicts         // how each member's copy of the ledger compares with the others
	Broken  map[task.NodeID]string    // why members cannot apply the ledger's entries, as they have reported lately
	Lagging map[task.NodeID]bool      // true for the voters whose logs are not up to date

	// LeftBehind has the members that were met in an older generation, and have not joined this one by themselves.
	LeftBehind map[task.NodeID]Split

	// Progress returns the last progress text of a running attempt. It may be nil.
	Progress func(task.Fence) string
}

// These limits keep the evaluation of the alert rules short, because the ledger cannot change while it runs.
const (
	maxJobs = 20_000 // only this many of the newest jobs are searched for unfinished and failed ones
	sample  = 1000   // number of jobs or shards used to estimate the usual run time
)

func newScan(v *plan.View, wall time.Time, facts Facts) *scan {
	l := &scan{View: v, Facts: facts, wall: wall, lost: map[task.NodeID]bool{}}
	l.exists = map[key]bool{}
	l.alerted = map[key]bool{}
	l.forgotten = map[key]bool{}
	l.why = why.New(v, l)
	l.isShared = sync.OnceValue(l.hasSeveralOwners)
	l.setting = func(name string) rule { return setting(name, &v.State.Alerts) }
	l.members = slices.DeleteFunc(v.State.Nodes.Members(), func(n *fsm.Node) bool { return n.Incarnation == 0 })
	looked := 0
	v.State.Jobs.NewestFirst(func(j *fsm.Job) bool {
		looked++
		if j.Spec.IsExec() { // its caller has seen how it ended
			return looked < maxJobs
		}
		if looked <= sample {
			l.jobs = append(l.jobs, j)
		}
		l.oldestSeq = j.Seq
		if j.State.Final() {
			l.finished = append(l.finished, j)
		} else {
			l.live = append(l.live, j)
		}
		return looked < maxJobs
	})
	l.leases, l.children = map[int][]*fsm.Lease{}, map[task.JobID][]*fsm.Job{}
	for _, n := range v.State.Nodes.All() {
		for _, ls := range v.State.Leases.Of(n.Info.ID) {
			l.leases[ls.Seq] = append(l.leases[ls.Seq], ls)
		}
	}
	for _, j := range l.live {
		if launcher := j.Spec.Parent.Job; launcher != "" {
			l.children[launcher] = append(l.children[launcher], j)
		}
	}
	return l
}

// Alerts evaluates all rules, and returns the commands that open, update and close alerts in the ledger.
func (w *Watch) Alerts(v *plan.View, wall time.Time, facts Facts) (out []fsm.Command) {
	l := newScan(v, wall, facts)
	l.works = &w.works
	l.works.next()
	l.judgeSchedules(w.health)
	w.health = l.health
	a := &v.State.Alerts
	seen := map[key]task.Millis{}
	over := map[key]task.Millis{}
	exists := l.exists
	room := fsm.MaxOpenAlerts
	for _, al := range a.List {
		if al.Open() {
			room--
		}
	}
	for _, r := range rules {
		r, _ = r.set(a)
		if r.severity == task.SeverityOff {
			continue
		}
		l.rule, l.found = r, nil
		r.find(l)
		for _, p := range l.found {
			k := key{r.name, p.subject}
			if exists[k] {
				continue // jobs with the same name share one alert
			}
			exists[k] = true
			open := a.Find(r.name, p.subject)
			if open == nil {
				seen[k] = cmp.Or(w.seen[k], v.Uptime)
				if p.known || max(v.Uptime-seen[k], p.lasted) < r.after {
					continue
				}
				if room <= 0 || r.severity == task.SeverityNote && room <= fsm.MaxOpenAlerts/2 {
					continue // too many alerts are open; those of severity "note" may use only half of the limit
				}
				room--
			}
			l.alerted[k] = true
			alert := task.Alert{Rule: r.name, Subject: p.subject, Severity: r.severity, Job: p.job}
			if p.raise && !r.chosen {
				alert.Severity = task.SeverityHigh
			}
			if open == nil {
				alert.Since = task.MomentOf(wall.Add(-max(v.Uptime-seen[k], p.lasted).Duration()))
			}
			if open != nil && p.job != "" && p.job == open.Job && !p.changes {
				alert.Text, alert.Fix = open.Text, open.Fix
			} else {
				text, fix := p.describe()
				alert.Text, alert.Fix = l.withOwner(paste.Plain(text), p), paste.Plain(fix)
			}
			if p.isNews && !p.known && needsReopening(open, v.Uptime) {
				out = append(out, &fsm.SetAlert{Alert: task.Alert{ID: open.ID}, Action: fsm.AlertForget})
			}
			if open == nil || open.Text != alert.Text || open.Fix != alert.Fix || open.Severity != alert.Severity || open.Job != alert.Job {
				out = append(out, &fsm.SetAlert{Alert: alert, Action: fsm.AlertOpen})
			}
		}
	}
	for _, al := range a.List {
		k := key{al.Rule, al.Subject}
		if !al.Open() || exists[k] {
			continue
		}
		over[k] = cmp.Or(w.over[k], v.Uptime)
		r := setting(al.Rule, a)
		if v.Uptime-over[k] < r.calm {
			continue
		}
		c := &fsm.SetAlert{Alert: task.Alert{Rule: al.Rule, Subject: al.Subject}, Action: fsm.AlertClose}
		if r.name == "" || r.severity == task.SeverityOff || l.forgotten[k] {
			c.Action = fsm.AlertForget
		}
		out = append(out, c)
		if c.Action == fsm.AlertForget {
			out = append(out, resolveIncidents(a, al)...)
		}
	}
	w.seen, w.over = seen, over
	return append(out, l.excuseRuns()...)
}

// needsReopening reports whether an open alert must open again for people to hear of news. That clears its acknowledgement. An alert that
// is flapping does so once an hour, so that a hundred failures are not a hundred messages.
func needsReopening(al *fsm.Alert, uptime task.Millis) bool {
	mayTellAgain := al.Times < flapping || uptime-al.Opened >= task.Hour
	return al.AckedBy != "" || len(al.Told) > 0 && mayTellAgain
}

// setting returns the named alert rule with the user's overrides, or the zero value if it does not exist.
func setting(name string, a *fsm.Alerts) rule {
	for _, r := range rules {
		if r.name == name {
			r, _ = r.set(a)
			return r
		}
	}
	return rule{}
}
