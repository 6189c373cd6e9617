package clustertest

import (
	"context"
	"hash/crc32"
	"io"
	"maps"
	"slices"
	"sync"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

// This file has the data folder of a machine: what a power cut leaves of it, and how it is copied and restored.

// writeBack is how long the system may keep a write in memory that nobody has synced.
const writeBack = 30 * time.Second

// notes implements raftstore.Notes in memory.
type notes struct {
	mu                  sync.Mutex
	applied, split      []byte
	onDisk              []byte // of applied
	writtenAt, syncedAt time.Time
}

func (n *notes) Applied() []byte {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.applied
}

func (n *notes) SetApplied(data []byte) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.writtenAt = time.Now()
	if time.Since(n.syncedAt) >= writeBack {
		n.onDisk, n.syncedAt = n.applied, time.Now()
	}
	n.applied = slices.Clone(data)
}

func (n *notes) Split() ([]byte, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.split, nil
}

func (n *notes) SetSplit(data []byte) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.split = data
	return nil
}

func (n *notes) loseUnsynced() {
	n.mu.Lock()
	defer n.mu.Unlock()
	if time.Since(n.writtenAt) < writeBack {
		n.applied = n.onDisk
	}
}

// commands has the checksum of the first command that a machine has applied at each index.
type commands struct {
	mu   sync.Mutex
	sums map[uint64]uint32
}

func (c *commands) add(e *raft.Log) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if _, has := c.sums[e.Index]; !has {
		c.sums[e.Index] = crc32.ChecksumIEEE(e.Data)
	}
}

func (c *commands) all() map[uint64]uint32 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return maps.Clone(c.sums)
}

// recordingLedger notes each command that a ledger applies.
type recordingLedger struct {
	raft.ConfigurationStore
	commands *commands
}

func (l recordingLedger) Apply(e *raft.Log) any {
	l.commands.add(e)
	return l.ConfigurationStore.Apply(e)
}

// folder is what a machine's data folder holds of Raft.
type folder struct {
	log      *raft.InmemStore
	snaps    *raft.InmemSnapshotStore
	notes    *notes
	commands *commands // only the test knows these
}

func newFolder() folder {
	return folder{raft.NewInmemStore(), raft.NewInmemSnapshotStore(), &notes{}, &commands{sums: map[uint64]uint32{}}}
}

// clone ignores errors, because stores in memory fail only for what they do not have.
func (f folder) clone() folder {
	to := newFolder()
	first, _ := f.log.FirstIndex()
	last, _ := f.log.LastIndex()
	for index := first; index <= last; index++ {
		var e raft.Log
		if f.log.GetLog(index, &e) == nil {
			_ = to.log.StoreLog(&e)
		}
	}
	for _, key := range []string{"CurrentTerm", "LastVoteTerm"} {
		number, _ := f.log.GetUint64([]byte(key))
		_ = to.log.SetUint64([]byte(key), number)
	}
	candidate, _ := f.log.Get([]byte("LastVoteCand"))
	_ = to.log.Set([]byte("LastVoteCand"), candidate)
	snapshots, _ := f.snaps.List()
	for _, s := range snapshots {
		_, content, _ := f.snaps.Open(s.ID)
		sink, _ := to.snaps.Create(s.Version, s.Index, s.Term, s.Configuration, s.ConfigurationIndex, peerEncoder{})
		_, _ = io.Copy(sink, content)
	}
	to.notes.applied = f.notes.Applied()
	to.notes.split, _ = f.notes.Split()
	to.commands.sums = f.commands.all()
	return to
}

// peerEncoder is the part of a transport that a snapshot store uses.
type peerEncoder struct{ raft.Transport }

func (peerEncoder) EncodePeer(_ raft.ServerID, addr raft.ServerAddress) []byte { return []byte(addr) }

// copyFolder returns what a snapshot of the disk would hold.
func (r *resident) copyFolder() folder {
	synctest.Wait()
	r.note("has its data folder copied")
	return r.folder.clone()
}

// restore switches the machine off, and puts a copy of its data folder back.
func (r *resident) restore(saved folder) {
	if r.activity != isOff {
		r.losePower()
	}
	r.home.event("%s has its data folder restored", r)
	r.home.restored.Store(true)
	r.folder = saved.clone()
}

// compact takes a snapshot, and deletes the entries that it holds.
func (r *resident) compact() {
	r.note("shortens its log")
	_ = r.core.Raft.Snapshot(context.Background(), time.Second) // Raft refuses during a change of the voters
	snapshots, _ := r.snaps.List()
	first, _ := r.log.FirstIndex()
	if len(snapshots) > 0 && first > 0 && first < snapshots[0].Index {
		_ = r.log.DeleteRange(first, snapshots[0].Index-1)
	}
}
