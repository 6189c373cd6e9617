package local

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"

	"go.etcd.io/bbolt"
	berrors "go.etcd.io/bbolt/errors"

	"lanjobs/fsm"
	"lanjobs/node/raft/boltfile"
	"lanjobs/task"
	"lanjobs/task/system/fileop"
	"lanjobs/task/system/fsync"
)

// Store is node.db, the database for a node's local data. Its file lock keeps other processes out of the data folder.
type Store struct {
	db     *bbolt.DB
	writes writeQueue
	starts atomic.Pointer[startCounts] // as last written
}

var (
	bucketMeta   = []byte("meta")
	bucketOutbox = []byte("outbox")
	bucketBook   = []byte("book")
)

// The keys in the bucket "meta" of node.db.
var (
	keyFormat      = []byte("format")
	keyVersion     = []byte("version")
	keySettings    = []byte("settings")
	keyIncarnation = []byte("incarnation")
	keySession     = []byte("session")
	keyRuns        = []byte("runs")
	keyCrashes     = []byte("crashes")
	keyCrashRow    = []byte("crash_row")
	keyOrigin      = []byte("origin")
	keySleepers    = []byte("sleepers")
	keyWays        = []byte("ways")
)

// StoreFile is the name of the node's local database in the data folder.
const StoreFile = "node.db"

// ErrDamaged means that the content of node.db is corrupt. Replace starts a new file.
var ErrDamaged = errors.New("node.db is damaged")

// Open opens and locks node.db in a data folder. It returns ErrDamaged for a corrupt file, a *FormatError for a newer format, and otherwise
// a *task.Problem.
func Open(dataDir string) (*Store, error) {
	if err := inspect(dataDir); err != nil {
		return nil, err
	}
	return open(dataDir)
}

// inspect checks all of node.db for damage before it is opened for writing. The file may be missing only in a new data folder.
func inspect(dataDir string) error {
	path := filepath.Join(dataDir, StoreFile)
	info, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) || err == nil && info.Size() == 0 {
		if _, err := os.Stat(filepath.Join(dataDir, "identity.json")); err != nil {
			return nil
		}
		return fmt.Errorf("%w: the file is missing or empty", ErrDamaged)
	}
	err = boltfile.View(path, func(tx *bbolt.Tx) error {
		return tx.ForEach(func(_ []byte, b *bbolt.Bucket) error { return b.ForEach(func(_, _ []byte) error { return nil }) })
	})
	if errors.Is(err, boltfile.ErrDamaged) {
		return fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	return nil // opening the file for writing will report any other error
}

