package plan

import (
	"cmp"
	"slices"

	"lanjobs/fsm"
)

// stageLimit is the per_machine of one stage of one job.
type stageLimit struct {
	key  stageKey
	most int
}

// limited returns f with the per_machine of a stage. It leaves f unchanged, because jobs with the same spec share it.
func (f *fit) limited(j *fsm.Job, stage int) *fit {
	most := j.Spec.Stages[stage].PerMachine
	if most == 0 {
		return f
	}
	l := *cmp.Or(f.need.limits, &limits{})
	l.stage = &stageLimit{stageKey{j.ID, stage}, most}
	return f.with(&l)
}

// with returns a copy of f that has other limits.
func (f *fit) with(l *limits) *fit {
	own := *f
	own.need.limits = l
	return &own
}

// atStageLimit reports whether the machine runs as many shards of a stage as one machine may. l may be nil.
func (m *member) atStageLimit(l *stageLimit) bool { return l != nil && m.inStage(l.key) >= l.most }

// inStage returns how many shards of a stage the machine runs, with those being assigned now.
func (m *member) inStage(key stageKey) int {
	if m.stages == nil {
		m.stages = map[stageKey]int{}
		ending := m.ending()
		for _, l := range m.view.State.Leases.Of(m.id) {
			if !slices.Contains(ending, l.Fence) {
				m.stages[stageKey{l.Ref.Job, l.Ref.Stage}]++
			}
		}
	}
	return m.stages[key]
}
