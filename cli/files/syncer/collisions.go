package syncer

import "slices"

// This file compares the steps of a plan with each other. Two items collide if one is the result of the other, or if both would make the
// same result.

// resolveCollisions sets LeaveOut for each item that is itself a result of another item, and Refuse for each item whose result path another item has
// claimed.
func (pl *planner) resolveCollisions() {
	if len(pl.plan.Steps) == 0 {
		return
	}
	isItem := pl.paths.itemPaths(pl.inv)
	expectedBy := pl.stepsByExistingResult()
	claimedBy := newPathMap[*Step](pl.paths.pathMatcher)
	for _, s := range pl.plan.Steps {
		switch {
		case pl.isResultOfOtherItem(s.source.path, isItem):
			s.Action = LeaveOut
			s.Why = ""
		case len(expectedBy.find(s.source.path)) > 0:
			s.Action = LeaveOut
			s.Why = "it has the name of another item's result"
		}
		pl.claimResults(s, claimedBy)
	}
}

// stepsByExistingResult indexes the steps by those of their result paths at which a file exists. A step's own source does not count.
func (pl *planner) stepsByExistingResult() pathMap[*Step] {
	steps := newPathMap[*Step](pl.paths.pathMatcher)
	for _, s := range pl.plan.Steps {
		for _, r := range s.results {
			if r.origin != absent && r.origin != theSource {
				steps.add(r.path, s)
			}
		}
	}
	return steps
}

// isResultOfOtherItem reports whether a manifest lists the file at path as the result of another source in isItem. The manifests of other invocations
// count too, or two invocations in one folder would process each other's results for ever.
func (pl *planner) isResultOfOtherItem(path string, isItem map[string]bool) bool {
	isOtherItem := func(e *entry) bool { return e.path != path && isItem[e.path] }
	return slices.ContainsFunc(pl.owners.byResult.find(path), isOtherItem)
}

// claimResults reserves, in claimedBy, the result paths of a step that starts or adopts. It refuses the step if another step has reserved one of the
// paths, unless the manifest already lists that path as a result of this step's item.
func (pl *planner) claimResults(s *Step, claimedBy pathMap[*Step]) {
	if s.Action != Start && s.Action != Adopt {
		return
	}
	recordedResults := pl.manifest.get(s.source.path).results
	hadBefore := func(path string) bool { return len(pl.paths.findIn(path, recordedResults)) > 0 }
	for _, r := range s.results {
		claimants := claimedBy.find(r.path)
		if len(claimants) == 0 {
			claimedBy.add(r.path, s)
			continue
		}
		owner := claimants[0]
		if owner != s && !hadBefore(r.path) {
			s.Action = Refuse
			s.Why = r.takenBy(owner).obstacle(pl.cfg.Force)
			return
		}
	}
}

// takenBy returns a copy of r that is marked as the result of the step owner.
func (r destination) takenBy(owner *Step) destination {
	r.origin = taken
	r.other = owner.source.path
	r.otherRow = owner.Row
	return r
}
