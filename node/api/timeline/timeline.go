package timeline

import (
	"cmp"
	"context"
	"iter"
	"slices"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/api/view"
	"lanjobs/node/monitor/observe"
	"lanjobs/task"
	"lanjobs/task/format/apitype"
)

// place is a shard, with a score for how interesting it is in a timeline.
type place struct {
	stage, shard, rank int
	length             task.Millis
}

// choose returns the most interesting shards: those with several attempts, then running ones, then the longest. It never holds more than
// rows shards, because a job may have a million and the ledger is locked meanwhile.
func choose(j *fsm.Job, selected view.Selection, rows int) (places []place, leftOut int) {
	candidates := 0
	for i, k := range selected.All(j) {
		sh := j.Stages[i].At(k)
		if sh.Tries == 0 && sh.Extra == nil { // the shard has never run
			continue
		}
		p := place{stage: i, shard: k, length: sh.Ended.Sub(sh.Granted)}
		switch {
		case len(sh.History()) > 0:
		case sh.State.Leased():
			p.rank = 1
		case sh.State == task.ShardSucceeded && sh.Tries > 0:
			p.rank = 2
		default:
			continue
		}
		at := len(places)
		comesBefore := func(other place) bool { return p.rank < other.rank || p.rank == other.rank && p.length > other.length }
		for at > 0 && comesBefore(places[at-1]) {
			at--
		}
		candidates++
		if at < rows {
			places = slices.Insert(places[:min(len(places), rows-1)], at, p)
		}
	}
	slices.SortFunc(places, func(a, b place) int { return cmp.Or(a.stage-b.stage, a.shard-b.shard) })
	return places, candidates - len(places)
}

// Of returns the timeline of a job, as far as the ledger knows it.
func Of(v *view.View, j *fsm.Job, selected view.Selection, rows int, clock Clock) apitype.Timeline {
	places, leftOut := choose(j, selected, rows)
	t := apitype.Timeline{Machines: []apitype.TimelineMachine{}, Rows: []apitype.TimelineRow{}, LeftOut: leftOut, Untimed: clock.unknown}
	t.From, t.To = clock.at(v.Clock), clock.at(v.Clock)
	bars := 0
	for _, p := range places {
		s := v.ShardView(j, p.stage, p.shard, false)
		item := withoutWeight(&j.Spec.Stages[p.stage], s.Item)
		row := apitype.TimelineRow{Stage: s.Stage, Shard: s.Shard, Item: item, Range: s.Range, Batch: s.Batch, Attempts: attempts(v, j, p.stage, p.shard, clock)}
		bars += len(row.Attempts)
		for _, at := range row.Attempts {
			t.From = min(t.From, at.From)
			if !slices.ContainsFunc(t.Machines, func(m apitype.TimelineMachine) bool { return m.ID == at.Node }) {
				t.Machines = append(t.Machines, apitype.TimelineMachine{ID: at.Node, Name: v.Nodes.NameOf(at.Node)})
			}
		}
		t.Rows = append(t.Rows, row)
	}
	if j.State.Final() {
		t.To = t.From
		for _, row := range t.Rows {
			t.To = max(t.To, row.Attempts[len(row.Attempts)-1].To)
		}
	}
	if leftOut > 0 || bars > apitype.MaxTimelineBars {
		addLoad(&t, periods(v, j, selected), clock)
	}
	slices.SortFunc(t.Machines, func(a, b apitype.TimelineMachine) int { return cmp.Compare(a.Name, b.Name) })
	t.Start = time.UnixMilli(j.Started).UTC()
	return t
}

func attempts(v *view.View, j *fsm.Job, i, k int, clock Clock) []apitype.TimelineAttempt {
	sh := j.Shard(i, k)
	views := view.Attempts(v.State, j, i, k)
	out := make([]apitype.TimelineAttempt, len(views))
	for n, a := range views {
		out[n] = apitype.TimelineAttempt{Attempt: a.Attempt, Node: a.Node, Fence: a.Fence, State: a.State, Reason: a.Reason, From: sh.Granted, To: sh.Ended}
		if n < len(sh.History()) {
			out[n].From, out[n].To = sh.History()[n].Granted, sh.History()[n].Ended
		} else if sh.State.Leased() {
			out[n].To, out[n].Heard = 0, v.LastHeard(sh)
		}
		out[n].From, out[n].Heard, out[n].To = clock.at(out[n].From), clock.at(out[n].Heard), clock.at(out[n].To)
	}
	return out
}

// Audit queries the audit log.
type Audit interface {
	Query(ctx context.Context, f observe.Filter) (events []task.Event, more bool, err error)
}

// maxEvents limits how many events one query of the audit log returns.
const maxEvents = 2000

// Events returns the events that a timeline needs. The filter selects the job.
func Events(ctx context.Context, t *apitype.Timeline, audit Audit, about observe.Filter) (all []task.Event, _ error) {
	about.Tail, about.Limit = true, maxEvents
	grants, checkpoints, leases := about, about, about // use separate queries, so that many events of one kind cannot push the others over the limit
	grants.Kinds = []task.EventKind{task.EventLeaseGrant}
	checkpoints.Kinds = []task.EventKind{task.EventCheckpoint}
	leases.Kinds = []task.EventKind{task.EventLeaseExpire, task.EventLeaseRefuse}
	for _, row := range t.Rows {
		if slices.ContainsFunc(row.Attempts, func(a apitype.TimelineAttempt) bool { return a.State == string(task.EndLeaseExpired) }) {
			leases.Until = time.Time{} // a machine that lost its lease may send its result long after the job has ended
		}
	}
	machines := observe.Filter{Kinds: []task.EventKind{"node", task.EventLeaderElected}, Oldest: about.Oldest, Until: about.Until, Tail: true, Limit: maxEvents}
	for _, f := range []observe.Filter{grants, checkpoints, leases, machines} {
		events, _, err := audit.Query(ctx, f)
		if err != nil {
			return nil, err
		}
		all = append(all, events...)
	}
	return all, nil
}