func open(dataDir string) (*Store, error) {
	path := filepath.Join(dataDir, StoreFile)
	var db *bbolt.DB
	err := boltfile.Guard(func() (err error) {
		db, err = bbolt.Open(path, 0o600, boltfile.Options())
		return err
	})
	if errors.Is(err, berrors.ErrTimeout) {
		return nil, task.NewProblem(task.ErrConflict, "another lanjobs process is using "+dataDir, "One node per data folder: stop the other process, or give this node its own --data-dir.")
	}
	if err != nil {
		return nil, openProblem(path, err)
	}
	s := &Store{db: db}
	buckets, complete := [][]byte{bucketMeta, bucketOutbox, bucketBook}, false
	err = db.View(func(tx *bbolt.Tx) error {
		complete = !slices.ContainsFunc(buckets, func(name []byte) bool { return tx.Bucket(name) == nil })
		s.starts.Store(readStartCounts(tx))
		return checkFormat(tx)
	})
	if err != nil {
		_ = db.Close()
		return nil, err
	}
	if complete { // even an empty transaction would change the file, and the caller may only want to read it
		return s, nil
	}
	err = db.Update(func(tx *bbolt.Tx) error {
		for _, b := range buckets {
			if _, err := tx.CreateBucketIfNotExists(b); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		_ = db.Close()
		return nil, openProblem(path, err)
	}
	return s, nil
}

// openProblem returns the error, with advice, for a node.db that cannot be opened.
func openProblem(path string, err error) error {
	return Explain(filepath.Dir(path), err, task.NewProblem(task.ErrConflict, fmt.Sprintf("%s cannot be opened: %v", path, err),
		"Repair the disk, then start again. Or choose another data folder with --data-dir."))
}

// Replace sets a damaged node.db aside and creates a new one. Counters such as the number of starts must never decrease, so they
// restart at the Unix time in seconds, which is higher than any lost value.
func Replace(dataDir string, seconds uint64) (*Store, error) {
	path := filepath.Join(dataDir, StoreFile)
	if err := fileop.Rename(path, path+".damaged"); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, Explain(dataDir, err, err)
	}
	s, err := open(dataDir)
	if err != nil {
		return nil, err
	}
	if err := s.CountFrom(seconds); err != nil {
		return nil, errors.Join(Explain(dataDir, err, err), s.Close())
	}
	return s, fsync.Dir(dataDir)
}

// CountFrom sets the counters of a new node.db whose node has run before. seconds must be higher than any value that they had.
func (s *Store) CountFrom(seconds uint64) error {
	return s.update(bucketMeta, func(b *bbolt.Bucket) error {
		return errors.Join(putNumber(b, keyIncarnation, seconds), putNumber(b, keySession, seconds))
	})
}

// The format of node.db is the lowest level of a program that can use the data folder. Programs below firstFormatLevel accept only
// firstFormat.
//
// A folder with Rules always has firstFormat. A program reads the settings of a newer format as empty, so its join --replace would drop
// --run-as without a word.
const (
	firstFormat      = 1
	firstFormatLevel = 14
)

// checkFormat returns an error if node.db has a newer format than this binary supports.
func checkFormat(tx *bbolt.Tx) error {
	if meta := tx.Bucket(bucketMeta); meta != nil && getNumber(meta, keyFormat) > fsm.Level {
		return &FormatError{getNumber(meta, keyFormat)}
	}
	return nil
}

// FormatError means that a newer version of lanjobs wrote node.db.
type FormatError struct{ Format uint64 }

func (e *FormatError) Error() string {
	return fmt.Sprintf("node.db has format %d, but this version supports only formats up to %d", e.Format, fsm.Level)
}

// RecordLevel stores the level of the node's cluster. Programs of a lower level then refuse the data folder, unless it has Rules.
func (s *Store) RecordLevel(level int) error {
	settings, err := s.Settings()
	if err != nil {
		return err
	}
	format := uint64(level)
	if level < firstFormatLevel || settings.Rules.isSet() {
		format = firstFormat
	}
	var stored uint64
	err = s.view(bucketMeta, func(b *bbolt.Bucket) error {
		stored = max(getNumber(b, keyFormat), firstFormat)
		return nil
	})
	if err != nil || stored == format {
		return err
	}
	return s.update(bucketMeta, func(b *bbolt.Bucket) error { return putNumber(b, keyFormat, format) })
}

// RecordVersion stores which version of lanjobs uses the data folder, so that an older binary can tell the user which version is needed.
func (s *Store) RecordVersion(version string) error {
	if s.WrittenBy() == version {
		return nil
	}
	return s.update(bucketMeta, func(b *bbolt.Bucket) error { return b.Put(keyVersion, []byte(version)) })
}

// WrittenBy returns the version of lanjobs that last used the data folder, or "" if it is unknown.
func (s *Store) WrittenBy() (version string) {
	_ = s.view(bucketMeta, func(b *bbolt.Bucket) error { version = string(b.Get(keyVersion)); return nil })
	return version
}

// NextIncarnation counts a start of this node, and returns its number. That is higher than after.
func (s *Store) NextIncarnation(after uint64) (uint64, error) { return s.count(keyIncarnation, after) }

// NextSession increments and returns the gossip session counter, which rises with each restart or change of address.
func (s *Store) NextSession() (uint64, error) { return s.count(keySession, 0) }

// RaiseCounters makes the next incarnation and the next gossip session higher than these.
func (s *Store) RaiseCounters(incarnation, session uint64) error {
	if _, err := s.count(keyIncarnation, incarnation); err != nil {
		return err
	}
	_, err := s.count(keySession, session)
	return err
}

// count raises a counter above its value and above after, and stores it before returning it.
func (s *Store) count(key []byte, after uint64) (n uint64, err error) {
	err = s.update(bucketMeta, func(b *bbolt.Bucket) error {
		n = max(getNumber(b, key), after) + 1
		return putNumber(b, key, n)
	})
	return n, err
}

func getNumber(b *bbolt.Bucket, key []byte) uint64 {
	if v := b.Get(key); len(v) == 8 {
		return binary.BigEndian.Uint64(v)
	}
	return 0
}

func putNumber(b *bbolt.Bucket, key []byte, n uint64) error {
	return b.Put(key, binary.BigEndian.AppendUint64(nil, n))
}

// view calls f with a bucket in a read transaction. If bbolt panics because its disk is gone, view returns an error.
func (s *Store) view(bucket []byte, f func(*bbolt.Bucket) error) error {
	return boltfile.Guard(func() error { return s.db.View(func(tx *bbolt.Tx) error { return f(tx.Bucket(bucket)) }) })
}

// Close closes node.db after the writes that have begun, and unlocks the data folder.
func (s *Store) Close() error {
	s.writes.drain()
	return s.db.Close()
}
