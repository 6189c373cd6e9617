package consensus

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"lanjobs/node/raft/raftstore"
)

// logLimits bounds Raft's log in bytes. Raft itself only counts entries, and one entry may have a hundred bytes or many megabytes.
type logLimits struct {
	cache int64 // of the newest entries, in memory
	// The log keeps as many bytes as the snapshot has, but within these limits. A slow member therefore needs a second snapshot only if the
	// cluster has written more than the first one while that was sent.
	leastKept, mostKept int64
}

var defaultLogLimits = logLimits{cache: 4 << 20, leastKept: 32 << 20, mostKept: 128 << 20}

// kept returns how many bytes of entries stay after a snapshot of the given size.
func (l logLimits) kept(snapshot int64) int64 { return min(max(snapshot, l.leastKept), l.mostKept) }

// growth returns by how many bytes the log may grow after a snapshot of the given size, until the next one is taken.
func (l logLimits) growth(snapshot int64) int64 { return max(l.kept(snapshot)/2, l.leastKept) }

// boundedLog is a raft.LogStore that caches its newest entries, and takes a snapshot and drops its oldest entries when it has grown too
// large.
type boundedLog struct {
	raft.LogStore
	limits    logLimits
	snapshots raft.SnapshotStore
	log       hclog.Logger
	raft      atomic.Pointer[raft.Raft] // nil until Raft has started

	mu     sync.Mutex // not held while the disk is used
	stored entrySizes
	cached entryCache
	trimAt int64 // the size at which the next trim begins
	busy   bool  // a trim is running
}

func newBoundedLog(stores *raftstore.Stores, limits logLimits, log hclog.Logger) *boundedLog {
	l := &boundedLog{LogStore: stores.Store, limits: limits, snapshots: stores.Snapshots, log: log}
	for _, e := range stores.TakeSizes() {
		l.stored.add(e)
	}
	size := l.newestSnapshot().Size
	l.trimAt = limits.kept(size) + limits.growth(size)
	return l
}

// GetLog implements raft.LogStore.
func (l *boundedLog) GetLog(index uint64, into *raft.Log) error {
	l.mu.Lock()
	e := l.cached.get(index)
	l.mu.Unlock()
	if e == nil {
		return l.LogStore.GetLog(index, into)
	}
	*into = *e
	return nil
}

// StoreLog implements raft.LogStore.
func (l *boundedLog) StoreLog(e *raft.Log) error { return l.StoreLogs([]*raft.Log{e}) }

