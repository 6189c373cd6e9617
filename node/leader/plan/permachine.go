package plan

import (
	"cmp"
	"slices"

	"lanjobs/fsm"
)

// stageLimit says how many shards of one stage of one job each machine may run at once.
type stageLimit struct {
	key        stageKey
	perMachine []machineLimit // by member.at
}

// machineLimit is the limit of a stage on one machine. The zero value means that there is none.
type machineLimit struct {
	most   int
	kind   Kind // the reason for most
	needMB int  // see memoryNeed
	// starving means that the stage runs nothing, so its first shard may start although its expected memory is not free. Other stages could keep
	// the memory full for ever.
	starving bool
}

// limitFor returns the tighter of per_machine and the limit that was learned from failures, and the memory that a task needs.
func (m *member) limitFor(j *fsm.Job, stage int, learned *Restriction) (limit machineLimit) {
	limit.most = learned.most
	limit.kind = learned.kind
	stated := j.Spec.Stages[stage].PerMachine
	if stated > 0 && (learned.most == 0 || stated < learned.most) {
		limit.most = stated
		limit.kind = KindStageLimit
	}
	limit.needMB = m.unstatedMemoryNeed(j, stage)
	if limit.needMB > 0 && j.Stages[stage].Active() == 0 {
		limit.starving = m.view.overload(j, stage, m.id) == nil
	}
	return limit
}

// withStageLimit returns f with the limit of a stage. It leaves f unchanged, because jobs with the same spec share it.
func (f *fit) withStageLimit(limit *stageLimit) *fit {
	l := *cmp.Or(f.need.limits, &limits{})
	l.stage = limit
	return f.with(&l)
}

// with returns a copy of f that has other limits.
func (f *fit) with(l *limits) *fit {
	own := *f
	own.need.limits = l
	return &own
}

// stageLimitedBy returns why the machine may run no further shard of a stage now, or "" if it may. l may be nil.
func (m *member) stageLimitedBy(l *stageLimit) Kind {
	if l == nil {
		return ""
	}
	switch r, running := l.perMachine[m.at], m.inStage(l.key); {
	case r.most > 0 && running >= r.most:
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
		ending := m.ending()
		for _, l := range m.view.State.Leases.Of(m.id) {
			if !slices.Contains(ending, l.Fence) {
				m.stages[stageKey{l.Ref.Job, l.Ref.Stage}]++
				m.usedMB += m.memoryNeed(m.view.State.Jobs.BySeq(l.Seq), l.Ref.Stage)
			}
		}
	}
	return m.stages[key]
}
