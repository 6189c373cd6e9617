package plan

import "lanjobs/fsm"

// Outlook answers questions about waiting work. It walks the order of Place once, so one Outlook serves a whole list of jobs. It is valid as
// long as its View.
type Outlook struct {
	p       *placer
	waiting []*cursor // nil until RivalsOf needs it
	isCut   bool      // more stages wait
}

// NewOutlook returns the Outlook of a view.
func NewOutlook(v *View) *Outlook { return &Outlook{p: newPlacer(v)} }

// cursorInOrder returns a cursor for a stage, behind the holds that Place makes before it.
//
// The first call walks the order, even if all slots are taken, and grants nothing. A large stage that could start holds its room instead.
// That differs from Place only in the moment before a grant.
func (p *placer) cursorInOrder(j *fsm.Job, stage int) *cursor {
	if !p.isDry {
		p.isDry = true
		p.placeCleanups()
		p.walk(firstJob, maxHead)
	}
	holds := p.holds
	if walked := p.entered[stageKey{j.ID, stage}]; walked != nil && walked.holdsAhead != nil {
		holds = holds[:*walked.holdsAhead]
	}
	c := p.cursorAt(j, stage)
	p.findMachines(c)
	c.standBehind(holds)
	return c
}
