package syncer

import (
	"fmt"
	"maps"
	"math"
	"slices"

	"lanjobs/task"
	"lanjobs/task/folders/replaced"
	"lanjobs/task/text/wording"
)

// Summary counts the items of an invocation after a run.
type Summary struct {
	Done          int // up to date
	Doubtful      int // their results may not be whole; see Plan.Doubts
	Made          int // those of Done and Doubtful whose results this run has delivered
	MadeInDoubt   int // those of Made that are Doubtful
	Waiting       int // left for a later run
	Failed        int
	NewlyFailed   int // those of Failed that this run has reported
	Jobs          int // started or continued
	WithoutOutput int // the rows for which Invocation.Printer has got no output

	// IsMixed means that the inputs of all items have changed during the run, so that its results may come from different ones.
	IsMixed bool
	// IsOfEarlierRun means that a command with Invocation.AlwaysRuns has only continued the job of an earlier run.
	IsOfEarlierRun bool

	SourceBytes, ResultBytes int64 // of the files of Made

	Replaced replaced.Amount // all that is in .lanjobs-replaced
}

// Failure is an item that has failed.
type Failure struct {
	Item Item
	Why  string
}

// IsUpToDate reports whether every item has its whole results and output, from the inputs as they are now.
func (s Summary) IsUpToDate() bool {
	return s.Failed+s.Waiting+s.Doubtful+s.WithoutOutput == 0 && !s.IsMixed
}

// shownFiles is how many files of each kind a run lists by name.
const shownFiles = 20

// namedAtTerminal is how many files of each kind a run lists on a terminal.
const namedAtTerminal = 3

// addSizes adds the sizes of the sources and results that this run has made to sum, and lists in p.Grown the items whose results are larger.
func (r *syncRun) addSizes(p *Plan, sum *Summary) {
	if len(r.made) == 0 {
		return
	}
	for _, item := range p.inv.Items {
		path := r.paths.rel(item.Path)
		if !r.made[path] {
			continue
		}
		e := r.manifest.get(path)
		var size int64
		for _, result := range e.results {
			size += result.Size
		}
		sum.SourceBytes += e.Size
		sum.ResultBytes += size
		if size > e.Size {
			p.Grown = append(p.Grown, item.Name)
		}
	}
}

// report returns the run's Summary, fills the fields of p that are set after Run, and prints the warnings and the items that have failed, wait or are
// left out.
func (r *syncRun) report(p *Plan) Summary {
	sum := Summary{Done: p.Current, Doubtful: len(p.orphans), Made: len(r.made), Jobs: r.jobs, Replaced: r.replaced.Count()}
	sum.WithoutOutput = r.printer.missing
	sum.IsMixed, sum.IsOfEarlierRun = r.keyChanged, r.isOfEarlierRun
	p.Changed = sortedSet(r.changed, namesOfFiles(p.inv.withoutRewritten(p.inv.watch.changed())))
	p.Kept = r.kept
	r.addSizes(p, &sum)
	named := map[string]int{}
	name := func(s *Step, verb, why string, atTerminal int) {
		named[verb]++
		say := r.cfg.Say
		if named[verb] > atTerminal {
			say = r.cfg.Detail
		}
		if named[verb] <= shownFiles {
			say("lanjobs: %s %s: %s.", s.Show(), verb, why)
		} else if named[verb] == shownFiles+1 {
			say("lanjobs: there are more such %s. To list all, add --dry-run", r.cfg.itemsWord())
		}
	}
	var waiting []*Step
	for _, s := range p.Steps {
		switch why, isNew := r.failed[s.source.path]; {
		case s.Action == LeaveOut && s.Why != "":
			name(s, "is left out", s.Why, math.MaxInt) // no count has these
		case s.Action == LeaveOut:
		case isNew:
			sum.Failed++
			sum.NewlyFailed++
			p.Failures = append(p.Failures, Failure{Item: s.Item, Why: why})
			name(s, "failed", why, 0) // a terminal gets p.Failures
		case s.Action == Wait:
			sum.Waiting++
			waiting = append(waiting, s)
		case s.Action == Skip, s.Action == Refuse, r.undelivered[s.source.path]:
			sum.Failed++
		case s.isInDoubt():
			sum.Doubtful++
			if r.made[s.source.path] {
				sum.MadeInDoubt++
			}
		case s.Action == Keep, s.Action == Adopt, s.Action == Question, r.made[s.source.path]:
			sum.Done++
		default:
			sum.Waiting++
		}
	}
	r.warnOfWaiting(waiting)
	r.reportObsolete()
	return sum
}

// warnOfWaiting prints why some steps wait. Steps with the same reason share a line, because cron mails it.
func (r *syncRun) warnOfWaiting(steps []*Step) {
	byReason := map[string][]*Step{}
	for _, s := range steps {
		byReason[s.Why] = append(byReason[s.Why], s)
	}
	reasons := slices.Sorted(maps.Keys(byReason))
	for _, why := range reasons[:min(len(reasons), shownFiles)] { // the reason of a row names its files
		alike := byReason[why]
		text := fmt.Sprintf("lanjobs: %s waits for the next run: %s.", alike[0].Show(), why)
		if len(alike) > 1 {
			text += " The same holds for " + showSteps(alike[1:]) + "."
		}
		r.cfg.Warn("%s", text)
	}
}

// showSteps formats the names of the first few steps, and the number of the others, for a message.
func showSteps(steps []*Step) string {
	return wording.FirstFew(task.Map(steps, (*Step).Show), namedAtTerminal, ", ")
}

// showPaths formats the first few paths in sorted order, and the number of the others, for a message.
func showPaths(paths []string) string {
	return wording.FirstFew(task.Map(sortedSet(paths), task.ShowFile), namedAtTerminal, ", ")
}

// showFirstFew is showPaths for names that are ready to be shown.
func showFirstFew(names []string) string {
	return wording.FirstFew(sortedSet(names), namedAtTerminal, ", ")
}
