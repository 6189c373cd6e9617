package plan

import (
	"slices"

	"lanjobs/fsm"
	"lanjobs/task"
)

// One entry both ends a task and gives its slot away, so that the slot does not wait for the disks twice. Place therefore sees the ledger from
// before that end: the job's next stage is not open, and the task still counts for its parallelism and its queue. This file keeps work of a
// lower rank from taking the room meanwhile. The leader calls Place again right after the entry, so no slot stays empty. See "urgent work
// keeps its slot" in cli/tests/rules/LAWS.md.

// ending is a task that the next entry ends.
type ending struct {
	on    *member
	lease *fsm.Lease
	// floor is the highest rank that may become ready in its job through this end. For lower ranks, the task counts as running.
	floor rank
}

// jobEnds is what the next entry ends of one job.
type jobEnds struct {
	inStage    []int // how many tasks
	hasFailure bool
}

// eachEnding yields the leases that the next entry ends, with their outcomes.
func (v *View) eachEnding(yield func(*fsm.Lease, *task.Outcome) bool) {
	for _, c := range v.Before {
		report, isReport := c.(*fsm.Report)
		for i := 0; isReport && i < len(report.Ended); i++ {
			l := v.State.Leases.Get(report.Ended[i].Fence)
			if l != nil && !yield(l, &report.Ended[i].Outcome) {
				return
			}
		}
	}
}

// findEndings returns the tasks that the next entry ends on machines with a free slot.
func (p *placer) findEndings() (all []ending) {
	ends := map[int]*jobEnds{} // by Job.Seq
	for l, outcome := range p.eachEnding {
		if ends[l.Seq] == nil {
			ends[l.Seq] = &jobEnds{inStage: make([]int, len(p.State.Jobs.BySeq(l.Seq).Stages))}
		}
		ends[l.Seq].inStage[l.Ref.Stage]++
		if !exitedWithZero(outcome) {
			ends[l.Seq].hasFailure = true
		}
		if at := slices.IndexFunc(p.members, func(m *member) bool { return m.id == l.Node && m.free > 0 }); at >= 0 {
			all = append(all, ending{on: p.members[at], lease: l})
		}
	}
	for i, e := range all {
		all[i].floor = p.floorAfter(p.State.Jobs.BySeq(e.lease.Seq), ends[e.lease.Seq])
	}
	return all
}

// floorAfter returns the highest rank that may become ready in a job when some of its tasks end.
func (p *placer) floorAfter(j *fsm.Job, ends *jobEnds) rank {
	mayBeNext := func(stage int) bool { return j.Undoes(stage) && ends.mayRelease(j, stage) }
	if hasStage(j, mayBeNext) && p.cleanupMayPass(j) {
		return cleanupRank
	}
	return rank(j.Priority)
}

// queueWaitsAbove reports whether the queue of an ending task is full, with the grants and holds so far, while work above a rank waits in it.
func (p *placer) queueWaitsAbove(e ending, r rank) bool {
	q := p.queueOf(p.State.Jobs.BySeq(e.lease.Seq))
	if q.Paused || q.room > 0 && e.on.holderOfLastVacancy(q, p.holds) == nil {
		return false
	}
	hasCleanup := slices.ContainsFunc(p.cleanups, func(other *fsm.Job) bool { return other.Queue() == q.Name })
	return hasCleanup || rank(q.TopPriority(task.MaxPriority)) > r
}

// mayFreeRoomAbove reports whether a task has booked CPUs, memory or disk while work above a rank waits. That work may need them, and they are
// free only after the entry. A cleanup always counts: one that is held back must not pass an older job of its lock that needs them.
func (p *placer) mayFreeRoomAbove(l *fsm.Lease, r rank) bool {
	for range p.State.EachUndoing {
		return p.isBig(l)
	}
	return p.isBig(l) && rank(p.topPriority(task.MaxPriority)) > r
}

func (v *View) isBig(l *fsm.Lease) bool {
	return !v.State.Jobs.BySeq(l.Seq).Spec.Stages[l.Ref.Stage].Resources.Ordinary()
}

