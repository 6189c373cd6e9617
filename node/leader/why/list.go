package why

import (
	"cmp"
	"fmt"
	"slices"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
	"lanjobs/task/text/duration"
	"lanjobs/task/text/paste"
)

// Limits on the work of explaining why a job's shards wait. The replicated state is locked during that work.
const (
	MaxReasons = 100    // the most distinct reasons in a list; the rest are grouped as "further reasons"
	maxScanned = 20_000 // the most shards that are explained individually
	maxAsked   = 500    // the most calls of Outlook.Explain for one job
)

// list collects the reasons why shards do not run. It groups shards that have the same reason.
type list struct {
	items   []*item
	at      map[key]*item
	scanned int
	asked   int // number of calls of Outlook.Explain so far
}

type key struct{ stage, node, why string }

type item struct {
	key
	fix    string
	tail   string // the end of the output of a failed setup script
	shards *task.Numbers
	first  *fsm.Shard // the waiting shard with the earliest retry time
}

// add records why a shard does not run. If shard is -1, the reason applies to the whole job or stage.
func (l *list) add(stage, node string, shard int, why, fix string) *item {
	k := key{stage, node, why}
	x := l.at[k]
	if x == nil && len(l.items) >= MaxReasons {
		k.why = "further reasons"
		k.node = ""
		fix = ""
		x = l.at[k]
	}
	if x == nil {
		x = &item{key: k, fix: fix, shards: &task.Numbers{}}
		l.items = append(l.items, x)
		l.at[k] = x
	}
	if shard >= 0 {
		x.shards.Add(shard)
	}
	return x
}

// Job explains why the chosen shards of a job do not run or make no progress. If no machine takes them, it gives one reason per machine.
func (e *Explainer) Job(j *fsm.Job, chosen func(stage, shard int) bool) []apitype.WhyView {
	l := &list{at: map[key]*item{}}
	switch {
	case j.State == task.JobExpired:
		l.add("", "", -1, "expired: "+j.CancelReason, "")
	case j.Cancelling, j.AwaitsTurn():
	case j.State == task.JobPending && j.Spec.StartWithin > 0:
		l.add("", "", -1, fmt.Sprintf("expires in %s if no task has started by then (start_within)", duration.Long((j.SubmittedUptime+j.Spec.StartWithin-e.UptimeNow()).Seconds())), "")
	case j.State == task.JobRunning && j.Spec.Deadline > 0:
		l.add("", "", -1, fmt.Sprintf("will be stopped in %s if it has not ended by then (deadline)", duration.Long((j.StartedUptime+j.Spec.Deadline-e.UptimeNow()).Seconds())), "")
	}
	if hint := e.FailureHint(j); hint != "" {
		l.add("", "", -1, hint, failureFix(j))
	}
	for i := range j.Stages {
		stage := e.Stage(j, i)
		stage.list(l, chosen)
		stage.listHeldBack(l)
		stage.listRivals(l, chosen)
		stage.listSetups(l)
		stage.listLostWork(l, chosen)
	}
	e.listMissedGains(l, j, chosen)
	out := make([]apitype.WhyView, len(l.items))
	for i, x := range l.items {
		out[i] = apitype.WhyView{Stage: x.stage, Shards: x.shards.String(), Node: x.node, Why: x.why, Fix: x.fix, Tail: x.tail}
		out[i].Items, out[i].ItemCount = itemsOf(j, x.stage, x.shards)
		if x.first != nil {
			text := "retry in " + duration.Long(x.first.Due.Sub(e.Clock).Seconds())
			if x.shards.Len > 1 {
				text += ", the others later"
			}
			if x.why != "" {
				text += ": " + x.why
			}
			out[i].Why = text
		}
	}
	return out
}

// list adds to l the reasons why a stage's shards do not run. Shards that wait for the same reason are explained once, as there
// may be a million.
func (s *Stage) list(l *list, chosen func(stage, shard int) bool) {
	if reason := cmp.Or(s.job.StageReason(s.index), s.GaveUpReason(s.job, s.index)); reason != "" && s.stage.State.Done() {
		l.add(s.spec.Name, "", -1, fmt.Sprintf("the stage is %s: %s", s.stage.State, reason), "")
	}
	ordinary := &task.Numbers{}
	for k := range s.stage.Len() {
		if !chosen(s.index, k) {
			continue
		}
		switch sh := s.stage.At(k); {
		case sh.State == task.ShardSucceeded || sh.State == task.ShardCancelled && !s.spec.Broadcast:
		case s.ordinary(sh) && !sh.State.Done():
			s.ask(k)
			ordinary.Add(k)
		default:
			if !s.listOne(l, k, sh) {
				ordinary.Add(k)
			}
		}
	}
	if ordinary.Len == 0 {
		return
	}
	if s.shared.why != "" {
		l.items = append(l.items, &item{key: key{s.spec.Name, "", s.shared.why}, fix: s.shared.fix, shards: ordinary})
	}
	for _, m := range s.shared.machines {
		l.items = append(l.items, &item{key: key{s.spec.Name, m.name, m.why}, fix: m.fix, shards: ordinary})
	}
}

// listOne adds to l the reason why shard k does not run. It returns false instead if the reason is the same as for the stage's
// other shards.
func (s *Stage) listOne(l *list, k int, sh *fsm.Shard) bool {
	l.scanned++
	ready := s.ready(sh)
	if ready {
		l.asked++
	}
	switch {
	case l.scanned > maxScanned || ready && l.asked > maxAsked:
		l.add(s.spec.Name, "", k, "was not checked, because there are too many tasks", "")
	case s.waits(sh):
		x := l.add(s.spec.Name, "", k, s.Last(sh)+s.deferNote(sh)+s.attemptsUsed(sh), paste.Command("lanjobs retry %s", s.job.ID))
		if x.first == nil || sh.Due < x.first.Due {
			x.first = sh
		}
	case ready:
		a := s.ask(k)
		failed := slices.ContainsFunc(a.machines, func(m machine) bool { return m.kind == plan.KindFailed })
		switch {
		case a.why != "" || failed && !a.next():
			why, fix := s.sentence(a, sh)
			l.add(s.spec.Name, "", k, why, fix)
		case s.shared != nil && a.next():
			return false
		default:
			for _, m := range a.machines {
				l.add(s.spec.Name, m.name, k, m.why, m.fix)
			}
		}
	default:
		if why, fix := s.Shard(k); why != "" {
			l.add(s.spec.Name, "", k, why, fix)
		}
	}
	return true
}