// AddEvents adds checkpoints, lost leases, absences of machines and leader changes to a timeline.
func AddEvents(t *apitype.Timeline, events []task.Event, clock Clock) {
	for i := range events {
		addToAttempt(t, &events[i], clock)
		addAbsence(t, &events[i], clock)
	}
}

// addToAttempt adds an event to the attempts that it belongs to. One event can cover several shards, whose leases then have
// consecutive numbers (fences).
func addToAttempt(t *apitype.Timeline, e *task.Event, clock Clock) {
	ranges, err := task.ParseRanges(e.Shards)
	if err != nil {
		return
	}
	fence := e.Fence
	for _, r := range ranges {
		for i := range t.Rows {
			row := &t.Rows[i]
			if row.Stage != e.Stage || row.Shard < r.First || row.Shard > r.Last {
				continue
			}
			for n := range row.Attempts {
				at := &row.Attempts[n]
				if at.Fence != fence+task.Fence(row.Shard-r.First) {
					continue
				}
				switch e.Kind {
				case task.EventCheckpoint:
					at.Checkpoints = append(at.Checkpoints, clock.at(e.Clock))
					for k := n; k+1 < len(row.Attempts) && row.Attempts[k].State != task.ShardSucceeded.String(); k++ {
						row.Attempts[k+1].ResumedAt = e.Seq
					}
				case task.EventLeaseGrant:
					at.Granted = task.Moment(e.Wall)
				case task.EventLeaseExpire:
					at.Heard = max(clock.at(e.LastRenewal), at.From)
				case task.EventLeaseRefuse:
					at.Refused = append(at.Refused, clock.at(e.Clock))
				}
			}
		}
		fence += task.Fence(r.Last - r.First + 1)
	}
}

// addAbsence adds an event about an absent machine or a new leader to a timeline.
func addAbsence(t *apitype.Timeline, e *task.Event, clock Clock) {
	when := clock.at(e.Clock)
	if when > t.To {
		return
	}
	if e.Kind == task.EventLeaderElected {
		elected := clock.at(e.Clock+1) - 1 // after the pause that the election has ended
		if elected > t.From {
			t.Leaders = append(t.Leaders, apitype.TimelineLeader{At: elected, Name: e.NodeName})
		}
		return
	}
	i := slices.IndexFunc(t.Machines, func(m apitype.TimelineMachine) bool { return m.ID == e.Node })
	if i < 0 {
		return
	}
	m := &t.Machines[i]
	last := len(m.Away) - 1
	away := last >= 0 && m.Away[last].To == 0
	switch {
	case !away && e.Kind == task.EventNodeOffline:
		from := lastContact(t, m, clock.silentSince(e.Clock), when)
		m.Away = append(m.Away, apitype.TimelineAway{From: from, Why: "silent"})
		for at := range attemptsOn(t, m.ID) {
			if at.From <= when && at.To >= when && task.End(at.State).LostInRestart() {
				at.Heard = max(from, at.From)
			}
		}
	case !away && e.Kind == task.EventNodeSleep:
		m.Away = append(m.Away, apitype.TimelineAway{From: when, Why: "asleep"})
	case away && (e.Kind == task.EventNodeOnline || e.Kind == task.EventNodeRegister):
		m.Away[last].To = when
	}
}

// lastContact returns when a machine fell silent: at from, unless the timeline shows that it has answered between then and offline.
func lastContact(t *apitype.Timeline, m *apitype.TimelineMachine, from, offline task.Instant) task.Instant {
	if len(m.Away) > 0 {
		from = max(from, m.Away[len(m.Away)-1].To)
	}
	for at := range attemptsOn(t, m.ID) {
		if end := task.End(at.State); at.To <= offline && end != task.EndLeaseExpired && end != task.EndNotConfirmed {
			from = max(from, at.To)
		}
	}
	return from
}

// attemptsOn yields the attempts of a timeline that ran on a machine.
func attemptsOn(t *apitype.Timeline, id task.NodeID) iter.Seq[*apitype.TimelineAttempt] {
	return func(yield func(*apitype.TimelineAttempt) bool) {
		for _, row := range t.Rows {
			for i := range row.Attempts {
				if at := &row.Attempts[i]; at.Node == id && !yield(at) {
					return
				}
			}
		}
	}
}

// withoutWeight removes the column of shards.weights from an item, because the length of a bar shows the size of the work.
func withoutWeight(st *task.StageSpec, item string) string {
	if st.WeightColumn == "" {
		return item
	}
	cells, column := task.SplitRow(item), slices.Index(st.Columns, st.WeightColumn)
	if len(cells) < 2 || column < 0 || column >= len(cells) {
		return item
	}
	return task.JoinRow(slices.Delete(cells, column, column+1))
}
