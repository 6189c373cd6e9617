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

// planner makes one plan. Its methods that look at one kind of case are in earlier.go, outside.go, ready.go, rows.go and secondpass.go.
type planner struct {
	plan *Plan
	line *Line // that of plan

	cfg     *Config
	store   *store
	record  *record // that of store
	paths   *locator
	scanner *scanner
	owners  *owners
	written *WrittenFiles
	writing func() map[string]bool // openForWriting

	sorter   *sorter
	mover    *mover
	reviewer *reviewer
}

func newPlanner(f *Folder, line Line) *planner {
	pl := &planner{
		plan:    &Plan{line: line},
		cfg:     &f.Config,
		store:   f.store,
		record:  f.store.record,
		paths:   f.paths,
		scanner: f.scanner,
		owners:  f.owners,
		written: f.Written,
		writing: f.writing,
	}
	pl.line = &pl.plan.line
	pl.sorter = &sorter{line: pl.line, store: f.store, paths: f.paths, scanner: f.scanner, owners: f.owners}
	pl.mover = &mover{line: pl.line, store: f.store, record: pl.record, paths: f.paths, scanner: f.scanner, owners: f.owners, sorter: pl.sorter}
	pl.reviewer = newReviewer(f, pl.plan)
	return pl
}

// decideAll fills the plan.
func (pl *planner) decideAll(ctx context.Context) error {
	defer pl.scanner.lookOnce()()
	p, line := pl.plan, pl.line
	pl.owners.reset(line)
	line.watch = newWatch(line.Watched)
	pending := pl.sorter.withoutCurrent(ctx, line.Items)
	if pl.cfg.HasRows && len(pending)+len(pl.sorter.suspects) > 0 {
		pl.scanner.indexRows(line)
	}
	pending, p.abandoned = pl.restoreEarlier(ctx, pending)
	pending = pl.mover.followMoves(ctx, pending)
	p.Current = len(line.Items) - len(pending)
	for _, item := range pending {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		p.Steps = append(p.Steps, pl.look(ctx, item, false))
	}
	pl.separate()
	if err := pl.review(ctx); err != nil {
		return err
	}
	pl.scanner.forgetSources() // they were read before they had settled
	pl.refuseUndeliverable()
	for _, item := range line.Unreadable {
		why := "it cannot be read. Give this user access, or leave it out"
		p.Steps = append(p.Steps, &Step{Item: item, Action: Refuse, Why: why, source: content{path: pl.paths.rel(item.Path)}})
	}
	if pl.record.damaged > 0 && slices.ContainsFunc(p.With(Start), (*Step).inPlace) {
		return task.NewProblem(task.ErrConflict, "the record is damaged, so files may be changed in place a second time. Nothing was started.",
			"Restore it from a backup, or run all files again: delete "+task.ShowFile(pl.record.path))
	}
	pl.settle(ctx)
	return nil
}

// look gathers the facts about an item, and decides. redo is as in facts.
func (pl *planner) look(ctx context.Context, item Item, redo bool) *Step {
	path := pl.paths.rel(item.Path)
	if item.isRowWithLack() {
		return &Step{Item: item, Action: Refuse, Why: item.Lack, source: content{path: path, Stamp: pl.scanner.stampOfRow(item.Row).Stamp}}
	}
	source, err := pl.scanner.sourceAt(path)
	s := &Step{Item: item, Action: LeaveOut, source: content{path: path, Stamp: source.Stamp}}
	if pl.owners.isOwnResult(path) || errors.Is(err, fs.ErrNotExist) {
		return s
	}
	if isKept(path) && !slices.ContainsFunc(pl.line.Dirs, isKept) {
		s.Why = "it is an earlier result. To work on it, move it out of " + replaced.DirName
		return s
	}
	e := pl.record.get(path)
	if !e.Same(source.Stamp) && pl.scanner.hasJoinedStamp(item, &e) {
		e.Stamp = source.Stamp
		pl.record.put(e)
	}
	onlyDateDiffers := e.sum != "" && e.Size == source.Size && !e.Same(source.Stamp)
	if onlyDateDiffers || len(pl.owners.processed) > 0 {
		s.source.sum = source.checksum(ctx)
	}
	x := facts{state: e.state, hasJob: e.job != "", redo: redo, isRow: item.Row != nil, lacksAnswer: pl.store.lacksAnswer(pl.line, &e)}
	s.wasRewritten = e.work == rewrittenWork
	x.isAlwaysDue = pl.line.IsAlwaysDue
	x.wasDisturbed = e.hasUnknownWork() || x.hasJob && pl.line.wasDisturbed(&e)
	x.sameWork = !x.wasDisturbed && pl.owners.isWorkOf(pl.line, item, e.work)
	x.passed = pl.owners.hasPassed(pl.line, item, s.source.sum)
	switch {
	case x.hasJob:
		x.sameSource = pl.scanner.isAsSent(ctx, &e)
	case e.state == stateFailed: // any change may be the fix, even chmod
		x.sameSource = e.Stamp == source.Stamp || e.isReplacedByResult(ctx, source)
	default:
		x.sameSource = e.Same(source.Stamp) || e.sum != "" && e.sum == s.source.sum
	}
	paths, complete := pl.paths.expectedResults(pl.line, item)
	if x.sameWork {
		paths = withPathsOf(paths, e.results)
	}
	x.complete = complete
	if e.state == stateDone {
		x.complete = pl.sorter.exist(ctx, item, e.results)
	}
	date := source.Stamp
	if item.Row != nil {
		date = Stamp{Modified: max(pl.line.Newest, pl.scanner.stampOfRow(item.Row).newest)}
	}
	for _, path := range paths {
		r := pl.owners.find(ctx, e.path, path)
		r.fresh = r.notBefore(date)
		x.results = append(x.results, r)
	}
	s.results = x.results
	s.Action, s.Why = decide(x, pl.cfg.Force, pl.cfg.RetryFailed)
	mayBeOurs := s.Action == Adopt || s.Action == Refuse
	if mayBeOurs && pl.claimOutside(ctx, item, x.results, s.Action == Adopt) {
		x.wasMadeOutside = true
		s.Action, s.Why = decide(x, pl.cfg.Force, pl.cfg.RetryFailed)
	}
	if item.Lack != "" {
		s.Action, s.Why = Refuse, item.Lack
	}
	pl.refuseRowInPlace(s)
	pl.scanner.checkSendable(s)
	pl.noteSecondPass(s, &e, redo)
	return s
}

