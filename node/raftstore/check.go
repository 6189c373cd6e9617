package raftstore

import (
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/hashicorp/raft"
	"go.etcd.io/bbolt"
	berrors "go.etcd.io/bbolt/errors"

	"lanjobs/node/boltfile"
	"lanjobs/transport/identity"
)

const (
	compactMinBytes = 64 << 20
	compactMinFree  = 0.5
	tailEntries     = 64 // decoded at opening
)

// fileShape is the result of scanning the whole store file.
type fileShape struct {
	unbroken uint64 // where the last unbroken run of entries starts; 0 = no entries
	used     int64  // bytes
	size     int64
}

// bloated reports whether the file is worth compacting: it never shrinks by itself.
func (s fileShape) bloated() bool {
	return s.size > compactMinBytes && float64(s.used) < (1-compactMinFree)*float64(s.size)
}

// inspect reads the file through before it is opened for writing.
func inspect(cfg Config) (shape fileShape, err error) {
	info, err := os.Stat(cfg.file())
	if err != nil {
		return shape, fmt.Errorf("raft store: %w", err)
	}
	shape.size = info.Size()
	err = boltfile.View(cfg.file(), shape.walk)
	switch {
	case err == nil:
		return shape, nil
	case errors.Is(err, berrors.ErrTimeout), errors.Is(err, os.ErrPermission):
		return shape, explainOpen(err)
	}
	return shape, cfg.lost(Damaged, err.Error())
}

// walk reads all keys.
func (s *fileShape) walk(tx *bbolt.Tx) error {
	logs, conf := tx.Bucket([]byte("logs")), tx.Bucket([]byte("conf"))
	if logs == nil || conf == nil {
		return fmt.Errorf("%w: it is no Raft store", boltfile.ErrDamaged)
	}
	var prev uint64
	if err := logs.ForEach(func(k, v []byte) error {
		if len(k) != 8 || v == nil {
			return fmt.Errorf("%w: an entry without a number", boltfile.ErrDamaged)
		}
		index := binary.BigEndian.Uint64(k)
		if prev == 0 || index != prev+1 {
			s.unbroken = index
		}
		prev = index
		return nil
	}); err != nil {
		return err
	}
	if err := conf.ForEach(func(k, v []byte) error { return nil }); err != nil {
		return err
	}
	for _, b := range []*bbolt.Bucket{logs, conf} {
		stats := b.Stats()
		s.used += int64(stats.BranchInuse + stats.LeafInuse)
	}
	return nil
}

// progress is how far a store has come.
type progress struct {
	term     uint64 // current term
	last     uint64 // last index, of the log or the newest snapshot
	snapshot uint64 // index of the newest snapshot
	node, id string // the ids stored in the file; "" = none yet
}

// readProgress also decodes the last entries, and fails if entries are missing between the newest snapshot and the log.
func readProgress(store Backend, snaps raft.SnapshotStore, unbroken uint64) (s progress, err error) {
	err = boltfile.Guard(func() error {
		if s.term, err = optional(store.GetUint64(keyTerm)); err != nil {
			return err
		}
		node, err := optional(store.Get(keyNode))
		if err != nil {
			return err
		}
		id, err := optional(store.Get(keyStore))
		if err != nil {
			return err
		}
		s.node, s.id = string(node), string(id)
		list, err := snaps.List()
		if err != nil {
			return err
		}
		if len(list) > 0 {
			s.snapshot = list[0].Index
		}
		last, err := readTail(store, unbroken)
		if err != nil {
			return err
		}
		if unbroken > s.snapshot+1 {
			return fmt.Errorf("%w: the log starts at %d, the newest snapshot is of %d", boltfile.ErrDamaged, unbroken, s.snapshot)
		}
		s.last = max(last, s.snapshot)
		return nil
	})
	return s, err
}

// readTail decodes the last entries and returns the last index.
func readTail(store Backend, unbroken uint64) (last uint64, err error) {
	if last, err = store.LastIndex(); err != nil {
		return 0, err
	}
	from := unbroken
	if last > unbroken+tailEntries {
		from = last - tailEntries
	}
	for i := max(from, 1); i <= last; i++ {
		var entry raft.Log
		if err := store.GetLog(i, &entry); err != nil {
			return 0, fmt.Errorf("%w: entry %d: %w", boltfile.ErrDamaged, i, err)
		}
		if entry.Index != i {
			return 0, fmt.Errorf("%w: entry %d has the number %d", boltfile.ErrDamaged, i, entry.Index)
		}
	}
	return last, nil
}

// optional returns a zero value instead of an error if there is no value.
func optional[T any](v T, err error) (T, error) {
	if err != nil && err.Error() == "not found" {
		err = nil
	}
	return v, err
}

// compactFile replaces the file of a closed store by a copy without free pages.
func compactFile(path string) (err error) {
	temp := path + ".compact"
	if err := os.Remove(temp); err != nil && !os.IsNotExist(err) {
		return err
	}
	defer func() {
		if err != nil {
			_ = os.Remove(temp)
		}
	}()
	if err := boltfile.Guard(func() error { return copyStore(temp, path) }); err != nil {
		return err
	}
	if err := os.Rename(temp, path); err != nil {
		return err
	}
	return identity.SyncDir(filepath.Dir(path))
}

func copyStore(to, from string) error {
	src, err := bbolt.Open(from, 0o600, &bbolt.Options{ReadOnly: true, Timeout: boltfile.Options().Timeout})
	if err != nil {
		return explainOpen(err)
	}
	defer src.Close()
	opts := boltfile.Options()
	opts.NoSync = true // one sync at the end
	dst, err := bbolt.Open(to, 0o600, opts)
	if err != nil {
		return err
	}
	err = bbolt.Compact(dst, src, 1<<20)
	return errors.Join(err, dst.Sync(), dst.Close())
}
