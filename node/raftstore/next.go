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
	"lanjobs/transport/identity"
)

// A store belongs to one history of its cluster (identity.GenerationNumber). identity.json decides which history counts for this machine;
// Open brings the store in line with it:
//
//	the store is of an earlier history, and raft.next does not exist    the store is set aside; the others send the log
//	the store is of an earlier history, and raft.next is of this one    raft.next takes its place: a recovery
//	raft.next is of any other history                                   it is deleted: a recovery that was never begun

// keyGeneration is the key of the store's generation; a store without it is of the first.
var keyGeneration = []byte("lanjobs.generation")

func (c Config) nextDir() string { return filepath.Join(c.DataDir, "raft.next") }

// readyFile holds the generation of a prepared history. It is written last, so the history is complete if it exists.
const readyFile = "ready"

// adoptNext replaces the store by a prepared history, if this machine belongs to it. If a crash interrupts it, the next Open finishes it.
func (c Config) adoptNext() error {
	text, err := os.ReadFile(filepath.Join(c.nextDir(), readyFile))
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("raft store: %w", err)
	}
	if generation, err := strconv.ParseUint(strings.TrimSpace(string(text)), 10, 64); err == nil && generation == c.Generation {
		if err := c.replace(Config{DataDir: c.nextDir()}); err != nil {
			return fmt.Errorf("begin the new history: %w", err)
		}
	}
	return os.RemoveAll(c.nextDir())
}

// replace moves another store with its mark to the place of this one, which is set aside.
func (c Config) replace(next Config) error {
	if _, err := os.Stat(next.dir()); err == nil {
		if _, err := os.Stat(c.dir()); err == nil {
			if _, err := SetAside(c.DataDir); err != nil {
				return err
			}
		}
		if err := os.Rename(next.dir(), c.dir()); err != nil {
			return err
		}
	}
	if err := os.Rename(next.markFile(), c.markFile()); err != nil && !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return identity.SyncDir(c.DataDir)
}

var errEarlier = errors.New("the raft store is of an earlier generation of the cluster")

// checkGeneration compares the generation of the store with that of this machine.
func (s *Stores) checkGeneration() error {
	tag, err := optional(s.Store.Get(keyGeneration))
	if err != nil {
		return s.lost(Damaged, err.Error())
	}
	has := uint64(1)
	if len(tag) == 8 {
		has = max(binary.BigEndian.Uint64(tag), 1)
	}
	switch want := max(s.Generation, 1); {
	case has < want:
		return errEarlier
	case has > want:
		return s.lost(Other, fmt.Sprintf("of generation %d, this node is of %d", identity.GenerationNumber(has), identity.GenerationNumber(want)))
	}
	return nil
}

// tagGeneration writes the generation into a new store.
func (s *Stores) tagGeneration() error {
	if s.Generation <= 1 {
		return nil
	}
	return s.Store.Set(keyGeneration, binary.BigEndian.AppendUint64(nil, s.Generation))
}

// WriteNext prepares a new history, of c.Generation, for a node that is not running. Its log begins with h, in the next term, and this node
// is the only voter. It takes effect once identity.json has the new generation.
func WriteNext(c Config, h *History) error {
	next := c
	next.DataDir = c.nextDir()
	err := os.RemoveAll(next.DataDir)
	if err == nil {
		err = next.write(h)
	}
	if err == nil {
		err = errors.Join(identity.WriteFile(filepath.Join(next.DataDir, readyFile), strconv.AppendUint(nil, c.Generation, 10)), identity.SyncDir(c.DataDir))
	}
	if err != nil {
		return fmt.Errorf("prepare a new history: %w", errors.Join(err, os.RemoveAll(next.DataDir)))
	}
	return nil
}

// write creates a store that begins with h.
func (c Config) write(h *History) error {
	s, err := Open(c)
	if err != nil {
		return err
	}
	return errors.Join(s.begin(h), s.Close())
}

// begin writes the snapshot with which an empty store starts.
func (s *Stores) begin(h *History) error {
	self := raft.Configuration{Servers: []raft.Server{{Suffrage: raft.Voter, ID: raft.ServerID(s.Self), Address: raft.ServerAddress(s.Self)}}}
	_, trans := raft.NewInmemTransport(raft.ServerAddress(s.Self)) // Create needs a transport to encode the legacy peer list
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

// Persist writes the state. It cancels the sink if that fails.
func (s Snapshot) Persist(sink raft.SnapshotSink) error {
	if err := s.Write(sink); err != nil {
		_ = sink.Cancel() // the write error is the one to return
		return err
	}
	return sink.Close()
}

// Release implements raft.FSMSnapshot.
func (s Snapshot) Release() {}
