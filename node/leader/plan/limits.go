package plan

import (
	"cmp"
	"slices"

	"lanjobs/fsm"
	"lanjobs/task"
)

// stageLimit says how many shards of one stage of one job each machine may run at once.
type stageLimit struct {
	key        stageKey
	perMachine []machineLimit // by member.at
}

// machineLimit is the limit of a stage on one machine. The zero value means that there is none.
type machineLimit struct {
	maxTasks int
	kind     Kind // the reason for maxTasks
	needMB   int  // see memoryNeed
	// starving means that the stage runs nothing, so its first shard may start although its expected memory is not free. Other stages could keep
	// the memory full for ever.
	starving bool
}

// limitFor returns the tighter of per_machine and the limit that was learned from failures, and the memory that a task needs.
func (m *member) limitFor(j *fsm.Job, stage int, learned *Restriction) (limit machineLimit) {
	limit.maxTasks = learned.maxTasks
	limit.kind = learned.kind
	stated := j.Spec.Stages[stage].PerMachine
	if stated > 0 && (learned.maxTasks == 0 || stated < learned.maxTasks) {
		limit.maxTasks = stated
		limit.kind = KindStageLimit
	}
	limit.needMB = m.unstatedMemoryNeed(j, stage)
	if limit.needMB > 0 && j.Stages[stage].Active() == 0 {
		limit.starving = m.view.overload(j, stage, m.id) == nil
	}
	return limit
}

// withStageLimit returns f with the limit of a stage. It leaves f unchanged, because jobs with the same spec share it.
func (f *machineSet) withStageLimit(limit *stageLimit) *machineSet {
	l := *cmp.Or(f.need.limits, &limits{})
	l.stage = limit
	return f.withLimits(&l)
}

// withLimits returns a copy of f whose attempts have the limits l.
func (f *machineSet) withLimits(l *limits) *machineSet {
	own := *f
	own.need.limits = l
	return &own
}

// stageLimitedBy returns why the machine may run no further shard of a stage now, or "" if it may. l may be nil.
func (m *member) stageLimitedBy(l *stageLimit) Kind {
	if l == nil {
		return ""
	}
	switch r, running := l.perMachine[m.index], m.inStage(l.key); {
	case r.maxTasks > 0 && running >= r.maxTasks:
		return r.kind
	case r.starving && running == 0, m.memoryFits(r.needMB):
		return ""
	}
	return KindMemory
}

// inStage returns how many shards of a stage the machine runs, with those being assigned now.
func (m *member) inStage(key stageKey) int {
	if m.stages == nil {
		m.stages = map[stageKey]int{}
		ending := m.endingFences()
		for _, l := range m.view.State.Leases.Of(m.id) {
			if !slices.Contains(ending, l.Fence) {
				m.stages[stageKey{l.Ref.Job, l.Ref.Stage}]++
				m.usedMB += m.memoryNeed(m.view.State.Jobs.BySeq(l.Seq), l.Ref.Stage)
			}
		}
	}
	return m.stages[key]
}

// limits holds what can keep an attempt from a machine besides its slots, CPUs, memory and disk. Most stages have none.
type limits struct {
	asks         task.Resources // only the GPUs count here
	queue        *fsm.Queue     // nil unless the queue has a limit per machine
	stage        *stageLimit    // nil unless the stage has one
	schedule     scheduleKey    // empty unless the attempt counts for the share of a schedule
	reservations []*reservation // those that bind the attempt
	inQueue      *queueState    // the attempt's queue; set together with reservations
}

// limitsOf returns the GPU request of a stage and the per-machine limit of its queue, or nil if the stage has neither.
func (v *View) limitsOf(queue string, spec *task.StageSpec) *limits {
	if q := v.State.Queues.Get(queue); q != nil && q.PerMachine > 0 {
		return &limits{asks: spec.Resources, queue: q}
	}
	if spec.Resources.Cards() > 0 {
		return &limits{asks: spec.Resources}
	}
	return nil
}

// inQueue returns how many shards of a queue the machine runs, with those being assigned now.
func (m *member) inQueue(q *fsm.Queue) int {
	if m.queues == nil {
		m.queues = map[*fsm.Queue]int{}
	}
	n, known := m.queues[q]
	if !known {
		n = m.view.State.RunningOn(q, m.id, m.endingFences()...)
		m.queues[q] = n
	}
	return n
}

// atLimit reports whether the machine runs as many shards of the attempt's queue as one machine may.
func (m *member) atLimit(l *limits) bool {
	return l.queue != nil && m.inQueue(l.queue) >= l.queue.PerMachine
}

// limitedBy returns which of need.limits keeps an attempt from the machine now, or "" if none does.
func (m *member) limitedBy(need *claim) Kind {
	switch l := need.limits; {
	case l == nil:
	case m.atLimit(l):
		return KindPerMachine
	case m.isAtShareLimit(l.schedule):
		return KindShare
	case m.stageLimitedBy(l.stage) != "":
		return m.stageLimitedBy(l.stage)
	case m.chooseGPUs(l.asks, nil).missing > 0:
		return KindGPUBusy
	case len(l.reservations) > 0 && m.chooseGPUs(l.asks, l.reservations).missing > 0:
		return KindGPUKept
	case m.sharedMemory(need, m.claimed.amounts[memory]).Resource != "":
		return KindResources
	case m.delayedReservation(need) != nil:
		return KindKept
	}
	return ""
}

// chargeLimits counts one more attempt against the machine's limits for the queue, the schedule and the stage. It also books the attempt's GPUs,
// and returns their indexes. l may be nil.
func (m *member) chargeLimits(l *limits) (indexes []int) {
	if l == nil {
		return nil
	}
	if l.queue != nil {
		running := m.inQueue(l.queue)
		m.queues[l.queue] = running + 1
	}
	if l.schedule.name != "" {
		m.countTask(l.schedule)
	}
	if l.stage != nil {
		running := m.inStage(l.stage.key)
		m.stages[l.stage.key] = running + 1
		m.usedMB += l.stage.perMachine[m.index].needMB
	}
	for _, i := range m.chooseGPUs(l.asks, l.reservations).at {
		card := &m.gpus[i]
		card.Booked = card.Booked.Plus(l.asks.PerCard())
		m.claimed.amounts[memory] += card.MachineMemory(l.asks.PerCard())
		indexes = append(indexes, card.Index)
	}
	return indexes
}
