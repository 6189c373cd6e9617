package raftstore

import (
	"errors"
	"fmt"
	"slices"

	"github.com/hashicorp/raft"

	"lanjobs/node/raft/boltfile"
)

// When Raft installs a snapshot, it keeps entries that were never committed. It would later pass them on as committed ones. The transport
// deletes those beneath the snapshot, but a crash, a failed deletion or an older release may have left them.

// DropOutdated deletes the entries that do not belong to the history of the snapshots, and returns the index of the last one, or 0. Call it
// before Raft starts, which remembers where its log ends. If only the deletion fails, it returns that index with the error.
func (s *Stores) DropOutdated() (dropped uint64, err error) {
	err = boltfile.Guard(func() error {
		first, err := s.Store.FirstIndex()
		if first == 0 { // the log is empty, or cannot be read
			return err
		}
		last, err := s.Unwatched().lastOutdated()
		if s.contiguousFrom > 0 {
			last = max(last, s.contiguousFrom-1) // only an installed snapshot leaves a gap
		}
		if err != nil || last < first {
			return err
		}
		dropped = last
		return s.Store.DeleteRange(first, last)
	})
	if err != nil {
		return dropped, fmt.Errorf("delete the log entries that a snapshot has replaced: %w", err)
	}
	s.sizes = slices.DeleteFunc(s.sizes, func(e EntrySize) bool { return e.Index <= dropped })
	return dropped, nil
}

// lastOutdated returns the index up to which the snapshots have replaced the log, or 0.
func (s *Stores) lastOutdated() (uint64, error) {
	snapshots, err := s.Snapshots.List()
	if err != nil {
		return 0, err
	}
	for _, snapshot := range snapshots {
		if s.hasEarlierTermAfter(snapshot) {
			return s.LastLogIndex(), nil
		}
		if s.lacksLastEntryOf(snapshot) {
			return snapshot.Index, nil
		}
	}
	return 0, nil
}

// hasEarlierTermAfter reports whether all entries after a snapshot are of an earlier term. Terms never fall, so none of them was committed.
// It reads the first and the last, so that one damaged entry cannot condemn the others.
func (s *Stores) hasEarlierTermAfter(snapshot *raft.SnapshotMeta) bool {
	isEarlier := func(index uint64) bool {
		term, err := s.termAt(index)
		return err == nil && term < snapshot.Term
	}
	return isEarlier(snapshot.Index+1) && isEarlier(s.LastLogIndex())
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
