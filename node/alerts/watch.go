package alerts

import (
	"time"

	"lanjobs/fsm"
	"lanjobs/node/plan"
	"lanjobs/node/why"
	"lanjobs/task"
)

// Watch remembers when the leader first saw each problem, and when the problem of each open alert ended. A new leader starts with an empty
// Watch, so an alert may open or close a little later.
type Watch struct {
	seen, over map[key]task.Millis // on the State.Led clock
}

// key names a problem.
type key struct {
	rule    string
	subject task.Subject
}

// Facts are what the leader knows besides the ledger and its sessions.
type Facts struct {
	Recent  Recent
	Failing map[task.NodeID]plan.Failing
	Clocks  map[task.NodeID]time.Time // what the wall clocks of the members show
	Differs map[task.NodeID]bool      // result of the last comparison of each member's ledger with the leader's
}

// Bounds of one search, during which the ledger waits.
const (
	maxJobs = 20_000 // the newest jobs among which unfinished ones are looked for
	sample  = 1000   // jobs or shards from which a rule learns what is usual
)

func newLook(v *plan.View, wall time.Time, facts Facts) *look {
	l := &look{View: v, Facts: facts, wall: wall, lost: map[task.NodeID]bool{}, exists: map[key]bool{}}
	l.why = why.New(v, l)
	looked := 0
	v.State.Jobs.NewestFirst(func(j *fsm.Job) bool {
		if looked++; looked <= sample {
			l.jobs = append(l.jobs, j)
		}
		if !j.State.Final() {
			l.live = append(l.live, j)
		}
		return looked < sample || looked < maxJobs && len(l.live) < v.State.Jobs.Live()
	})
	return l
}

// Alerts returns the commands that bring the alerts of the ledger in line with the problems that exist.
func (w *Watch) Alerts(v *plan.View, wall time.Time, facts Facts) (out []fsm.Command) {
	l := newLook(v, wall, facts)
	a := &v.State.Alerts
	seen, over, exists := map[key]task.Millis{}, map[key]task.Millis{}, l.exists
	room := fsm.MaxOpenAlerts
	for _, al := range a.List {
		if al.Open() {
			room--
		}
	}
	calm := map[string]task.Millis{}
	for _, r := range rules {
		r, _ = r.set(a)
		calm[r.name] = r.calm
		if r.severity == task.SeverityOff {
			continue
		}
		l.found = nil
		r.find(l)
		for _, p := range l.found {
			k := key{r.name, p.subject}
			if exists[k] {
				continue // two jobs of one name
			}
			exists[k] = true
			open := a.Find(r.name, p.subject)
			if open == nil {
				if seen[k] = v.Led; w.seen[k] > 0 {
					seen[k] = w.seen[k]
				}
				if p.known || max(v.Led-seen[k], p.lasted) < r.after {
					continue
				}
				if room <= 0 || r.severity == task.SeverityNote && room <= fsm.MaxOpenAlerts/2 {
					continue // the ledger would refuse it at every look; notes leave room for what is sent
				}
				room--
			}
			alert := task.Alert{Rule: r.name, Subject: p.subject, Severity: r.severity, Job: p.job}
			if p.raise && !r.chosen {
				alert.Severity = task.SeverityHigh
			}
			switch {
			case open == nil:
				alert.Since = task.MomentOf(wall.Add(-max(v.Led-seen[k], p.lasted).Duration()))
				alert.Text, alert.Fix = p.say()
			case p.job != "" && p.job == open.Job:
				alert.Text, alert.Fix = open.Text, open.Fix
			default:
				alert.Text, alert.Fix = p.say()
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
		if over[k] = v.Led; w.over[k] > 0 {
			over[k] = w.over[k]
		}
		wait, known := calm[al.Rule]
		if v.Led-over[k] < wait {
			continue
		}
		c := &fsm.SetAlert{Alert: task.Alert{Rule: al.Rule, Subject: al.Subject}, Action: fsm.AlertClose}
		if r := setting(al.Rule, a); !known || r.severity == task.SeverityOff || al.Rule == "job_failed" && failing(a, al) {
			c.Action = fsm.AlertForget
		}
		out = append(out, c)
	}
	w.seen, w.over = seen, over
	return out
}

// setting returns a rule as it is set now.
func setting(name string, a *fsm.Alerts) rule {
	for _, r := range rules {
		if r.name == name {
			r, _ = r.set(a)
			return r
		}
	}
	return rule{}
}

// failing reports whether the job of an alert has not succeeded since.
func failing(a *fsm.Alerts, al *fsm.Alert) bool {
	for _, f := range a.Failing {
		if task.SubjectJob+task.Subject(f.Name) == al.Subject {
			return true
		}
	}
	return false
}
