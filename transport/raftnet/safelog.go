package raftnet

import (
	"fmt"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"lanjobs/task/system/async"
)

// rewriteEvery is the wait before a failed step of a replacement is tried again.
const rewriteEvery = time.Second

// safeLog is the log as Raft sees it. It keeps that view right when a write or a deletion fails, even if the failed call has taken effect.
//
//   - Discarded entries cannot be read, and nothing is written until they are deleted.
//   - A replacement of conflicting entries does not fail. It waits for the disk.
//
// Other writes and deletions return their errors, so that a leader steps down, and an only machine goes on answering.
type safeLog struct {
	raft.LogStore
	t *Transport

	// The discarded entries lie at the two ends of the log. 0 means that there are none at that end.
	outdatedUpTo    atomic.Uint64 // a snapshot has replaced them
	unconfirmedFrom atomic.Uint64 // a failed write may have left them

	changing    async.Turn  // held while discarded entries are deleted, and during the write that follows
	isReplacing atomic.Bool // Raft has deleted conflicting entries, and its next write replaces them
}

// WatchLog returns the log that Raft must use. Its entries up to the index outdated are discarded, which may be 0. Its writes end a rest,
// because a new entry would otherwise wait for the next request.
func (t *Transport) WatchLog(log raft.LogStore, outdated uint64) raft.LogStore {
	safe := &safeLog{LogStore: log, t: t}
	safe.discardUpTo(outdated)
	t.log.Store(safe)
	return safe
}

// discardUpTo hides the entries up to an index from Raft. It does not use the disk, so it can neither fail nor hang.
func (l *safeLog) discardUpTo(index uint64) {
	for {
		old := l.outdatedUpTo.Load()
		if l.outdatedUpTo.CompareAndSwap(old, max(old, index)) {
			return
		}
	}
}

func (l *safeLog) isDiscarded(index uint64) bool {
	unconfirmed := l.unconfirmedFrom.Load()
	isUnconfirmed := unconfirmed > 0 && index >= unconfirmed
	return isUnconfirmed || index <= l.outdatedUpTo.Load()
}

// GetLog implements raft.LogStore. In place of a discarded entry, a leader sends its snapshot.
func (l *safeLog) GetLog(index uint64, into *raft.Log) error {
	if l.isDiscarded(index) {
		return raft.ErrLogNotFound
	}
	return l.LogStore.GetLog(index, into)
}

// LastIndex implements raft.LogStore. At its start, Raft reads that entry. Later it only decides by it whether to take a snapshot.
func (l *safeLog) LastIndex() (uint64, error) {
	last, err := l.LogStore.LastIndex()
	if last <= l.outdatedUpTo.Load() {
		return 0, err
	}
	return last, err
}

// StoreLog implements raft.LogStore.
func (l *safeLog) StoreLog(e *raft.Log) error { return l.StoreLogs([]*raft.Log{e}) }

// StoreLogs implements raft.LogStore.
func (l *safeLog) StoreLogs(entries []*raft.Log) error {
	l.t.resume()
	write := func() error {
		err := l.LogStore.StoreLogs(entries)
		if err != nil {
			l.unconfirmedFrom.Store(entries[0].Index)
		}
		return err
	}
	if l.isReplacing.Swap(false) {
		return l.insist(write)
	}
	return l.change(write)
}

// DeleteRange implements raft.LogStore.
func (l *safeLog) DeleteRange(first, last uint64) error {
	deletion := func() error { return l.LogStore.DeleteRange(first, last) }
	if l.isCommitted(last) { // Raft shortens its log after a snapshot
		return deletion()
	}
	l.isReplacing.Store(true)
	return l.insist(deletion)
}

// isCommitted reports whether Raft knows an index to be committed. A snapshot raises only its applied index.
func (l *safeLog) isCommitted(index uint64) bool {
	r := l.t.rest.raft.Load()
	return r != nil && index <= max(r.CommitIndex(), r.AppliedIndex())
}

// insist repeats a step of a replacement until it succeeds, or the transport is closed. After an error, Raft would keep the index and term
// of a last entry that is gone. This blocks Raft's main loop, so the node neither applies, votes nor leads meanwhile.
func (l *safeLog) insist(step func() error) error {
	err := l.change(step)
	if err != nil {
		l.t.layer.Log.Warn("cannot replace outdated log entries, so this node waits for its disk", "error", err)
	}
	for err != nil && async.Sleep(l.t.closed, l.t.layer.Clock, rewriteEvery) {
		err = l.change(step)
	}
	return err
}

// change deletes the discarded entries, and then calls step. Among newer entries, a start could no longer recognize them.
func (l *safeLog) change(step func() error) error {
	l.changing.Lock()
	defer l.changing.Unlock()
	if err := l.deleteUnconfirmed(); err != nil {
		return fmt.Errorf("delete the entries of a failed write: %w", err)
	}
	if err := l.deleteOutdated(); err != nil {
		return fmt.Errorf("delete the entries that a snapshot has replaced: %w", err)
	}
	return step()
}

// deleteDiscarded deletes the discarded entries without waiting for the next write.
func (l *safeLog) deleteDiscarded() error {
	return l.change(func() error { return nil })
}

func (l *safeLog) deleteUnconfirmed() error {
	first := l.unconfirmedFrom.Load()
	if first == 0 {
		return nil
	}
	last, err := l.LogStore.LastIndex()
	if err == nil && first <= last {
		err = l.LogStore.DeleteRange(first, last)
	}
	if err == nil {
		l.unconfirmedFrom.Store(0)
	}
	return err
}

func (l *safeLog) deleteOutdated() error {
	last := l.outdatedUpTo.Load()
	if last == 0 {
		return nil
	}
	first, err := l.LogStore.FirstIndex()
	if err == nil && first > 0 && first <= last {
		err = l.LogStore.DeleteRange(first, last)
	}
	if err == nil {
		l.outdatedUpTo.CompareAndSwap(last, 0) // a newer snapshot may have raised it meanwhile
	}
	return err
}
