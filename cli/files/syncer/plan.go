package syncer

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"

	"lanjobs/task"
	"lanjobs/task/folders/replaced"
	"lanjobs/task/runner/files"
)

// Step is what happens to one item.
type Step struct {
	Item
	Action Action
	Why    string

	source  content
	results []found
	verdict verdict
	doubted string // the path of the result that the verdict is about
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

// Plan decides what happens to each item.
func (f *Folder) Plan(ctx context.Context, line Line) (*Plan, error) {
	defer f.scanner.lookOnce()()
	f.owners.reset(&line)
	line.watch = newWatch(line.Watched)
	pending := f.withoutCurrent(ctx, &line, line.Items)
	if f.HasRows && len(pending)+len(line.suspects) > 0 {
		f.scanner.indexRows(&line)
	}
	pending, abandoned := f.restoreEarlier(ctx, &line, pending)
	pending = f.followMoves(ctx, &line, pending)
	p := &Plan{Current: len(line.Items) - len(pending), line: line, abandoned: abandoned}
	for _, item := range pending {
		if ctx.Err() != nil {
			return nil, context.Cause(ctx)
		}
		p.Steps = append(p.Steps, f.look(ctx, &line, item, false))
	}
	f.separate(p)
	if err := f.review(ctx, p); err != nil {
		return nil, err
	}
	f.scanner.forgetSources() // they were read before they had settled
	f.refuseUndeliverable(p)
	for _, item := range line.Unreadable {
		why := "it cannot be read. Give this user access, or leave it out"
		p.Steps = append(p.Steps, &Step{Item: item, Action: Refuse, Why: why, source: content{path: f.paths.rel(item.Path)}})
	}
	if f.record.damaged > 0 && slices.ContainsFunc(p.With(Start), (*Step).inPlace) {
		return nil, task.NewProblem(task.ErrConflict, "the record is damaged, so files may be changed in place a second time. Nothing was started.",
			"Restore it from a backup, or run all files again: delete "+task.ShowFile(f.record.path))
	}
	f.settle(ctx, p)
	if f.DryRun { // otherwise Run does, once the jobs of earlier runs have ended
		f.announceSecondPass(p)
	}
	return p, context.Cause(ctx)
}

// look gathers the facts about an item, and decides. redo is as in facts.
func (f *Folder) look(ctx context.Context, line *Line, item Item, redo bool) *Step {
	path := f.paths.rel(item.Path)
	if item.isRowWithLack() {
		return &Step{Item: item, Action: Refuse, Why: item.Lack, source: content{path: path, Stamp: f.scanner.stampOfRow(item.Row).Stamp}}
	}
	source, err := f.scanner.sourceAt(path)
	s := &Step{Item: item, Action: LeaveOut, source: content{path: path, Stamp: source.Stamp}}
	if f.owners.isOwnResult(path) || errors.Is(err, fs.ErrNotExist) {
		return s
	}
	if isKept(path) && !slices.ContainsFunc(line.Dirs, isKept) {
		s.Why = "it is an earlier result. To work on it, move it out of " + replaced.DirName
		return s
	}
	e := f.record.get(path)
	if !e.Same(source.Stamp) && f.scanner.hasJoinedStamp(item, &e) {
		e.Stamp = source.Stamp
		f.record.put(e)
	}
	onlyDateDiffers := e.sum != "" && e.Size == source.Size && !e.Same(source.Stamp)
	if onlyDateDiffers || len(f.owners.processed) > 0 {
		s.source.sum = source.checksum(ctx)
	}
	x := facts{state: e.state, hasJob: e.job != "", redo: redo, isRow: item.Row != nil, lacksAnswer: f.store.lacksAnswer(line, &e)}
	s.wasRewritten = e.work == rewrittenWork
	x.isAlwaysDue = line.IsAlwaysDue
	x.wasDisturbed = e.hasUnknownWork() || x.hasJob && line.wasDisturbed(&e)
	x.sameWork = !x.wasDisturbed && f.owners.isWorkOf(line, item, e.work)
	x.passed = f.owners.hasPassed(line, item, s.source.sum)
	switch {
	case x.hasJob:
		x.sameSource = f.scanner.isAsSent(ctx, &e)
	case e.state == stateFailed: // any change may be the fix, even chmod
		x.sameSource = e.Stamp == source.Stamp || e.isReplacedByResult(ctx, source)
	default:
		x.sameSource = e.Same(source.Stamp) || e.sum != "" && e.sum == s.source.sum
	}
	paths, complete := f.paths.expectedResults(line, item)
	if x.sameWork {
		paths = withPathsOf(paths, e.results)
	}
	x.complete = complete
	if e.state == stateDone {
		x.complete = f.exist(ctx, line, item, e.results)
	}
	date := source.Stamp
	if item.Row != nil {
		date = Stamp{Modified: max(line.Newest, f.scanner.stampOfRow(item.Row).newest)}
	}
	for _, path := range paths {
		r := f.owners.find(ctx, e.path, path)
		r.fresh = r.notBefore(date)
		x.results = append(x.results, r)
	}
	s.results = x.results
	s.Action, s.Why = decide(x, f.Force, f.RetryFailed)
	mayBeOurs := s.Action == Adopt || s.Action == Refuse
	if mayBeOurs && f.claimOutside(ctx, line, item, x.results, s.Action == Adopt) {
		x.wasMadeOutside = true
		s.Action, s.Why = decide(x, f.Force, f.RetryFailed)
	}
	if item.Lack != "" {
		s.Action, s.Why = Refuse, item.Lack
	}
	f.refuseRowInPlace(s)
	f.scanner.checkSendable(s)
	f.noteSecondPass(s, &e, redo)
	return s
}

// review checks the results that a plan would keep or adopt. With Force, it lets the doubtful ones run again.
func (f *Folder) review(ctx context.Context, p *Plan) error {
	reviewer := f.reviewerOf(p)
	questioned := task.Map(p.line.suspects, func(item Item) *Step {
		return &Step{Item: item, Action: Question, source: f.record.get(f.paths.rel(item.Path)).content}
	})
	p.line.suspects = nil
	if err := reviewer.checkAll(ctx, slices.Concat(questioned, p.With(Keep, Adopt))); err != nil {
		return err
	}
	questioned = slices.DeleteFunc(questioned, func(s *Step) bool { return !s.isInDoubt() })
	p.Current -= len(questioned)
	p.Steps = append(p.Steps, questioned...)
	for i, s := range p.Steps {
		if s.verdict.IsAboutResult() && f.redoesDoubtful() {
			f.owners.load()
			p.Steps[i] = f.look(ctx, &p.line, s.Item, true)
			p.Steps[i].redone = s
		}
	}
	return reviewer.reviewOrphans(ctx)
}

// withPathsOf adds the paths of some results that a list lacks.
func withPathsOf(paths []string, results []content) []string {
	listed := slices.Sorted(slices.Values(paths))
	for _, r := range results {
		if _, isListed := slices.BinarySearch(listed, r.path); !isListed {
			paths = append(paths, r.path)
		}
	}
	return paths
}

// refuseUndeliverable spares the work for results that their folder would not take.
func (f *Folder) refuseUndeliverable(p *Plan) {
	if f.DryRun {
		return
	}
	errs := map[string]error{}
	for _, s := range p.With(Start) {
		for _, r := range s.results {
			dir := filepath.Dir(f.paths.abs(r.path))
			if _, tried := errs[dir]; !tried {
				errs[dir] = TryWriting(dir)
			}
			if isReadOnly(errs[dir]) {
				s.Action = Refuse
				s.Why = fmt.Sprintf("its result cannot be written into %s: %v. Make that folder writable", task.ShowFile(dir), files.Reason(errs[dir]))
			}
		}
	}
}

// separate leaves out the items that are results of others, and lets only one item have each result.
func (f *Folder) separate(p *Plan) {
	if len(p.Steps) == 0 {
		return
	}
	isItem := f.paths.itemPaths(&p.line)
	expectedBy := newByFile[*Step](f.paths.spellings) // only the results that exist
	for _, s := range p.Steps {
		for _, r := range s.results {
			if r.origin != absent && r.origin != theSource {
				expectedBy.add(r.path, s)
			}
		}
	}
	claimed := newByFile[*Step](f.paths.spellings)
	for _, s := range p.Steps {
		// The results of other lines count too, or two lines in one folder would feed each other for ever.
		isOtherItem := func(e *entry) bool { return e.path != s.source.path && isItem[e.path] }
		if slices.ContainsFunc(f.owners.byResult.find(s.source.path), isOtherItem) {
			s.Action, s.Why = LeaveOut, ""
		} else if len(expectedBy.find(s.source.path)) > 0 {
			s.Action, s.Why = LeaveOut, "it has the name of another item's result"
		}
		f.claimResults(s, claimed)
	}
}

// claimResults refuses a step if an earlier one has claimed one of its results, unless the two have shared that result before.
func (f *Folder) claimResults(s *Step, claimed byFile[*Step]) {
	had := f.record.get(s.source.path).results
	for _, r := range s.results {
		if s.Action != Start && s.Action != Adopt {
			return
		}
		others := claimed.find(r.path)
		switch {
		case len(others) == 0:
			claimed.add(r.path, s)
		case others[0] != s && len(f.paths.at(r.path, had)) == 0:
			r.origin, r.other = taken, others[0].source.path
			r.rival = others[0].Row
			s.Action, s.Why = Refuse, r.obstacle(f.Force)
		}
	}
}
