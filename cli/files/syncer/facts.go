package syncer

import (
	"context"
	"errors"
	"io/fs"
	"slices"

	"lanjobs/task/folders/replaced"
)

// This file plans one item by itself. It compares the item's source and results with its entry in the record. That gives the facts from
// which decide chooses an action.

// planItem returns the step of an item. redo means that its results are in doubt, and are to be made again.
func (pl *planner) planItem(ctx context.Context, item Item, redo bool) *Step {
	path := pl.paths.rel(item.Path)
	if item.isRowWithLack() {
		row := content{path: path, Stamp: pl.scanner.stampOfRow(item.Row).Stamp}
		return &Step{Item: item, Action: Refuse, Why: item.Lack, source: row}
	}
	source, err := pl.scanner.sourceAt(path)
	s := &Step{Item: item, Action: LeaveOut, source: content{path: path, Stamp: source.Stamp}}
	if pl.owners.isOwnResult(path) || errors.Is(err, fs.ErrNotExist) {
		return s
	}
	isListedByAccident := isKept(path) && !slices.ContainsFunc(pl.line.Dirs, isKept)
	if isListedByAccident {
		s.Why = "it is an earlier result. To work on it, move it out of " + replaced.DirName
		return s
	}

	recorded := pl.record.get(path)
	pl.upgradeStamp(item, &recorded, source)
	if pl.needsChecksum(&recorded, source) {
		s.source.sum = source.checksum(ctx)
	}
	s.wasRewritten = recorded.work == rewrittenWork

	x := pl.gatherFacts(ctx, s, &recorded, source)
	x.redo = redo
	s.results = x.results
	s.Action, s.Why = pl.chooseAction(ctx, item, x)

	pl.refuseRowInPlace(s)
	pl.scanner.checkSendable(s)
	pl.noteSecondPass(s, &recorded, redo)
	return s
}

// upgradeStamp replaces a stamp that version 0.8.0 has computed in another way, so that an unchanged row does not run again.
func (pl *planner) upgradeStamp(item Item, recorded *entry, source *file) {
	if !recorded.Same(source.Stamp) && pl.scanner.hasJoinedStamp(item, recorded) {
		recorded.Stamp = source.Stamp
		pl.record.put(*recorded)
	}
}

// needsChecksum reports whether the size and date of a source say too little, so that it must be read.
func (pl *planner) needsChecksum(recorded *entry, source *file) bool {
	onlyDateDiffers := recorded.sum != "" && recorded.Size == source.Size && !recorded.Same(source.Stamp)
	mayBeResultInPlace := len(pl.owners.processed) > 0
	return onlyDateDiffers || mayBeResultInPlace
}

// gatherFacts compares the work, the source and the results of a step with its entry in the record.
func (pl *planner) gatherFacts(ctx context.Context, s *Step, recorded *entry, source *file) facts {
	x := facts{
		state:       recorded.state,
		hasJob:      recorded.job != "",
		isReopened:  pl.record.reopened[recorded.path],
		isRow:       s.Row != nil,
		lacksAnswer: pl.store.lacksAnswer(pl.line, recorded),
		isAlwaysDue: pl.line.IsAlwaysDue,
	}
	x.wasDisturbed = recorded.hasUnknownWork() || (x.hasJob && pl.line.wasDisturbed(recorded))
	x.sameWork = !x.wasDisturbed && pl.owners.isWorkOf(pl.line, s.Item, recorded.work)
	x.passed = pl.owners.hasPassed(pl.line, s.Item, s.source.sum)
	x.sameSource = pl.isSameSource(ctx, s, recorded, source)

	paths, complete := pl.paths.expectedResults(pl.line, s.Item)
	if x.sameWork {
		paths = withPathsOf(paths, recorded.results)
	}
	x.complete = complete
	if recorded.state == stateDone {
		x.complete = pl.sorter.exist(ctx, s.Item, recorded.results)
	}
	x.results = pl.findResults(ctx, recorded.path, paths, pl.dateOfInputs(s.Item, source))
	return x
}

// isSameSource reports whether the source of a step counts as unchanged since it was recorded.
func (pl *planner) isSameSource(ctx context.Context, s *Step, recorded *entry, source *file) bool {
	switch {
	case recorded.job != "":
		return pl.scanner.isAsSent(ctx, recorded)
	case recorded.state == stateFailed:
		isUntouched := recorded.Stamp == source.Stamp // stricter than Same: any change may be the fix, even chmod
		return isUntouched || recorded.isReplacedByResult(ctx, source)
	default:
		hasSameChecksum := recorded.sum != "" && recorded.sum == s.source.sum
		return recorded.Same(source.Stamp) || hasSameChecksum
	}
}

// dateOfInputs returns a stamp with the date of an item's source. For a row, that is the date of its newest input.
func (pl *planner) dateOfInputs(item Item, source *file) Stamp {
	if item.Row == nil {
		return source.Stamp
	}
	return Stamp{Modified: max(pl.line.Newest, pl.scanner.stampOfRow(item.Row).newest)}
}

// findResults returns what is in the place of each result of a source, and whether it is as new as the inputs.
func (pl *planner) findResults(ctx context.Context, sourcePath string, resultPaths []string, inputs Stamp) []found {
	var results []found
	for _, path := range resultPaths {
		r := pl.owners.find(ctx, sourcePath, path)
		r.fresh = r.notBefore(inputs)
		results = append(results, r)
	}
	return results
}

// chooseAction returns what happens to an item, and why. A file that would be adopted, or that is in the way, may come from a job that the
// record does not know. claimOutside then marks it as ours, in the record and in x.results, and the decision is made again.
func (pl *planner) chooseAction(ctx context.Context, item Item, x facts) (Action, string) {
	action, why := decide(x, pl.cfg.Force, pl.cfg.RetryFailed)
	if action == Adopt || action == Refuse {
		x.wasMadeOutside = pl.claimOutside(ctx, item, x.results, action == Adopt)
	}
	if x.wasMadeOutside {
		action, why = decide(x, pl.cfg.Force, pl.cfg.RetryFailed)
	}
	if item.Lack != "" {
		return Refuse, item.Lack
	}
	return action, why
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
