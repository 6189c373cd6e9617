package raftstore

import (
	"crypto/rand"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"lanjobs/task"
	"lanjobs/task/system/fsync"
)

// ErrLost means that the Raft store lacks entries that this node has acknowledged. Voting with such a store could undo a committed lease,
// so the node must rejoin under a new id.
var ErrLost = errors.New("this node has lost its copy of the cluster's log")

// Reason says why a Raft store cannot be used.
type Reason string

// The reasons why a Raft store cannot be used.
const (
	Missing Reason = "missing"                    // raft.db is missing or empty
	Other   Reason = "another store"              // the store belongs to another node, or was recreated
	Behind  Reason = "behind"                     // the store was replaced by an older copy
	Damaged Reason = "damaged"                    // the store is corrupt
	NoMark  Reason = "missing its raft.mark file" // raft.mark is missing, so the store cannot be verified
)

// LostError says which Raft store is unusable and why. It wraps ErrLost.
type LostError struct {
	Reason Reason
	Detail string
	Dir    string
	// BlamesDisk means that stored data has changed by itself, and that nobody has deleted or replaced a file.
	BlamesDisk bool
}

func (e *LostError) Error() string {
	return fmt.Sprintf("%v: the Raft store in %s is %s (%s)", ErrLost, e.Dir, e.Reason, e.Detail)
}

// Unwrap returns ErrLost.
func (e *LostError) Unwrap() error { return ErrLost }

func (c Config) lost(r Reason, detail string) error {
	return &LostError{Reason: r, Detail: detail, Dir: c.dir()}
}

// unreadable returns the *LostError for a store in which a read has failed.
func (c Config) unreadable(r Reason, cause error) error {
	return &LostError{Reason: r, Detail: cause.Error(), Dir: c.dir(), BlamesDisk: blamesDisk(cause)}
}

// The keys under which Raft's stable store holds the current term, the node's id and the store's own random id.
var (
	keyTerm  = []byte("CurrentTerm")
	keyNode  = []byte("lanjobs.node")
	keyStore = []byte("lanjobs.store")
)

// storeMark is the content of the file raft.mark, which reveals a replaced or outdated Raft store. It holds the store's ids, term and index
// as of the last start, snapshot or stop. The index is a committed one, because a new leader may truncate uncommitted entries.
type storeMark struct {
	Node  task.NodeID `json:"node"`
	Store string      `json:"store"`
	Term  uint64      `json:"term"`
	Index uint64      `json:"index"`
	// Generation repeats that of the store. It is 0 in the first generation, and if 0.10 or earlier has written the file.
	Generation uint64 `json:"generation,omitempty"`
}

func (c Config) markFile() string { return filepath.Join(c.DataDir, "raft.mark") }

// readMark reads raft.mark. It returns nil if the file does not exist.
func readMark(c Config) (*storeMark, error) {
	b, err := os.ReadFile(c.markFile())
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("raft store: %w", err)
	}
	var m storeMark
	if err := json.Unmarshal(b, &m); err != nil {
		return nil, c.unreadable(NoMark, fmt.Errorf("%s is not readable: %w", c.markFile(), err))
	}
	return &m, nil
}

// checkPresence detects a missing or empty raft.db, which bbolt would silently treat as a new store.
func checkPresence(c Config, mark *storeMark) (fresh bool, err error) {
	info, err := os.Stat(c.file())
	switch {
	case err == nil && info.Size() > 0:
		return false, nil
	case err != nil && !errors.Is(err, os.ErrNotExist):
		return false, fmt.Errorf("raft store: %w", err)
	case mark != nil && err != nil:
		return false, c.lost(Missing, "there is no raft.db")
	case mark != nil:
		return false, c.lost(Missing, "raft.db is empty")
	}
	// If there are snapshots but no raft.db, the term and the vote are lost (hashicorp/raft#395).
	if left, _ := fs.Glob(os.DirFS(c.dir()), "snapshots/*/meta.json"); len(left) > 0 {
		return false, c.lost(Missing, "there are snapshots but no raft.db")
	}
	return true, nil
}

// checkMark verifies a Raft store against the ids and progress in raft.mark. For a new store it creates them.
func (s *Stores) checkMark(mark *storeMark, have progress) error {
	switch {
	case mark == nil && (have.last > 0 || have.term > 0):
		return s.lost(NoMark, s.markFile()+" is missing")
	case mark == nil:
		return s.tag()
	case have.id != mark.Store:
		return s.lost(Other, fmt.Sprintf("the store has the id %q instead of %q", have.id, mark.Store))
	case have.node != string(s.Self) || mark.Node != s.Self:
		return s.lost(Other, fmt.Sprintf("the store belongs to node %q, but this is node %q", have.node, s.Self))
	case have.term < mark.Term || have.last < mark.Index:
		return s.lost(Behind, fmt.Sprintf("the store ends at term %d, index %d, but once reached term %d, index %d", have.term, have.last, mark.Term, mark.Index))
	}
	s.mark = *mark
	return s.Mark(have.term, have.snapshot)
}

// tag labels a new Raft store with its node, a random id and the cluster generation. It writes raft.mark last, so that the store
// still counts as new after a crash.
func (s *Stores) tag() error {
	mark := storeMark{Node: s.Self, Store: rand.Text()}
	err := errors.Join(s.Store.Set(keyNode, []byte(s.Self)), s.Store.Set(keyStore, []byte(mark.Store)))
	if s.Generation > 1 { // cluster generation 1 is the default; not storing it saves a disk sync
		mark.Generation = s.Generation
		err = errors.Join(err, s.Store.Set(keyGeneration, binary.BigEndian.AppendUint64(nil, s.Generation)))
	}
	// bbolt syncs its file, but not the directory entry.
	if err := errors.Join(err, fsync.Dir(s.dir())); err != nil {
		return fmt.Errorf("write the ids of the new raft store: %w", err)
	}
	return s.writeMark(mark)
}

// Mark records the current term and a committed index in raft.mark. It is called at start, at each snapshot and at a clean stop.
func (s *Stores) Mark(term, committed uint64) error {
	s.marking.Lock()
	defer s.marking.Unlock()
	m := s.mark
	m.Term, m.Index = max(m.Term, term), max(m.Index, committed)
	if m == s.mark {
		return nil
	}
	return s.writeMark(m)
}

// writeMark saves raft.mark. Once Open has returned, the caller must hold the mutex s.marking.
func (s *Stores) writeMark(m storeMark) error {
	b, err := json.Marshal(m)
	if err != nil {
		return err
	}
	if err := fsync.WriteFile(s.markFile(), b); err != nil {
		return fmt.Errorf("write raft.mark: %w", err)
	}
	s.mark = m
	return nil
}
