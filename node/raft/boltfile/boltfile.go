// Package boltfile opens bbolt files that may be damaged. bbolt itself panics on some kinds of damage, and does not notice others.
//
// A node has two such files: Raft's log and its own store, node.db. The package knows nothing of what is in them.
package boltfile

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/fnv"
	"os"
	"runtime/debug"
	"time"

	"go.etcd.io/bbolt"
)

// ErrDamaged means that a bbolt file is corrupt or truncated.
var ErrDamaged = errors.New("damaged store")

// lockTimeout limits the wait for a file that another process has locked.
const lockTimeout = 2 * time.Second

// Options returns the bbolt options for all files. To make writes faster, the free list is rebuilt on open instead of being stored.
func Options() *bbolt.Options {
	return &bbolt.Options{Timeout: lockTimeout, NoFreelistSync: true, FreelistType: bbolt.FreelistMapType}
}

// Guard calls f and converts a panic into ErrDamaged. bbolt panics on corrupt pages, and a truncated file causes a memory fault.
func Guard(f func() error) (err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("%w: %v", ErrDamaged, p)
		}
	}()
	return f()
}

// View opens a bbolt file read-only and calls read. Use it to check a file before opening it for writing. A writable open scans the file in
// another goroutine, where a panic could not be recovered.
func View(path string, read func(*bbolt.Tx) error) error {
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	if err := checkMetaPages(path); err != nil {
		return err
	}
	return Guard(func() error {
		opts := Options()
		opts.ReadOnly = true
		db, err := bbolt.Open(path, 0o600, opts)
		if err != nil {
			return err
		}
		defer db.Close()
		return db.View(func(tx *bbolt.Tx) error {
			if tx.Size() > info.Size() {
				return fmt.Errorf("%w: the file should have %d bytes and has %d", ErrDamaged, tx.Size(), info.Size())
			}
			return read(tx)
		})
	})
}

// checkMetaPages verifies that both of bbolt's meta pages are intact and have consecutive transaction ids. If one is lost, bbolt silently
// falls back to the previous transaction, which would drop an acknowledged entry or a vote. A power cut cannot tear a meta page, because
// its data fits into one sector.
func checkMetaPages(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	first, size, err := ReadMeta(f, 0)
	if err != nil {
		return err
	}
	second, _, err := ReadMeta(f, int64(size))
	if err != nil {
		return err
	}
	if first+1 != second && second+1 != first {
		return fmt.Errorf("%w: the meta pages have the non-consecutive transactions %d and %d", ErrDamaged, first, second)
	}
	return nil
}

// ReadMeta verifies one meta page of a bbolt file, and returns its transaction id and page size. The page has a 16-byte header, four uint32
// (magic, version, page size, flags) and five uint64 (root, sequence, free list, pages, transaction) before the checksum. All are in the
// machine's own byte order.
func ReadMeta(f *os.File, at int64) (tx uint64, pageSize uint32, err error) {
	const header, sum = 16, 56
	var page [header + sum + 8]byte
	if _, err := f.ReadAt(page[:], at); err != nil {
		return 0, 0, fmt.Errorf("%w: no meta page at offset %d: %w", ErrDamaged, at, err)
	}
	meta := page[header:]
	h := fnv.New64a()
	_, _ = h.Write(meta[:sum])
	order := binary.NativeEndian
	if order.Uint32(meta) != 0xED0CDAED || order.Uint64(meta[sum:]) != h.Sum64() {
		return 0, 0, fmt.Errorf("%w: the meta page at offset %d is corrupt", ErrDamaged, at)
	}
	return order.Uint64(meta[48:]), order.Uint32(meta[8:]), nil
}
