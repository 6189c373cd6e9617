package raftstore

import (
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"sync"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	berrors "go.etcd.io/bbolt/errors"

	"lanjobs/node/raft/boltfile"
	"lanjobs/task"
	"lanjobs/transport/raftnet"
)

// Backend keeps Raft's log, its term and its vote.
type Backend interface {
	raft.LogStore
	raft.StableStore
	io.Closer
}

// ErrLocked means that another process has the store open.
var ErrLocked = errors.New("the Raft store is in use by another process")

// Config identifies a node's Raft store.
type Config struct {
	DataDir string
	Self    task.NodeID
	// Generation is the node's cluster generation. Both 0 and 1 mean the first generation.
	Generation uint64
	Log        *slog.Logger
}

func (c Config) dir() string  { return filepath.Join(c.DataDir, "raft") }
func (c Config) file() string { return filepath.Join(c.dir(), "raft.db") }

// SuccessorDir returns the folder in which a node with a lost log prepares its next identity. It goes wherever that log goes.
func (c Config) SuccessorDir() string { return filepath.Join(c.dir(), "successor") }

// Stores is everything that a node's Raft keeps on disk.
type Stores struct {
	Config
	Store     Backend
	Snapshots raft.SnapshotStore
	Notes     Notes
	Repairs   *Repairs

	sizes          []EntrySize
	contiguousFrom uint64     // as in fileScan
	damage         chan error // further reports are dropped while it holds one

	marking sync.Mutex
	mark    storeMark
}

// Open opens or creates a node's Raft stores. It returns a *LostError if they are damaged or outdated. The caller must then call SetAside
// and rejoin as a new node.
func Open(cfg Config) (*Stores, error) {
	if err := cfg.adoptNext(); err != nil {
		return nil, err
	}
	s, err := open(cfg)
	if !errors.Is(err, errEarlier) {
		return s, err
	}
	aside, err := SetAside(cfg.DataDir)
	if err != nil {
		return nil, err
	}
	cfg.Log.Warn("the cluster was recovered: this machine's old log is set aside, and the others send the new one", "kept", aside)
	return open(cfg)
}

func open(cfg Config) (*Stores, error) {
	if err := os.MkdirAll(cfg.dir(), 0o700); err != nil {
		return nil, fmt.Errorf("raft store: %w", err)
	}
	mark, err := readMark(cfg)
	if err != nil {
		return nil, err
	}
	fresh, err := checkPresence(cfg, mark)
	if err != nil {
		return nil, err
	}
	repairs := ReadRepairs(cfg)
	var scan fileScan
	if !fresh {
		if scan, err = prepareFiles(cfg, repairs); err != nil {
			return nil, err
		}
	}
	store, err := openBolt(cfg.file())
	if errors.Is(err, boltfile.ErrDamaged) {
		return nil, cfg.unreadable(Damaged, err)
	}
	if err != nil {
		return nil, explainOpen(err)
	}
	s := &Stores{Config: cfg, Repairs: repairs, sizes: scan.sizes, contiguousFrom: scan.contiguousFrom, damage: make(chan error, 1)}
	s.Store = coveredLog{checksummedLog{store}, s}
	if !fresh {
		err = s.checkGeneration(mark)
	}
	if err == nil {
		err = s.openSnapshots(mark)
	}
	if err != nil {
		_ = store.Close()
		return nil, err
	}
	s.Notes = &noteFiles{dir: cfg.dir(), storeID: s.mark.Store}
	return s, nil
}

// prepareFiles checks the files of a store before they are opened for writing. It removes damage that loses nothing, and free pages.
func prepareFiles(cfg Config, repairs *Repairs) (fileScan, error) {
	scan, fault := inspect(cfg)
	if fault != nil && !errors.Is(fault, ErrLost) {
		return scan, fault
	}
	snapshot, err := cfg.setDamagedSnapshotsAside(repairs)
	if err != nil {
		return scan, err
	}
	if fault != nil {
		if shortenFile(cfg.file(), snapshot) != nil {
			return scan, fault
		}
		cfg.Log.Warn("old entries of the cluster's log are damaged, and a snapshot replaces them; check this machine's disk", "snapshot", snapshot)
		repairs.Add()
		return inspect(cfg)
	}
	if scan.bloated() {
		if err := compactFile(cfg.file()); err != nil {
			return scan, fmt.Errorf("compact the raft store: %w", err)
		}
	}
	return scan, nil
}

// openSnapshots opens the snapshot store, and then verifies the log and the snapshots against raft.mark.
func (s *Stores) openSnapshots(mark *storeMark) error {
	if err := removeUnfinishedSnapshots(s.snapshotDir()); err != nil {
		return fmt.Errorf("delete an unfinished snapshot: %w", err)
	}
	snaps, err := raft.NewFileSnapshotStoreWithLogger(s.dir(), snapshotsKept, raftnet.Logger(s.Log))
	if err != nil {
		return fmt.Errorf("open the raft snapshots: %w", err)
	}
	s.Snapshots = checkedSnapshots{snaps, s}
	have, err := readProgress(s.Store, s.Snapshots, s.contiguousFrom)
	if err != nil {
		return s.unreadable(Damaged, err)
	}
	return s.checkMark(mark, have)
}

// EntrySize says how many bytes an entry of the log takes.
type EntrySize struct {
	Index uint64
	Bytes int64
}

// TakeSizes returns the sizes of the entries that the log had when it was opened, and forgets them.
func (s *Stores) TakeSizes() (sizes []EntrySize) {
	sizes, s.sizes = s.sizes, nil
	return sizes
}

// HasLog reports whether the store has any log entry or snapshot.
func (s *Stores) HasLog() bool { return s.LastIndex() > 0 }

// Damaged returns a *LostError for stores with which Raft cannot start.
func (s *Stores) Damaged(err error) error { return s.unreadable(Damaged, err) }

// DamageFound returns a channel that tells of a damaged entry or snapshot which was read after Open. The stores must then be opened again.
func (s *Stores) DamageFound() <-chan error { return s.damage }

func (s *Stores) reportDamage(err error) {
	select {
	case s.damage <- err:
	default:
	}
}

// Close closes the log. Raft must be stopped first.
func (s *Stores) Close() error {
	err := s.Store.Close()
	if files, isOpen := s.Notes.(io.Closer); isOpen {
		err = errors.Join(err, files.Close())
	}
	return err
}

// explainOpen returns ErrLocked for a file that another process has open.
func explainOpen(err error) error {
	if errors.Is(err, berrors.ErrTimeout) {
		err = ErrLocked
	}
	return fmt.Errorf("open the raft store: %w", err)
}

// openBolt opens raft.db for writing.
func openBolt(path string) (store *raftboltdb.BoltStore, err error) {
	err = boltfile.Guard(func() (err error) {
		store, err = raftboltdb.New(raftboltdb.Options{Path: path, BoltOptions: boltfile.Options(), MsgpackUseNewTimeFormat: true})
		return err
	})
	return store, err
}
