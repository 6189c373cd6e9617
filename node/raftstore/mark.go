package raftstore

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/hashicorp/raft"

	"lanjobs/task"
	"lanjobs/transport/identity"
)

// ErrLost means that the store does not hold what this node once confirmed. If it voted with such a store, a committed lease could disappear,
// so it must come back as a new node.
var ErrLost = errors.New("this node has lost its copy of the cluster's log")

// Reason is what is wrong with the store.
type Reason string

// The values of Reason.
const (
	Missing Reason = "missing"          // there is none, or an empty file
	Other   Reason = "another store"    // it belongs to another node, or was recreated
	Behind  Reason = "behind"           // older than what this node once had: a copy or a backup
	Damaged Reason = "damaged"          // it cannot be read
	NoMark  Reason = "without its mark" // without the mark file, its completeness cannot be checked
)

// LostError is an ErrLost with its details.
type LostError struct {
	Reason Reason
	Detail string
	Dir    string
}

func (e *LostError) Error() string {
	return fmt.Sprintf("%v: the Raft store in %s is %s (%s)", ErrLost, e.Dir, e.Reason, e.Detail)
}

// Unwrap returns ErrLost.
func (e *LostError) Unwrap() error { return ErrLost }

func (c Config) lost(r Reason, detail string) error {
	return &LostError{Reason: r, Detail: detail, Dir: c.dir()}
}

// Keys in the stable store: Raft's own, this node's id, and an id that each store gets when it is created.
var (
	keyTerm  = []byte("CurrentTerm")
	keyNode  = []byte("lanjobs.node")
	keyStore = []byte("lanjobs.store")
)

// storeMark is the content of a file beside the Raft folder: whose store it is, and how far it had come at the last start, snapshot or stop.
// The index was committed: a new leader may roll the end of the log back, but never what is committed.
type storeMark struct {
	Node  task.NodeID `json:"node"`
	Store string      `json:"store"`
	Term  uint64      `json:"term"`
	Index uint64      `json:"index"`
}

func (c Config) markFile() string { return filepath.Join(c.DataDir, "raft.mark") }

// readMark returns nil if there is no mark.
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
		return nil, c.lost(NoMark, fmt.Sprintf("%s is not readable: %v", c.markFile(), err))
	}
	return &m, nil
}

// checkPresence looks for the file before bbolt does: bbolt silently takes an empty one for a new store.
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
	// Snapshots without a log have lost the term and the vote (raft#395).
	if left, _ := fs.Glob(os.DirFS(c.dir()), "snapshots/*/meta.json"); len(left) > 0 {
		return false, c.lost(Missing, "there are snapshots but no raft.db")
	}
	return true, nil
}

// checkMark compares a store with its mark. A new store gets its ids and a mark.
func (s *Stores) checkMark(mark *storeMark, have progress) error {
	switch {
	case mark == nil && (have.last > 0 || have.term > 0):
		return s.lost(NoMark, s.markFile()+" is missing")
	case mark == nil:
		return s.tag()
	case have.id != mark.Store:
		return s.lost(Other, fmt.Sprintf("store %q, not %q", have.id, mark.Store))
	case have.node != string(s.Self) || mark.Node != s.Self:
		return s.lost(Other, fmt.Sprintf("of node %q, this is %q", have.node, s.Self))
	case have.term < mark.Term || have.last < mark.Index:
		return s.lost(Behind, fmt.Sprintf("term %d, index %d; it once had term %d, index %d", have.term, have.last, mark.Term, mark.Index))
	}
	s.mark = *mark
	return s.Mark(have.term, have.snapshot)
}

// tag writes the ids of a new store. The mark comes last: until then an empty store counts as new.
func (s *Stores) tag() error {
	id := rand.Text()
	// bbolt syncs its file, but not the directory entry.
	if err := errors.Join(s.Store.Set(keyNode, []byte(s.Self)), s.Store.Set(keyStore, []byte(id)), s.tagGeneration(), identity.SyncDir(s.dir())); err != nil {
		return fmt.Errorf("name the new raft store: %w", err)
	}
	return s.writeMark(storeMark{Node: s.Self, Store: id})
}

// Mark stores how far the log has come: its term and an index that is committed. It is called at start, at each snapshot and at a clean stop.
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

// writeMark is called with marking held, or before Open returns.
func (s *Stores) writeMark(m storeMark) error {
	b, err := json.Marshal(m)
	if err != nil {
		return err
	}
	if err := identity.WriteFile(s.markFile(), b); err != nil {
		return fmt.Errorf("mark the raft store: %w", err)
	}
	s.mark = m
	return nil
}

// markingSnapshots marks the store at each snapshot, taken here or sent by the leader.
type markingSnapshots struct {
	raft.SnapshotStore
	stores *Stores
}

func (m markingSnapshots) Create(v raft.SnapshotVersion, index, term uint64, c raft.Configuration, cIndex uint64, t raft.Transport) (raft.SnapshotSink, error) {
	sink, err := m.SnapshotStore.Create(v, index, term, c, cIndex, t)
	if err != nil {
		return nil, err
	}
	return &markingSink{sink, func() error { return m.stores.Mark(term, index) }}, nil
}

type markingSink struct {
	raft.SnapshotSink
	mark func() error
}

func (m *markingSink) Close() error {
	if err := m.SnapshotSink.Close(); err != nil {
		return err
	}
	return m.mark()
}
