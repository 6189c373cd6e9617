package syncer

import (
	"slices"

	"lanjobs/task"
)

// Step is the planned action for one item, with its reason.
type Step struct {
	Item
	Action Action
	Why    string

	source  snapshot
	results []destination
	verdict verdict
	doubted string // the path of the result that the verdict is about
	// mayBeMarker means that the doubted result was adopted empty, and that no result of its kind is known to have content.
	mayBeMarker  bool
	isNewDoubt   bool    // the manifest had no doubt about the item before this run
	wasRewritten bool    // its last job has ended with rewrittenKey
	consent      Consent // the flags that would resolve its refusal
}

// Consent is a set of flags by which the user can resolve the refusal of an item.
type Consent struct {
	SkipExisting bool // see Config.TrustsExisting
	SecondPass   bool // see Config.SecondPass
}

// Plan is what a run would do.
type Plan struct {
	Current   int       // how many items are up to date and have no step
	Steps     []*Step   // one for each other item
	Grown     []string  // after Run: the items whose new results are larger than their sources
	Changed   []string  // after Run: the files of Invocation.Watched that have changed meanwhile
	Failures  []Failure // after Run: the items that it has reported as failed
	Kept      []string  // after Run: the files that it has moved to .lanjobs-replaced
	inv       Invocation
	orphans   []Doubtful
	adopted   int
	abandoned []task.JobID // the jobs of earlier runs that had items which are up to date again
}

// NeedsCluster reports whether a run starts, continues or cancels a job.
func (p *Plan) NeedsCluster() bool { return len(p.StepsWith(Start, Continue))+len(p.abandoned) > 0 }

// UpToDate returns how many items need no work, and are not in doubt.
func (p *Plan) UpToDate() int {
	return p.Current + len(slices.DeleteFunc(p.StepsWith(Keep, Adopt, Question), (*Step).isInDoubt))
}

// MissingConsent returns the flags that would resolve the refusal of at least one item.
func (p *Plan) MissingConsent() (all Consent) {
	for _, s := range p.Steps {
		all.SkipExisting = all.SkipExisting || s.consent.SkipExisting
		all.SecondPass = all.SecondPass || s.consent.SecondPass
	}
	return all
}

// Adopted returns how many result files Run has adopted without a doubt. An item may have several.
func (p *Plan) Adopted() int { return p.adopted }

// StepsWith returns the steps that have one of the actions, in a new slice.
func (p *Plan) StepsWith(actions ...Action) []*Step { return stepsWith(p.Steps, actions...) }

func stepsWith(steps []*Step, actions ...Action) []*Step {
	return slices.DeleteFunc(slices.Clone(steps), func(s *Step) bool { return !slices.Contains(actions, s.Action) })
}
