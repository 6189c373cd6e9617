package syncer

import (
	"fmt"
	"strconv"
	"strings"
)

// verdict is what a Checker has said about a source and its results. A finished entry has it as its note, which earlier releases ignore.
// They may change the results and leave the note, so a verdict holds only for the files that have its seal.
type verdict struct {
	Doubt
	seal     uint64  // 0 if nothing was checked
	accepted bool    // the user knows that the source may be cut off
	result   int     // the index of the result that is in doubt
	source   outline // of the source; while that may be cut off, of what it has been before
}

// outlasting returns what stays of a note while its item runs again.
func outlasting(note string) string { return verdict{source: parseVerdict(note).source}.String() }

// sealOf returns a number that changes with the size of a source, and with any change to some results that scanner.mark has marked.
func sealOf(sourceSize int64, results []content) uint64 {
	const prime = 1099511628211
	seal := uint64(sourceSize)
	for _, r := range results {
		seal = seal*prime + uint64(r.Touched)
	}
	return seal<<1 | 1
}

// A note is "=SEAL" and an outline. A doubt adds " KIND RESULT WHY". verdictMark keeps it apart from the digest that other notes are.
const (
	verdictMark  = "="
	acceptedMark = "+" // in place of verdictMark
)

func (v verdict) String() string {
	if v.seal == 0 && v.source.size == 0 {
		return ""
	}
	mark := verdictMark
	if v.accepted {
		mark = acceptedMark
	}
	note := mark + strconv.FormatUint(v.seal, 36) + v.source.String()
	if v.Kind == NoDoubt {
		return note
	}
	return fmt.Sprintf("%s %s %d %s", note, v.Kind, v.result, v.Why)
}

// parseVerdict returns the zero value for a note of another kind.
func parseVerdict(note string) (v verdict) {
	v.accepted = strings.HasPrefix(note, acceptedMark)
	if !v.accepted && !strings.HasPrefix(note, verdictMark) {
		return verdict{}
	}
	seal, rest, _ := strings.Cut(note[1:], " ")
	seal, source, _ := strings.Cut(seal, "/")
	v.source = parseOutline(source)
	kind, rest, _ := strings.Cut(rest, " ")
	result, why, hasDoubt := strings.Cut(rest, " ")
	v.seal, _ = strconv.ParseUint(seal, 36, 64) // a wrong seal only causes a check
	if hasDoubt {
		index, _ := strconv.ParseUint(result, 10, 16)
		v.Doubt, v.result = Doubt{DoubtKind(kind), why}, int(index)
	}
	return v
}
