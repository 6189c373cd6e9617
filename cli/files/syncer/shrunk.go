package syncer

import (
	"cmp"
	"fmt"

	"lanjobs/node/files/filestore"
)

// An interrupted copy leaves a result that is smaller than the manifest says, and so do many edits. Only the user can tell them apart,
// so such a result is in doubt, and --force does not replace it.

// hasShrunk reports whether a result of an entry, at an absolute path, is smaller than recorded, but not empty. A Checker judges by the content
// instead. After work in place, a smaller file is a changed source. A file that another command has delivered in place with this size is whole.
func (inv *Invocation) hasShrunk(e *entry, result snapshot, path string, sizeNow int64) bool {
	if inv.Checker != nil || sizeNow == 0 || sizeNow >= result.Size {
		return false
	}
	_, isInPlace := e.inPlaceResult()
	receipt := inv.receiptAt(path)
	isDeliveredSo := receipt.IsInPlace && receipt.Size == sizeNow
	return !isInPlace && !isDeliveredSo
}

// asAcceptedEdit returns a result with the size of the edited file, but not with its checksum. So the file is no longer in doubt, and still counts
// as edited: only --force replaces it. A result without a checksum would match by its size alone, so it gets that of an empty file.
func (c snapshot) asAcceptedEdit(now Stamp) snapshot {
	c.Size = now.Size
	c.sum = cmp.Or(c.sum, filestore.SumOfText(""))
	return c.withChangeTag(now)
}

// checkShrunk gives a step that has no other doubt a Shrunk doubt, if one of its results has shrunk.
func (rv *reviewer) checkShrunk(s *Step, e *entry, results []snapshot) {
	if s.verdict.Kind != NoDoubt || rv.plan.inv.Checker != nil {
		return
	}
	for _, r := range results {
		path := rv.paths.abs(r.path)
		now, err := StampOf(path)
		if err == nil && rv.plan.inv.hasShrunk(e, r, path, now.Size) {
			s.verdict.Doubt = Doubt{Shrunk, fmt.Sprintf("has shrunk from %d to %d bytes", r.Size, now.Size)}
			s.doubted = path
			return
		}
	}
}