// mayRelease reports whether a shard of a cleanup may become ready through these ends.
func (e *jobEnds) mayRelease(j *fsm.Job, cleanup int) bool {
	st := &j.Stages[cleanup]
	switch st.State {
	case task.StageOpen:
		return e.inStage[cleanup] > 0 && (e.hasFailure || st.Counts[task.ShardPending] > 0)
	case task.StageWaiting:
		return !slices.ContainsFunc(j.Awaited(cleanup), func(stage int) bool { return e.leavesUnfinished(j, stage) })
	}
	return false
}

// leavesUnfinished reports whether an unfinished stage is sure to outlast these ends.
func (e *jobEnds) leavesUnfinished(j *fsm.Job, stage int) bool {
	st, spec := &j.Stages[stage], &j.Spec.Stages[stage]
	if st.State == task.StageOpen {
		mayFailFast := e.hasFailure && spec.Success.FailFast
		return st.Active() > e.inStage[stage] || st.Counts[task.ShardPending] > 0 && !mayFailFast
	}
	mayHaveNoWork := spec.When == task.WhenFailure || spec.ShardsFrom != "" || spec.ShardKey != ""
	followsFailure := e.hasFailure || j.Dead() > 0 || hasStage(j, func(other int) bool { return j.Stages[other].Broken })
	return !mayHaveNoWork && !followsFailure
}

// descendTo takes the room of those ending tasks out of this call that may let work above a rank start. Call it before work of that rank is
// granted.
func (p *placer) descendTo(r rank) {
	p.endings = slices.DeleteFunc(p.endings, func(e ending) bool {
		isKept := e.floor > r || p.queueWaitsAbove(e, r) || p.mayFreeRoomAbove(e.lease, r)
		if isKept {
			e.on.withhold(e.lease)
		}
		return isKept
	})
	p.free = 0
	for _, m := range p.members {
		waitsForEnds := func(h *hold) bool { return h.of.rank > r && m.fitsAfterEnds(h) }
		if m.free > 0 && slices.ContainsFunc(p.holds, waitsForEnds) {
			m.withheld += m.free
			m.free = 0
		}
		p.free += m.free
	}
}

// fitsAfterEnds reports whether the ending tasks give back all that a holding stage lacks on the machine, wherever its hold lies.
func (m *member) fitsAfterEnds(h *hold) bool {
	var change amounts
	for _, fence := range m.ending() {
		change = change.minus(m.usedBy(m.view.State.Leases.Get(fence)))
	}
	return m.overbooked(h.need, amounts{}) > 0 && m.overbooked(h.need, change) == 0 && h.of.machines.has(m)
}

// withhold keeps the slot and the GPUs of an ending task, and its vacancy in a queue with a limit per machine, for the next call of Place.
func (m *member) withhold(l *fsm.Lease) {
	s := m.view.State
	j := s.Jobs.BySeq(l.Seq)
	m.withheld++ // also for a task without a slot, because the next stage may need one
	m.free = max(min(m.free, m.info.Slots-m.held-m.withheld), 0)
	q := s.Queues.Get(j.Queue())
	gpus := j.Shard(l.Ref.Stage, l.Ref.Shard).GPUs()
	// A task that waits for those may have the first claim on another slot. A machine that has got a task goes on, or a stream of very short
	// tasks would keep its other slots empty.
	holdsMoreThanSlot := len(gpus) > 0 || q.PerMachine > 0 || m.view.isBig(l)
	if holdsMoreThanSlot && len(m.granted) == 0 {
		m.withheld += m.free
		m.free = 0
	}
	if q.PerMachine > 0 {
		running := m.inQueue(q)
		m.queues[q] = running + 1
	}
	for _, held := range gpus {
		cards := m.cardsNow()
		for i := range cards {
			if fsm.SameCard(cards[i].GPU, held) {
				cards[i].Booked = cards[i].Booked.Plus(j.Spec.Stages[l.Ref.Stage].Resources.PerCard())
			}
		}
	}
}