// review checks the results that a plan would keep or adopt. With Force, it lets the doubtful ones run again.
func (pl *planner) review(ctx context.Context) error {
	questioned := task.Map(pl.sorter.suspects, func(item Item) *Step {
		return &Step{Item: item, Action: Question, source: pl.record.get(pl.paths.rel(item.Path)).content}
	})
	if err := pl.reviewer.checkAll(ctx, slices.Concat(questioned, pl.plan.With(Keep, Adopt))); err != nil {
		return err
	}
	questioned = slices.DeleteFunc(questioned, func(s *Step) bool { return !s.isInDoubt() })
	pl.plan.Current -= len(questioned)
	pl.plan.Steps = append(pl.plan.Steps, questioned...)
	for i, s := range pl.plan.Steps {
		if s.verdict.IsAboutResult() && pl.cfg.redoesDoubtful() {
			pl.owners.load()
			pl.plan.Steps[i] = pl.look(ctx, s.Item, true)
			pl.plan.Steps[i].redone = s
		}
	}
	return pl.reviewer.reviewOrphans(ctx)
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

// refuseUndeliverable avoids making results that cannot be written to their folder.
func (pl *planner) refuseUndeliverable() {
	if pl.cfg.DryRun {
		return
	}
	errs := map[string]error{}
	for _, s := range pl.plan.With(Start) {
		for _, r := range s.results {
			dir := filepath.Dir(pl.paths.abs(r.path))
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
func (pl *planner) separate() {
	if len(pl.plan.Steps) == 0 {
		return
	}
	isItem := pl.paths.itemPaths(pl.line)
	expectedBy := newByFile[*Step](pl.paths.spellings) // only the results that exist
	for _, s := range pl.plan.Steps {
		for _, r := range s.results {
			if r.origin != absent && r.origin != theSource {
				expectedBy.add(r.path, s)
			}
		}
	}
	claimed := newByFile[*Step](pl.paths.spellings)
	for _, s := range pl.plan.Steps {
		// The results of other lines count too, or two lines in one folder would feed each other for ever.
		isOtherItem := func(e *entry) bool { return e.path != s.source.path && isItem[e.path] }
		if slices.ContainsFunc(pl.owners.byResult.find(s.source.path), isOtherItem) {
			s.Action, s.Why = LeaveOut, ""
		} else if len(expectedBy.find(s.source.path)) > 0 {
			s.Action, s.Why = LeaveOut, "it has the name of another item's result"
		}
		pl.claimResults(s, claimed)
	}
}

// claimResults refuses a step if an earlier one has claimed one of its results, unless the two have shared that result before.
func (pl *planner) claimResults(s *Step, claimed byFile[*Step]) {
	had := pl.record.get(s.source.path).results
	for _, r := range s.results {
		if s.Action != Start && s.Action != Adopt {
			return
		}
		others := claimed.find(r.path)
		switch {
		case len(others) == 0:
			claimed.add(r.path, s)
		case others[0] != s && len(pl.paths.at(r.path, had)) == 0:
			r.origin, r.other = taken, others[0].source.path
			r.rival = others[0].Row
			s.Action, s.Why = Refuse, r.obstacle(pl.cfg.Force)
		}
	}
}
