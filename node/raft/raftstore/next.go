package raftstore

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/hashicorp/raft"

	"lanjobs/fsm"
	"lanjobs/task/folders/datadir"
	"lanjobs/task/system/fileop"
	"lanjobs/task/system/fsync"
	"lanjobs/transport/identity"
)

// A Raft store belongs to one generation of its cluster, and identity.json says which generation this node is in. Open sets a store of an
// older generation aside, and the leader then sends the new log.
//
// A recovery prepares its new store in raft.next. Open moves that store into place if it has the node's generation. Otherwise the recovery
// was aborted, and Open deletes it.

// keyGeneration is the key under which a Raft store records its cluster generation.
var keyGeneration = []byte("lanjobs.generation")

func (c Config) nextDir() string { return filepath.Join(c.DataDir, "raft.next") }

// readyFile is written last when a recovery prepares a Raft store, and so proves that the store is complete. It holds the cluster
// generation.
const readyFile = "ready"

// adoptNext installs the Raft store that a recovery has prepared, if store and node have the same cluster generation. After a
// crash, the next Open finishes the installation.
func (c Config) adoptNext() error {
	text, err := os.ReadFile(filepath.Join(c.nextDir(), readyFile))
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("raft store: %w", err)
	}
	if generation, err := strconv.ParseUint(strings.TrimSpace(string(text)), 10, 64); err == nil && generation == c.Generation {
		if err := c.replace(Config{DataDir: c.nextDir()}); err != nil {
			return fmt.Errorf("install the raft store of the recovered cluster: %w", err)
		}
	}
	return datadir.NextRaft.Remove(c.nextDir())
}

// replace sets the current Raft store aside, and moves another store and its raft.mark into its place.
func (c Config) replace(next Config) error {
	if _, err := os.Stat(next.dir()); err == nil {
		if _, err := os.Stat(c.dir()); err == nil {
			if _, err := SetAside(c.DataDir); err != nil {
				return err
			}
		}
		if err := fileop.Rename(next.dir(), c.dir()); err != nil {
			return err
		}
	}
	if err := fileop.Rename(next.markFile(), c.markFile()); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return fsync.Dir(c.DataDir)
}

var errEarlier = errors.New("the raft store was written before the cluster was last recovered or restored")

// checkGeneration returns an error if the Raft store and this node belong to different cluster generations.
func (s *Stores) checkGeneration(mark *storeMark) error {
	tag, tagErr := optional(s.Store.Get(keyGeneration))
	id, idErr := optional(s.Store.Get(keyStore))
	if err := errors.Join(tagErr, idErr); err != nil {
		return s.unreadable(Damaged, err)
	}
	has := uint64(1)
	if len(tag) == 8 {
		has = max(binary.BigEndian.Uint64(tag), 1)
	}
	want := max(s.Generation, 1)
	wasCurrent := mark != nil && mark.Store == string(id) && mark.Generation == want
	switch {
	case has != want && wasCurrent:
		return s.unreadable(Damaged, errors.New("its generation has changed on the disk"))
	case has < want:
		return errEarlier
	case has > want:
		return s.lost(Other, fmt.Sprintf("the store belongs to generation %d, but this node is in generation %d", identity.GenerationNumber(has), identity.GenerationNumber(want)))
	}
	return nil
}

// WriteNext prepares the Raft store with which a stopped node continues after a recovery or restore. The store holds the state h,
// with this node as the only voter. It takes effect once identity.json has the new cluster generation.
func WriteNext(c Config, h *History) error {
	next := c
	next.DataDir = c.nextDir()
	err := datadir.NextRaft.Remove(next.DataDir)
	if err == nil {
		err = next.write(h)
	}
	if err == nil {
		err = errors.Join(fsync.WriteFile(filepath.Join(next.DataDir, readyFile), strconv.AppendUint(nil, c.Generation, 10)), fsync.Dir(c.DataDir))
	}
	if err != nil {
		return fmt.Errorf("prepare the raft store of the recovered cluster: %w", errors.Join(err, datadir.NextRaft.Remove(next.DataDir)))
	}
	return nil
}

// write creates a Raft store that contains only a snapshot of the given state.
func (c Config) write(h *History) (err error) {
	s, err := Open(c)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	self := raft.Configuration{Servers: []raft.Server{{Suffrage: raft.Voter, ID: raft.ServerID(s.Self), Address: raft.ServerAddress(s.Self)}}}
	_, trans := raft.NewInmemTransport(raft.ServerAddress(s.Self)) // Raft needs a transport only to encode the snapshot's peer list
	term := h.Term + 1
	sink, err := s.Snapshots.Create(raft.SnapshotVersionMax, h.Index, term, self, h.Index, trans)
	if err != nil {
		return err
	}
	if err := (Snapshot{h.State.Snapshot()}).Persist(sink); err != nil {
		return err
	}
	return s.Store.SetUint64(keyTerm, term)
}

// Snapshot implements raft.FSMSnapshot.
type Snapshot struct{ *fsm.Snapshot }

// Persist writes a snapshot of the ledger to Raft's sink. It cancels the sink if that fails.
func (s Snapshot) Persist(sink raft.SnapshotSink) error {
	if err := s.Write(sink); err != nil {
		_ = sink.Cancel() // the write error matters more than an error from Cancel
		return err
	}
	return sink.Close()
}

// Release implements raft.FSMSnapshot.
func (s Snapshot) Release() {}
