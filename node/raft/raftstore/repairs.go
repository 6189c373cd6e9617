package raftstore

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"sync"

	"lanjobs/task/system/async"
	"lanjobs/task/system/fsync"
)

// A repair hides the one early sign of a dying disk. So each is noted in a file until the node has told its leader, which may be several
// starts later.

// repairNote is the content of the file repairs in Raft's folder.
type repairNote struct {
	Made     int `json:"made"`
	Reported int `json:"reported"`
	// Covered is the index of the snapshot that has replaced damaged entries. They stay in the log, and must not count at each read.
	Covered uint64 `json:"covered,omitempty"`
}

// Repairs counts the repairs of a store after damage, and how many of them the leader knows.
type Repairs struct {
	cfg  Config
	news chan struct{} // holds one signal for any number of repairs

	mu   sync.Mutex
	note repairNote
}

// ReadRepairs returns the repairs of a store. A file that cannot be read counts as empty.
func ReadRepairs(cfg Config) *Repairs {
	r := &Repairs{cfg: cfg, news: make(chan struct{}, 1)}
	content, _ := os.ReadFile(r.file())
	_ = json.Unmarshal(content, &r.note)
	return r
}

func (r *Repairs) file() string { return filepath.Join(r.cfg.dir(), "repairs") }

// Add notes a repair.
func (r *Repairs) Add() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.add()
}

// addCovered notes that a snapshot replaces a damaged entry, unless an earlier repair has covered that entry.
func (r *Repairs) addCovered(entry, snapshot uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if entry > r.note.Covered {
		r.note.Covered = snapshot
		r.add()
	}
}

// AddRescue notes that the damage which DamageFound has reported is replaced by the newest snapshot.
func (s *Stores) AddRescue() {
	snapshot := s.snapshotIndex()
	r := s.Repairs
	r.mu.Lock()
	defer r.mu.Unlock()
	r.note.Covered = max(r.note.Covered, snapshot)
	r.add()
}

// add notes a repair. The caller holds mu.
func (r *Repairs) add() {
	r.note.Made++
	r.save()
	async.Wake(r.news)
}

// News returns a channel that receives after a repair.
func (r *Repairs) News() <-chan struct{} { return r.news }

// Unreported returns the number of the newest repair if the leader does not know it, and otherwise 0.
func (r *Repairs) Unreported() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.note.Made > r.note.Reported {
		return r.note.Made
	}
	return 0
}

// SetReported notes that the leader knows the repairs up to a number.
func (r *Repairs) SetReported(number int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.note.Reported = number
	r.save()
}

// save only logs an error, because a repair must not fail for its note. The caller holds mu.
func (r *Repairs) save() {
	content, _ := json.Marshal(r.note) // numbers always encode
	err := os.MkdirAll(r.cfg.dir(), 0o700)
	if err == nil {
		err = fsync.WriteFile(r.file(), content)
	}
	if err != nil {
		r.cfg.Log.Warn("cannot note the repair of the cluster's log", "error", err)
	}
}

// errSnapshotMissing means that the log is intact, but needs a snapshot that is gone.
var errSnapshotMissing = errors.New("a snapshot is missing")

// blamesDisk reports whether an error in reading a store is a sign of a bad disk. A person may have deleted a file, or changed its owner.
func blamesDisk(err error) bool {
	return !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, fs.ErrPermission) && !errors.Is(err, errSnapshotMissing)
}
