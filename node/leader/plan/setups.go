package plan

import (
	"slices"

	"lanjobs/fsm"
)

// expireIfSetupFails adds a command that ends the stage if its setup script has failed and no machine is left to try it. Machines that are away do
// not count, or one closed laptop would make a job with a mistake in its script wait for days.
func (p *placer) expireIfSetupFails(rs *readyStage) {
	spec := rs.spec()
	mayTry := func(m *member) bool {
		kind, s := p.judgeStage(rs.job.Queue(), spec, rs.eligible, m), p.trackRecord(rs.job, rs.stage, m.id)
		hasRefused := s.sharedRefusal != nil && !rs.eligible.has(m)
		return kind.canWorkSoon() && !hasRefused && !s.setupIsSpent()
	}
	if rs.job.SetupHopeless(rs.stage) && !slices.ContainsFunc(p.members, mayTry) {
		p.expirations = append(p.expirations, &fsm.ExpireJob{Job: rs.job.ID, SetupOf: spec.Name})
	}
}
