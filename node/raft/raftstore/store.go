package raftstore

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"sync"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	berrors "go.etcd.io/bbolt/errors"

	"lanjobs/node/raft/boltfile"
	"lanjobs/task"
	"lanjobs/task/folders/datadir"
	"lanjobs/task/system/fileop"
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

// snapshotsKept is the number of snapshots on disk. If the newest is damaged, the state can be rebuilt from the older one and the log.
const snapshotsKept = 2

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

// Stores is everything that a node's Raft keeps on disk.
type Stores struct {
	Config
	Store     Backend
	Snapshots raft.SnapshotStore
	Notes     Notes

	sizes          []EntrySize
	contiguousFrom uint64 // as in fileScan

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
	var scan fileScan
	if !fresh {
		if scan, err = inspect(cfg); err != nil {
			return nil, err
		}
		if scan.bloated() {
			if err := compactFile(cfg.file()); err != nil {
				return nil, fmt.Errorf("compact the raft store: %w", err)
			}
		}
	}
	store, err := openBolt(cfg.file())
	if err != nil {
		return nil, explainOpen(err)
	}
	s := &Stores{Config: cfg, Store: store, sizes: scan.sizes, contiguousFrom: scan.contiguousFrom}
	if !fresh {
		err = s.checkGeneration()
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

// openSnapshots opens the snapshot store, and then verifies the log and the snapshots against raft.mark.
func (s *Stores) openSnapshots(mark *storeMark) error {
	if err := removeUnfinishedSnapshots(filepath.Join(s.dir(), "snapshots")); err != nil {
		return fmt.Errorf("delete an unfinished snapshot: %w", err)
	}
	snaps, err := raft.NewFileSnapshotStoreWithLogger(s.dir(), snapshotsKept, raftnet.Logger(s.Log))
	if err != nil {
		return fmt.Errorf("open the raft snapshots: %w", err)
	}
	if err := s.setDamagedAside(snaps); err != nil {
		return err
	}
	s.Snapshots = markingSnapshots{snaps, s}
	have, err := readProgress(s.Store, snaps, s.contiguousFrom)
	if err != nil {
		return s.lost(Damaged, err.Error())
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
func (s *Stores) Damaged(err error) error { return s.lost(Damaged, err.Error()) }

// Close closes the log. Raft must be stopped first.
func (s *Stores) Close() error {
	err := s.Store.Close()
	if files, isOpen := s.Notes.(io.Closer); isOpen {
		err = errors.Join(err, files.Close())
	}
	return err
}

// setDamagedAside moves unreadable snapshots out of the snapshot folder. Raft refuses to start if all snapshots are unreadable, even when
// the log is complete.
func (s *Stores) setDamagedAside(snaps raft.SnapshotStore) error {
	list, err := snaps.List()
	if err != nil {
		return fmt.Errorf("open the raft snapshots: %w", err)
	}
	for _, meta := range list {
		_, r, err := snaps.Open(meta.ID) // Open verifies the snapshot's checksum
		if err == nil {
			_ = r.Close()
			continue
		}
		aside := filepath.Join(s.dir(), "damaged-"+meta.ID)
		s.Log.Error("a snapshot of the cluster's state is damaged and set aside", "index", meta.Index, "error", err, "kept", aside)
		if err := errors.Join(fileop.RemoveAll(aside), fileop.Rename(filepath.Join(s.dir(), "snapshots", meta.ID), aside)); err != nil {
			return fmt.Errorf("set a damaged snapshot aside: %w", err)
		}
	}
	return nil
}

// removeUnfinishedSnapshots deletes snapshots that a crash left unfinished; Raft only warns of them.
func removeUnfinishedSnapshots(dir string) (err error) {
	left, _ := fs.Glob(os.DirFS(dir), "*.tmp") // Glob fails only for an invalid pattern
	for _, name := range left {
		if datadir.Snapshots.Has(name) {
			err = errors.Join(err, fileop.RemoveAll(filepath.Join(dir, name)))
		}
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