// StoreLogs implements raft.LogStore.
func (l *boundedLog) StoreLogs(entries []*raft.Log) error {
	if err := l.LogStore.StoreLogs(entries); err != nil {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, e := range entries {
		l.stored.add(raftstore.EntrySize{Index: e.Index, Bytes: sizeOf(e)})
		l.cached.add(e, l.limits.cache)
	}
	if r := l.raft.Load(); r != nil && l.trimIsDue(r.AppliedIndex()) {
		l.busy = true
		go l.trim(r) // ends when Raft does
	}
	return nil
}

// trimIsDue reports whether the log is too large, and a snapshot could replace its old entries. The caller holds mu.
func (l *boundedLog) trimIsDue(applied uint64) bool {
	return !l.busy && l.stored.bytes > l.trimAt && applied > l.stored.before(l.trimAt)
}

// DeleteRange implements raft.LogStore.
func (l *boundedLog) DeleteRange(first, last uint64) error {
	l.mu.Lock()
	l.cached = entryCache{}
	l.mu.Unlock()
	if err := l.LogStore.DeleteRange(first, last); err != nil {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.stored.remove(first, last)
	return nil
}

// trim takes snapshots and drops old entries until the log is within its limit, or until that fails.
func (l *boundedLog) trim(r *raft.Raft) {
	for again := true; again; {
		l.mu.Lock()
		before := l.stored.bytes
		l.mu.Unlock()
		err := r.Snapshot().Error()
		snapshot := l.newestSnapshot()
		kept, growth := l.limits.kept(snapshot.Size), l.limits.growth(snapshot.Size)
		if err == nil {
			err = l.dropOld(min(snapshot.Index, r.AppliedIndex()), kept) // a failed installation can leave a newer snapshot
		}
		if err != nil && r.State() != raft.Shutdown && !errors.Is(err, raft.ErrNothingNewToSnapshot) {
			l.log.Warn("cannot shorten the log", "error", err)
		}
		l.mu.Lock()
		l.trimAt = kept + growth
		again = err == nil && l.stored.bytes > l.trimAt && l.stored.bytes < before
		if !again && l.stored.bytes > l.trimAt { // the entries are not applied yet, or the disk is full: do not try again at each entry
			l.trimAt = l.stored.bytes + growth
		}
		l.busy = again
		l.mu.Unlock()
	}
}

// dropOld deletes the entries that a snapshot up to index contains, except the newest so many bytes of the log.
func (l *boundedLog) dropOld(index uint64, kept int64) error {
	l.mu.Lock()
	last := min(l.stored.before(kept), index)
	l.mu.Unlock()
	first, err := l.FirstIndex()
	if err == nil && first > 0 && first <= last {
		err = l.DeleteRange(first, last)
	}
	if err != nil {
		return fmt.Errorf("delete the entries up to %d: %w", last, err)
	}
	return nil
}

// newestSnapshot describes the newest snapshot. Its index is 0 if there is none, or if the snapshots cannot be listed.
func (l *boundedLog) newestSnapshot() raft.SnapshotMeta {
	if list, err := l.snapshots.List(); err == nil && len(list) > 0 {
		return *list[0]
	}
	return raft.SnapshotMeta{}
}

// sizeOf returns about how many bytes an entry takes, with its index, term and time.
func sizeOf(e *raft.Log) int64 { return int64(len(e.Data)) + 100 }

// entrySizes has the size of each entry of a log, in the order of their indexes.
type entrySizes struct {
	list  []raftstore.EntrySize
	bytes int64
}

// add notes an entry. It may replace one with the same index.
func (s *entrySizes) add(e raftstore.EntrySize) {
	s.remove(e.Index, e.Index)
	s.list = slices.Insert(s.list, s.find(e.Index), e)
	s.bytes += e.Bytes
}

func (s *entrySizes) remove(first, last uint64) {
	from := s.find(first)
	to := from
	for ; to < len(s.list) && s.list[to].Index <= last; to++ {
		s.bytes -= s.list[to].Bytes
	}
	s.list = slices.Delete(s.list, from, to)
}

func (s *entrySizes) find(index uint64) int {
	i, _ := slices.BinarySearchFunc(s.list, index, func(e raftstore.EntrySize, index uint64) int { return cmp.Compare(e.Index, index) })
	return i
}

// before returns the highest index that is followed by at least so many bytes, or 0.
func (s *entrySizes) before(bytes int64) uint64 {
	for _, e := range slices.Backward(s.list) {
		if bytes <= 0 {
			return e.Index
		}
		bytes -= e.Bytes
	}
	return 0
}

// entryCache holds the newest entries of a log, without gaps.
type entryCache struct {
	list  []*raft.Log
	bytes int64
}

// cachedEntries limits the number of entries in an entryCache, so that a node with small entries stays small.
const cachedEntries = 512

// add appends an entry, and drops the oldest entries above the limits.
func (c *entryCache) add(e *raft.Log, limit int64) {
	if n := len(c.list); n > 0 && c.list[n-1].Index+1 != e.Index {
		*c = entryCache{}
	}
	c.list, c.bytes = append(c.list, e), c.bytes+sizeOf(e)
	for c.bytes > limit || len(c.list) > cachedEntries {
		c.bytes -= sizeOf(c.list[0])
		c.list[0] = nil
		c.list = c.list[1:]
	}
}

// get returns an entry, or nil if it is not cached.
func (c *entryCache) get(index uint64) *raft.Log {
	if len(c.list) == 0 || index < c.list[0].Index || index-c.list[0].Index >= uint64(len(c.list)) {
		return nil
	}
	return c.list[index-c.list[0].Index]
}
