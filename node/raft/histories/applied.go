package histories

import (
	"hash/crc32"
	"slices"

	"github.com/hashicorp/raft"

	"lanjobs/transport"
)

// This file keeps the record of the commands that a member has applied (transport.Applied), and compares two such records. A record has the
// last command and the first command of each recent term. So it can prove a split even after Raft has deleted those entries from its log.
//
// For example, two members apply the commands up to index 50 in term 2. Then one is restored from a copy that ends at index 30, and begins
// term 3 there. Its record shows that term 2 ended at 30, which contradicts the other's command 50 of term 2. The other history is the newer
// one, because it went on for longer in the common term. appliedbytes.go stores a record.

// keptTerms is how many terms a record lists. With more, it would not fit into one page. The oldest term is dropped.
const keptTerms = 100

func pointOf(e *raft.Log) transport.Point {
	return transport.Point{Index: e.Index, Term: e.Term, Sum: crc32.ChecksumIEEE(e.Data)}
}

// extended returns a copy of a record with one more command. The given record stays as it is.
func extended(record transport.Applied, e *raft.Log) transport.Applied {
	command := pointOf(e)
	beginsTerm := command.Term != record.Last.Term
	if beginsTerm {
		start := transport.TermStart{First: command, At: e.AppendedAt.UnixMilli()}
		if len(record.Terms) > 0 {
			start.After = record.Last.Index
		}
		dropped := max(len(record.Terms)+1-keptTerms, 0)
		kept := slices.Clip(record.Terms[dropped:]) // so that append copies the terms
		record.Terms = append(kept, start)
	}
	record.Last = command
	return record
}

// contradicts reports whether the terms of own prove that it has not applied the last command of other, although it has passed its index.
func contradicts(own, other transport.Applied) bool {
	command := other.Last
	ownTerm, ownTermEnd, isKnown := termAt(own, command.Index)
	if !isKnown || len(other.Terms) == 0 {
		return false
	}
	isInOwnTerm := ownTerm.First.Term == command.Term && command.Index <= ownTermEnd
	if !isInOwnTerm {
		return true
	}
	// A restored voter can use the number of a term again. The two terms then begin with different commands.
	otherTerm := other.Terms[len(other.Terms)-1]
	bothSawTheStart := ownTerm.After != 0 && otherTerm.After != 0
	return bothSawTheStart && ownTerm.First != otherTerm.First
}

// termAt returns the last term of a record that begins at or before an index, and the index of that term's last command. isKnown is false
// if the record does not reach back so far.
func termAt(record transport.Applied, index uint64) (term transport.TermStart, end uint64, isKnown bool) {
	beginsLater := func(s transport.TermStart) bool { return s.First.Index > index }
	next := slices.IndexFunc(record.Terms, beginsLater)
	switch {
	case len(record.Terms) == 0, next == 0:
		return transport.TermStart{}, 0, false
	case next < 0:
		return record.Terms[len(record.Terms)-1], record.Last.Index, true
	}
	return record.Terms[next-1], record.Terms[next].After, true
}

// IsNewer reports whether the history a has more of what happened before a restore than b. A restored machine begins a term right after
// the last command of its copy, so the history that leaves the common terms later is the newer one.
func IsNewer(a, b transport.Applied) bool {
	aLeaves := departure(a, b)
	bLeaves := departure(b, a)
	if aLeaves.After != bLeaves.After {
		return aLeaves.After > bLeaves.After
	}
	// Both leave after the same command. A history that goes on is newer than one that ends there.
	aGoesOn := aLeaves.First.Index != 0
	bGoesOn := bLeaves.First.Index != 0
	if !aGoesOn || !bGoesOn {
		return aGoesOn
	}
	return aLeaves.At < bLeaves.At // the restored machine has begun its term later
}

// departure returns where own leaves the common history: its first term that other lacks. If there is none, only After is set, to the index
// of the last command of own.
func departure(own, other transport.Applied) transport.TermStart {
	for _, start := range own.Terms {
		otherReachesBack := len(other.Terms) > 0 && start.After >= other.Terms[0].First.Index
		if otherReachesBack && !hasTerm(other, start) {
			return start
		}
	}
	return transport.TermStart{After: own.Last.Index}
}

func hasTerm(a transport.Applied, start transport.TermStart) bool {
	return slices.ContainsFunc(a.Terms, func(s transport.TermStart) bool { return s.First == start.First })
}
