package plan

import (
	"slices"

	"lanjobs/fsm"
	"lanjobs/task"
)

// This file lets people take turns in the line (line.go), as round.go does for slots.

// Of the jobs for which the line has no place, each person adds up to maxLateStages stages, from their first maxLateJobs jobs. Otherwise one
// person's 200 jobs would keep everybody else out.
const (
	maxLateStages = 4
	maxLateJobs   = 64
)

// admitOtherPeople adds stages of the people who have few in the line. from is the first job that formLine has not looked at.
func (p *placer) admitOtherPeople(from mark, anyBig bool) {
	stages := map[task.Person]int{}
	for _, w := range p.line {
		if w.idle && w.rank == rank(from.priority) {
			stages[w.job.Person()]++
		}
	}
	for _, who := range p.newRound(from, maxLateJobs).people {
		longest := len(p.line) + maxLateStages - stages[who.person]
		for looked := 0; looked < maxLateJobs && len(who.rows) > 0 && len(p.line) < longest; looked++ {
			row := who.rows.Pop()
			p.joinLineWithJob(p.State.Jobs.BySeq(row.First()), anyBig)
			if rest := row.Rest(); !rest.IsEmpty() {
				who.rows.Push(rest)
			}
		}
	}
}

// keepRoomInTurn keeps room for the stage at a place of the line. If a later stage would take the same machine, and its person has waited
// longer there, that stage moves up to this place first.
func (p *placer) keepRoomInTurn(place int) {
	first, ahead := p.line[place], p.line[:place]
	p.keepRoom(first, ahead, nil)
	m := first.kept.on
	if m == nil || !first.idle || first.rank == cleanupRank {
		return
	}
	best := place
	for i := place + 1; i < len(p.line) && p.line[i].idle && p.line[i].rank == first.rank; i++ {
		w := p.line[i]
		if !p.hasWaitedLonger(w, p.line[best], m, ahead) || p.isBehindInLock(w, p.line[place:i]) {
			continue
		}
		p.keepRoom(w, ahead, m)
		if w.kept.on != m && !p.retryWouldLosePlace(w, first, m) {
			w.kept = keptRoom{}
			continue
		}
		p.line[best].kept = keptRoom{}
		best = i
	}
	next := p.line[best]
	copy(p.line[place+1:], p.line[place:best])
	p.line[place] = next
}

// retryWouldLosePlace reports whether the next shard of a stage leaves a machine to another stage only because it has lost a lease there,
// although that stage would also take its place in a queue. Such a retry takes the place and starts elsewhere. That costs its person no turn on
// this machine, because the attempt that was lost has already used one.
func (p *placer) retryWouldLosePlace(w, other *waiter, m *member) bool {
	c := p.begin(w.job)
	sharesLimit := c.queue.Max > 0 && other.job.Queue() == c.queue.Name
	if !sharesLimit || w.kept.slots == 0 {
		return false
	}
	c.stage = w.stage
	c.shard = c.nextShard()
	if c.shard < 0 {
		return false
	}
	mayRetryThere := troubled(c.history(), m.id) && failures(c.history(), m.id) == 0
	return mayRetryThere && p.competesFor(m, w.job, w.stage)
}

// hasWaitedLonger reports whether a machine has served the person of one stage longer ago than that of another. Room that it keeps for the stages
// ahead counts as served.
func (p *placer) hasWaitedLonger(w, other *waiter, m *member, ahead []*waiter) bool {
	person, otherPerson := w.job.Person(), other.job.Person()
	if person == otherPerson {
		return false
	}
	spec := other.spec()
	if roomKindOf(w.spec()) < roomKindOf(spec) { // they compete only for what both need
		spec = w.spec()
	}
	for _, served := range slices.Backward(ahead) {
		isOneOfThem := served.job.Person() == person || served.job.Person() == otherPerson
		takesSameTurn := served.job.Priority == w.job.Priority && roomKindOf(served.spec()) >= roomKindOf(spec)
		if served.kept.on == m && isOneOfThem && takesSameTurn {
			return served.job.Person() == otherPerson
		}
	}
	return p.lastServed(m, person, w.job.Priority, spec) < p.lastServed(m, otherPerson, w.job.Priority, spec)
}

// isBehindInLock reports whether a stage shares a lock with one of some others.
func (p *placer) isBehindInLock(w *waiter, others []*waiter) bool {
	sharesQueue := func(other *waiter) bool { return other.job.Queue() == w.job.Queue() }
	return p.State.Queues.Get(w.job.Queue()).IsLock() && slices.ContainsFunc(others, sharesQueue)
}

// isTurnBefore reports whether an attempt that needs only a slot may take the slot, or the place in a queue, that is kept for another
// person's GPU task. Otherwise 200 jobs with a GPU would pass it from one to the next.
func (m *member) isTurnBefore(need *claim, w *waiter) bool {
	l := need.limits
	sharesLimit := w.job.Queue() == l.inQueue.Name && l.inQueue.Max+l.inQueue.PerMachine > 0
	isInTheWay := w.kept.slots > 0 || w.kept.on != nil && sharesLimit
	competeForSlot := isInTheWay && w.need.big+need.big+l.asks.Cards() == 0
	areRivals := w.rank == rank(l.job.Priority) && w.job.Person() != l.job.Person() && l.job.Active() == 0
	if !competeForSlot || !areRivals {
		return false
	}
	if !m.view.goesBefore(l.job, w.job, m, aSlot) {
		m.deniesTurn = true
		return false
	}
	if !l.inQueue.IsLock() {
		return true
	}
	return w.job.Queue() != l.inQueue.Name && l.inQueue.isNextInLock(l.job)
}

// isNextInLock reports whether each older ready job of j's priority has got a shard in this call of Place.
func (q *queue) isNextInLock(j *fsm.Job) bool {
	for _, row := range q.ReadyRows(nil, j.Priority, 0) {
		for ; !row.IsEmpty(); row = row.Rest() {
			if !slices.Contains(q.served, row.First()) {
				return row.First() == j.Seq
			}
		}
	}
	return false
}
