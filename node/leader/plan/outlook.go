package plan

import "lanjobs/fsm"

// Outlook answers questions about waiting work from one dry run of Place, so one Outlook serves a whole list of jobs. It is valid as long as its
// View.
type Outlook struct {
	p       *placer
	waiting []*readyStage // nil until RivalsOf needs it
	isCut   bool          // more jobs wait than maxRivals
}

// NewOutlook returns the Outlook of a view.
func NewOutlook(v *View) *Outlook { return &Outlook{p: newPlacer(v)} }

// stageAfterDryRun returns a new readyStage whose eligible machines respect the reservations that Place would make before it reaches the stage.
//
// The first call does a dry run of the order, even if all slots are taken, and grants nothing. A large stage that could start makes a reservation
// instead. That differs from Place only in the moment before a grant.
func (p *placer) stageAfterDryRun(j *fsm.Job, stage int) *readyStage {
	if !p.dryRun {
		p.dryRun = true
		p.placeCleanups()
		p.walk(firstJob, maxHead)
	}
	reservations := p.reservations
	if walked := p.readyStages[stageKey{j.ID, stage}]; walked != nil && walked.reservationsAhead != nil {
		reservations = reservations[:*walked.reservationsAhead]
	}
	rs := p.newReadyStage(j, stage)
	p.findMachines(rs)
	rs.applyReservations(reservations)
	return rs
}
