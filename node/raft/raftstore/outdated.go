package raftstore

import (
	"errors"
	"fmt"
	"slices"

	"github.com/hashicorp/raft"

	"lanjobs/node/raft/boltfile"
)

// When Raft installs a snapshot, it keeps entries that were never committed. It would later pass them on as committed ones. The transport
// deletes those beneath the snapshot at once, but a crash or an older release may have left them.

// DropOutdated deletes the entries that do not belong to the history of the snapshots. Call it before Raft starts, which remembers where
// its log ends.
func (s *Stores) DropOutdated() error {
	err := boltfile.Guard(func() error {
		first, err := s.Store.FirstIndex()
		if err != nil || first == 0 {
			return err
		}
		last, err := s.Unwatched().lastOutdated()
		if s.contiguousFrom > 0 {
			last = max(last, s.contiguousFrom-1) // only an installed snapshot leaves a gap
		}
		if err != nil || last < first {
			return err
		}
		s.sizes = slices.DeleteFunc(s.sizes, func(e EntrySize) bool { return e.Index <= last })
		return s.Store.DeleteRange(first, last)
	})
	if err != nil {
		return fmt.Errorf("delete the log entries that a snapshot has replaced: %w", err)
	}
	return nil
}

// lastOutdated returns the index up to which the snapshots have replaced the log, or 0.
func (s *Stores) lastOutdated() (uint64, error) {
	newestFirst, err := s.Snapshots.List()
	if err != nil || len(newestFirst) == 0 {
		return 0, err
	}
	if s.endsBeforeTerm(newestFirst[0].Term) {
		return s.LastLogIndex(), nil
	}
	for _, snapshot := range newestFirst {
		if s.lacksLastEntryOf(snapshot) {
			return snapshot.Index, nil
		}
	}
	return 0, nil
}

// endsBeforeTerm reports whether the log's last entry is of an earlier term. Terms never fall, so no entry of such a log can follow a
// snapshot of this term.
func (s *Stores) endsBeforeTerm(term uint64) bool {
	last, err := s.termAt(s.LastLogIndex())
	return err == nil && last < term
}

// lacksLastEntryOf reports whether the log does not lead up to a snapshot. An entry that cannot be read proves nothing.
func (s *Stores) lacksLastEntryOf(snapshot *raft.SnapshotMeta) bool {
	term, err := s.termAt(snapshot.Index)
	if err != nil {
		return errors.Is(err, raft.ErrLogNotFound)
	}
	return term != snapshot.Term
}

func (s *Stores) termAt(index uint64) (uint64, error) {
	var e raft.Log
	err := boltfile.Guard(func() error { return s.Store.GetLog(index, &e) })
	return e.Term, err
}
