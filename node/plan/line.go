package plan

import (
	"cmp"
	"maps"
	"slices"

	"lanjobs/fsm"
	"lanjobs/fsm/ready"
	"lanjobs/task"
)

// A stage that needs a whole card would wait for ever if each quarter that becomes free went to the next small task. So the stages that
// wait for cards form a line. Each has room kept for its next shard, on the cards that are closest to free. Stages behind it may not
// use that room if their priority is lower, or if it is equal and the stage in front runs nothing. A stage that gets a card goes to the back.
const (
	maxLine     = 64   // how many stages the line has; the others are behind all of them
	maxLineScan = 4096 // how many ready jobs are searched for them
)

// waiter is a stage in the line for cards.
type waiter struct {
	job   *fsm.Job
	stage int
	idle  bool         // none of the stage's shards runs
	since task.Instant // when the stage last held a card, or else when it opened
	share task.GPUShare
	on    *member // the machine on which room is kept, or nil
	cards []int   // positions in on.cards
}

// before reports whether a job of a priority must leave the room that is kept for w.
func (w *waiter) before(priority int) bool {
	return w.job.Priority > priority || w.job.Priority == priority && w.idle
}

// inLine returns f for one stage that needs cards, with the stages that it must leave room for.
func (p *placer) inLine(f *fit, j *fsm.Job, stage int) *fit {
	if p.line == nil {
		p.formLine()
	}
	n := 0
	for n < len(p.line) && p.line[n].before(j.Priority) && (p.line[n].job != j || p.line[n].stage != stage) {
		n++
	}
	if n == 0 {
		return f
	}
	own, l := *f, *f.need.limits
	l.ahead, own.need.limits = p.line[:n], &l
	if f.others != nil {
		own.others = &fit{need: own.need, candidates: f.others.candidates}
	}
	return &own
}

// formLine finds the stages that wait for cards, and keeps room for each in turn.
func (p *placer) formLine() {
	p.line = []*waiter{}
	scanned := 0
	p.State.EachReady(first.priority, first.seq, func(j *fsm.Job) ready.Next {
		for i := range j.Stages {
			if asks := j.Spec.Stages[i].Resources; asks.Cards() > 0 && j.Grantable(i) > 0 && len(p.machinesFor(j, i).candidates) > 0 {
				if j.Stages[i].Active() > 0 {
					p.Memory.serve(p.View, stageKey{j.ID, i})
				}
				since := max(j.Stages[i].Opened, p.Memory.served[stageKey{j.ID, i}])
				p.line = append(p.line, &waiter{job: j, stage: i, idle: j.Stages[i].Active() == 0, since: since, share: asks.PerCard()})
			}
		}
		if scanned++; scanned >= maxLineScan || len(p.line) >= maxLine {
			return ready.NextNone
		}
		return ready.NextJob
	})
	busy := func(w *waiter) int {
		if w.idle {
			return 0
		}
		return 1
	}
	slices.SortStableFunc(p.line, func(a, b *waiter) int {
		return cmp.Or(b.job.Priority-a.job.Priority, busy(a)-busy(b), cmp.Compare(a.since, b.since))
	})
	for i, w := range p.line {
		p.keepRoom(w, p.line[:i])
	}
}

// keepRoom chooses the cards on which room is kept for a stage. It passes over a machine whose cards have room, but which lacks
// something else, because they would stand idle.
func (p *placer) keepRoom(w *waiter, ahead []*waiter) {
	f := p.machinesFor(w.job, w.stage)
	least := float64(never)
	for _, m := range p.destinations(w, f) {
		c := m.choose(f.need.limits.asks, ahead)
		if c.missing < least && !m.atLimit(f.need.limits) && (c.missing > 0 || m.enough(&f.need)) {
			w.on, w.cards, least = m.member, c.at, c.missing
		}
	}
}

// destinations returns those machines of f to which chooseMachine would send the stage's next shard.
func (p *placer) destinations(w *waiter, f *fit) []candidate {
	c := p.begin(w.job)
	c.stage, c.fit = w.stage, f
	if c.spec().Broadcast {
		return f.excluding(func(node task.NodeID) bool {
			k := slices.Index(w.job.Stages[w.stage].Pins, node)
			return k < 0 || w.job.NextReady(w.stage, k) != k
		}).candidates
	}
	c.shard, _ = w.job.NextToGrant(w.stage, 0)
	if owner := ownerOf(&c); owner != nil {
		return []candidate{{member: owner}}
	}
	if clean := f.without(c.history()); len(clean.candidates) > 0 {
		return clean.candidates
	}
	return f.candidates
}

// serve frees the room that was kept for a stage that has got a card, and sends the stage to the back of the next line.
func (p *placer) serve(j *fsm.Job, stage int) {
	for _, w := range p.line {
		if w.job == j && w.stage == stage {
			w.on = nil
		}
	}
	p.Memory.serve(p.View, stageKey{j.ID, stage})
}

// serve notes that a stage holds a card now.
func (m *Memory) serve(v *View, stage stageKey) {
	if len(m.served) >= m.sweepAt {
		maps.DeleteFunc(m.served, func(k stageKey, _ task.Instant) bool {
			j := v.State.Jobs.Get(k.job)
			return j == nil || j.State.Final()
		})
		m.sweepAt = 2*len(m.served) + maxLine
	}
	m.served[stage] = v.Now + 1 // behind the stages that have opened in this millisecond
}

// keptFor returns the first job for which room is kept on a machine's cards, or "".
func (l *limits) keptFor(m *member) task.JobID {
	if i := slices.IndexFunc(l.ahead, func(w *waiter) bool { return w.on == m }); i >= 0 {
		return l.ahead[i].job.ID
	}
	return ""
}
