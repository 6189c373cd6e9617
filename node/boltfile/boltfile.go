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

// ErrDamaged means that a file cannot be read as a whole.
var ErrDamaged = errors.New("damaged store")

// lockTimeout bounds the wait for a file that another process has open.
const lockTimeout = 2 * time.Second

// Options returns the options of all files: the free list is rebuilt at opening instead of being written with every entry.
func Options() *bbolt.Options {
	return &bbolt.Options{Timeout: lockTimeout, NoFreelistSync: true, FreelistType: bbolt.FreelistMapType}
}

// Guard calls f and returns a panic of it as an ErrDamaged: bbolt panics on pages that are not what they should be, and a file that was cut
// short faults in memory.
func Guard(f func() error) (err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("%w: %v", ErrDamaged, p)
		}
	}()
	return f()
}

// View reads a file before it is opened for writing: bbolt then rebuilds its list of free pages in a goroutine of its own, where a panic
// could not be caught. An error of opening is returned as bbolt has it.
func View(path string, read func(*bbolt.Tx) error) error {
	info, err := os.Stat(path)
	if err != nil {
		return err
	}
	if err := checkHeads(path); err != nil {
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

// checkHeads requires both of bbolt's meta pages whole, with consecutive transactions. With one lost, bbolt would open the file as of the
// transaction before: a confirmed entry or a vote would be gone. (A meta lies within one sector, so that a power cut does not tear it.)
func checkHeads(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()
	first, size, err := ReadHead(f, 0)
	if err != nil {
		return err
	}
	second, _, err := ReadHead(f, int64(size))
	if err != nil {
		return err
	}
	if first+1 != second && second+1 != first {
		return fmt.Errorf("%w: transactions %d and %d in its meta pages", ErrDamaged, first, second)
	}
	return nil
}

// ReadHead reads one meta page of the bbolt format: a page header of 16 bytes; then magic, version, page size, flags (4 bytes each), root,
// sequence, free list, pages, transaction, checksum (8 each), in the machine's own byte order.
func ReadHead(f *os.File, at int64) (tx uint64, pageSize uint32, err error) {
	const header, sum = 16, 56
	var page [header + sum + 8]byte
	if _, err := f.ReadAt(page[:], at); err != nil {
		return 0, 0, fmt.Errorf("%w: no meta page at %d: %w", ErrDamaged, at, err)
	}
	meta := page[header:]
	h := fnv.New64a()
	_, _ = h.Write(meta[:sum])
	order := binary.NativeEndian
	if order.Uint32(meta) != 0xED0CDAED || order.Uint64(meta[sum:]) != h.Sum64() {
		return 0, 0, fmt.Errorf("%w: the meta page at %d is broken", ErrDamaged, at)
	}
	return order.Uint64(meta[48:]), order.Uint32(meta[8:]), nil
}
