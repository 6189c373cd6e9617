package syncer

import "fmt"

// An interrupted copy leaves a result that is smaller than the manifest says, and so do many edits. Only the user can tell them apart,
// so such a result is in doubt, and --force does not replace it.

// hasShrunk reports whether a result of an entry is smaller than recorded, but not empty. A Checker judges by the content instead. After work in
// place, a smaller file is a changed source.
func (inv *Invocation) hasShrunk(e *entry, result snapshot, sizeNow int64) bool {
	if inv.Checker != nil || sizeNow == 0 || sizeNow >= result.Size {
		return false
	}
	_, isInPlace := e.inPlaceResult()
	return !isInPlace
}

// checkShrunk gives a step that has no other doubt a Shrunk doubt, if one of its results has shrunk.
func (rv *reviewer) checkShrunk(s *Step, e *entry, results []snapshot) {
	if s.verdict.Kind != NoDoubt || rv.plan.inv.Checker != nil {
		return
	}
	for _, r := range results {
		path := rv.paths.abs(r.path)
		now, err := StampOf(path)
		if err == nil && rv.plan.inv.hasShrunk(e, r, now.Size) {
			s.verdict.Doubt = Doubt{Shrunk, fmt.Sprintf("has shrunk from %d to %d bytes", r.Size, now.Size)}
			s.doubted = path
			return
		}
	}
}
