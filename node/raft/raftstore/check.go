package raftstore

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"os"

	"github.com/hashicorp/raft"
	"go.etcd.io/bbolt"
	berrors "go.etcd.io/bbolt/errors"

	"lanjobs/node/raft/boltfile"
)

const (
	compactMinBytes = 64 << 20
	compactMinFree  = 0.5
)

// The buckets of raft-boltdb.
var (
	bucketLogs = []byte("logs")
	bucketConf = []byte("conf")
)

// indexBytes is the length of a key in bucketLogs.
const indexBytes = 8

// checkPagesAfter verifies the pages that hold the term, the vote and the entries after a snapshot.
func checkPagesAfter(file string, snapshot uint64) error {
	return boltfile.CheckPagesFrom(file, binary.BigEndian.AppendUint64(nil, snapshot+1))
}

// fileScan is the result of scanning all of raft.db.
type fileScan struct {
	contiguousFrom uint64 // the index from which the log has no gaps, or 0 if it is empty
	last           uint64
	used           int64 // bytes of the file that hold data
	size           int64
	sizes          []EntrySize
}

// bloated reports whether raft.db has enough free pages to be worth compacting. bbolt never shrinks a file.
func (s fileScan) bloated() bool {
	return s.size > compactMinBytes && float64(s.used) < (1-compactMinFree)*float64(s.size)
}

// inspect checks all of raft.db for damage before it is opened for writing.
func inspect(cfg Config) (scan fileScan, err error) {
	info, err := os.Stat(cfg.file())
	if err != nil {
		return scan, fmt.Errorf("raft store: %w", err)
	}
	scan.size = info.Size()
	err = boltfile.View(cfg.file(), scan.walk)
	switch {
	case err == nil:
		return scan, nil
	case errors.Is(err, berrors.ErrTimeout), errors.Is(err, os.ErrPermission):
		return scan, explainOpen(err)
	}
	return scan, cfg.unreadable(Damaged, err)
}

// walk reads every key in raft.db, to find damage and gaps in the log.
func (s *fileScan) walk(tx *bbolt.Tx) (err error) {
	s.used, err = boltfile.Scan(tx.DB().Path(), s.addKey)
	if err != nil {
		return err
	}
	if tx.Bucket(bucketLogs) == nil || tx.Bucket(bucketConf) == nil {
		return fmt.Errorf("%w: the file is not a Raft store", boltfile.ErrDamaged)
	}
	return nil
}

func (s *fileScan) addKey(bucket, key []byte, valueSize int64) error {
	if !bytes.Equal(bucket, bucketLogs) {
		return nil
	}
	if len(key) != indexBytes {
		return fmt.Errorf("%w: a log entry has no valid index", boltfile.ErrDamaged)
	}
	index := binary.BigEndian.Uint64(key)
	if index <= s.last {
		return fmt.Errorf("%w: entry %d follows entry %d", boltfile.ErrDamaged, index, s.last)
	}
	if s.last == 0 || index != s.last+1 {
		s.contiguousFrom = index
	}
	s.last = index
	s.sizes = append(s.sizes, EntrySize{index, valueSize})
	return nil
}

// progress holds the term, the last indexes and the ids that were found in a Raft store.
type progress struct {
	term     uint64
	last     uint64 // last index, of the log or the newest snapshot
	snapshot uint64 // index of the newest snapshot
	node, id string // the ids of the node and of the store; empty in a new store
}

// readProgress reads the term, indexes and ids of a store. It fails if an entry after the newest snapshot is damaged or missing.
func readProgress(store Backend, snaps raft.SnapshotStore, contiguousFrom uint64) (s progress, err error) {
	err = boltfile.Guard(func() error {
		term, termErr := optional(store.GetUint64(keyTerm))
		node, nodeErr := optional(store.Get(keyNode))
		id, idErr := optional(store.Get(keyStore))
		last, lastErr := store.LastIndex()
		list, listErr := snaps.List()
		if err := cmp.Or(termErr, nodeErr, idErr, lastErr, listErr); err != nil {
			return err
		}
		s = progress{term: term, last: last, node: string(node), id: string(id)}
		if len(list) > 0 {
			s.snapshot, s.last = list[0].Index, max(last, list[0].Index)
		}
		if contiguousFrom > s.snapshot+1 {
			return fmt.Errorf("%w: the log starts at entry %d, but the newest snapshot ends at entry %d", errSnapshotMissing, contiguousFrom, s.snapshot)
		}
		return eachEntry(store, s.snapshot+1, func(*raft.Log) error { return nil })
	})
	return s, err
}

// optional turns the Raft store's "not found" error into a zero value.
func optional[T any](v T, err error) (T, error) {
	if err != nil && err.Error() == "not found" {
		err = nil
	}
	return v, err
}
