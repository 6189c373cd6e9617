package plan

import (
	"slices"

	"lanjobs/fsm"
	"lanjobs/task"
)

// One entry both ends a task and gives its slot away, so that the slot does not wait for the disks twice. Place therefore sees the ledger from
// before that end: the job's next stage is not open, and the task still counts for its parallelism and its queue. This file keeps work of a
// lower rank from taking the capacity meanwhile. The leader calls Place again right after the entry, so no slot stays empty. See "urgent work
// keeps its slot" in docs/internals/laws.md.

// endingTask is a task that the next entry ends.
type endingTask struct {
	on    *member
	lease *fsm.Lease
	// nextRank is the highest rank of the work that this end may make ready in the task's job. For lower ranks, the task counts as still running.
	nextRank rank
}

// jobEnds counts the tasks of one job that the next entry ends.
type jobEnds struct {
	inStage    []int // the number of ending tasks, by stage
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
func (p *placer) findEndings() (all []endingTask) {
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
			all = append(all, endingTask{on: p.members[at], lease: l})
		}
	}
	for i, e := range all {
		all[i].nextRank = p.highestRankAfter(p.State.Jobs.BySeq(e.lease.Seq), ends[e.lease.Seq])
	}
	return all
}

// highestRankAfter returns the highest rank of the work that may become ready in a job through the given ends: cleanupRank or the job's priority.
func (p *placer) highestRankAfter(j *fsm.Job, ends *jobEnds) rank {
	mayBeNext := func(stage int) bool { return j.Undoes(stage) && ends.mayRelease(j, stage) }
	if hasStage(j, mayBeNext) && p.cleanupMayPass(j) {
		return cleanupRank
	}
	return rank(j.Priority)
}

// queueWaitsAbove reports whether work that outranks r waits in the queue of an ending task, while the grants and reservations so far fill that
// queue.
func (p *placer) queueWaitsAbove(e endingTask, r rank) bool {
	q := p.queueOf(p.State.Jobs.BySeq(e.lease.Seq))
	if q.Paused || q.capacity > 0 && e.on.lastVacancyReservation(q, p.reservations) == nil {
		return false
	}
	hasCleanup := slices.ContainsFunc(p.cleanups, func(other *fsm.Job) bool { return other.Queue() == q.Name })
	return hasCleanup || rank(q.TopPriority(task.MaxPriority)) > r
}

// mayFreeResourcesAbove reports whether an ending lease has booked extra CPUs, memory or disk while work that outranks r waits. That work may need
// the resources, which are free only after the entry. A waiting cleanup always counts: one that is held back must not pass an older job of its lock
// that needs them.
func (p *placer) mayFreeResourcesAbove(l *fsm.Lease, r rank) bool {
	for range p.State.EachUndoing {
		return p.isBig(l)
	}
	return p.isBig(l) && rank(p.topPriority(task.MaxPriority)) > r
}

// isBig reports whether a lease books more than the default resources.
func (v *View) isBig(l *fsm.Lease) bool {
	return !v.State.Jobs.BySeq(l.Seq).Spec.Stages[l.Ref.Stage].Resources.Ordinary()
}

// mayRelease reports whether these ends may make a shard of the job's stage cleanup ready.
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

// leavesUnfinished reports whether a stage that is unfinished now is certain to be still unfinished after these tasks have ended.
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

// withholdForRanksAbove takes the capacity of an ending task out of this call of Place if work that outranks r may need that capacity after the
// entry. It then recounts the free slots. Call it before granting work of rank r.
func (p *placer) withholdForRanksAbove(r rank) {
	p.endings = slices.DeleteFunc(p.endings, func(e endingTask) bool {
		isKept := e.nextRank > r || p.queueWaitsAbove(e, r) || p.mayFreeResourcesAbove(e.lease, r)
		if isKept {
			e.on.withhold(e.lease)
		}
		return isKept
	})
	p.free = 0
	for _, m := range p.members {
		waitsForEnds := func(res *reservation) bool { return res.stage.rank > r && m.fitsAfterEnds(res) }
		if m.free > 0 && slices.ContainsFunc(p.reservations, waitsForEnds) {
			m.withheld += m.free
			m.free = 0
		}
		p.free += m.free
	}
}

// fitsAfterEnds reports whether the stage of a reservation does not fit the machine now, but will after the machine's ending tasks have ended. The
// reservation itself may be on another machine.
func (m *member) fitsAfterEnds(res *reservation) bool {
	var change amounts
	for _, fence := range m.endingFences() {
		change = change.minus(m.usedBy(m.view.State.Leases.Get(fence)))
	}
	return m.overbooked(res.need, amounts{}) > 0 && m.overbooked(res.need, change) == 0 && res.stage.allowed.has(m)
}

// withhold keeps the slot and the GPUs of an ending task, and its vacancy in a queue with a limit per machine, for the next call of Place.
func (m *member) withhold(l *fsm.Lease) {
	s := m.view.State
	j := s.Jobs.BySeq(l.Seq)
	m.withheld++ // also for a task without a slot, because the next stage may need one
	m.free = max(min(m.free, m.info.Slots-m.slotsUsed-m.withheld), 0)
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
		cards := m.currentGPUs()
		for i := range cards {
			if fsm.SameCard(cards[i].GPU, held) {
				cards[i].Booked = cards[i].Booked.Plus(j.Spec.Stages[l.Ref.Stage].Resources.PerCard())
			}
		}
	}
}

// endingFences returns the fences of the machine's leases that the next entry ends. Their GPUs count as free, as their slots do. Otherwise a job
// without a GPU would take each slot, and the GPU would stand idle until that job's task has ended.
func (m *member) endingFences() (fences []task.Fence) {
	for l := range m.view.eachEnding {
		if l.Node == m.id {
			fences = append(fences, l.Fence)
		}
	}
	return fences
}
