package syncer

import (
	"slices"

	"lanjobs/task"
)

// Step is what happens to one item.
type Step struct {
	Item
	Action Action
	Why    string

	source  content
	results []found
	verdict verdict
	doubted string          // the path of the result that the verdict is about
	stopped task.StopReason // that of its entry, when it got its verdict
	// mayBeMarker means that this result was adopted empty, and that no result of its kind is known to have content.
	mayBeMarker  bool
	wasRewritten bool  // its last job has ended with rewrittenWork
	wasDisturbed bool  // it waits because its source has changed during its job
	isSecondPass bool  // it changes a file in place that has been changed so before
	redone       *Step // the doubtful step that Force has replaced by this one
}

// Plan is what a run would do.
type Plan struct {
	Current   int       // the items that are up to date without a closer look
	Steps     []*Step   // the others
	Grown     []string  // after Run: the items whose new results are larger than they are
	Changed   []string  // after Run: the files of Line.Watched that have changed meanwhile
	Failures  []Failure // after Run: the items that it has reported as failed
	Kept      []string  // after Run: the files that it has moved to .lanjobs-replaced
	line      Line
	orphans   []Doubtful
	adopted   int
	abandoned []task.JobID // the jobs of earlier runs that had items which are up to date again
}

// NeedsCluster reports whether a run starts, continues or cancels a job.
func (p *Plan) NeedsCluster() bool { return len(p.With(Start, Continue))+len(p.abandoned) > 0 }

// UpToDate returns how many items need no work, and are not in doubt.
func (p *Plan) UpToDate() int {
	return p.Current + len(slices.DeleteFunc(p.With(Keep, Adopt), (*Step).isInDoubt))
}

// Adopted returns how many results Run has adopted without a doubt.
func (p *Plan) Adopted() int { return p.adopted }

// With returns the steps that have one of the actions.
func (p *Plan) With(actions ...Action) []*Step {
	return slices.DeleteFunc(slices.Clone(p.Steps), func(s *Step) bool { return !slices.Contains(actions, s.Action) })
}
