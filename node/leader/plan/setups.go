package plan

import (
	"slices"

	"lanjobs/fsm"
	"lanjobs/task"
)

// failedSetup returns the failure of a setup script for which a machine gets no shard of a stage now, or nil. A machine that has used up
// its tries gets another only if the script works elsewhere. Otherwise slow failures could take turns for ever.
func (v *View) failedSetup(j *fsm.Job, stage int, node task.NodeID) *fsm.Setup {
	st := &j.Stages[stage]
	s := st.SetupOn(node)
	if s == nil {
		return nil
	}
	waitsForRetry := s.Due > v.Now
	noTryLeft := s.Spent(&j.Spec.Stages[stage]) && !st.SetupWorks()
	if waitsForRetry || noTryLeft {
		return s
	}
	return nil
}

// watchSetups ends the cursor's stage if no machine is left to try its setup script.
// Machines that are away do not count, or one closed laptop would make a job with a mistake in its script wait for days.
func (p *placer) watchSetups(c *cursor) {
	st, spec := &c.job.Stages[c.stage], c.spec()
	mayTry := func(m *member) bool {
		kind, s := p.judgeStage(c.job.Queue(), spec, c.fit, m), st.SetupOn(m.id)
		hasRefused := p.Lacks.of(spec, m.id) != nil && !c.fit.has(m)
		return kind.canWorkSoon() && !hasRefused && (s == nil || !s.Spent(spec))
	}
	if c.job.SetupHopeless(c.stage) && !slices.ContainsFunc(p.members, mayTry) {
		p.hopeless = append(p.hopeless, &fsm.ExpireJob{Job: c.job.ID, SetupOf: spec.Name})
	}
}
