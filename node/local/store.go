package local

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"go.etcd.io/bbolt"
	berrors "go.etcd.io/bbolt/errors"

	"lanjobs/node/boltfile"
	"lanjobs/task"
	"lanjobs/transport/identity"
)

// Store is node.db: what a node keeps for itself. Its lock also keeps a second process out of the data folder.
type Store struct{ db guardedDB }

// guardedDB returns an error where bbolt would panic, or fault in memory, since its disk is gone.
type guardedDB struct{ *bbolt.DB }

// Update is bbolt's Update, but returns a panic as an error.
func (d guardedDB) Update(f func(*bbolt.Tx) error) error {
	return boltfile.Guard(func() error { return d.DB.Update(f) })
}

// View is bbolt's View, but returns a panic as an error.
func (d guardedDB) View(f func(*bbolt.Tx) error) error {
	return boltfile.Guard(func() error { return d.DB.View(f) })
}

var (
	bucketMeta   = []byte("meta")
	bucketOutbox = []byte("outbox")
	bucketBook   = []byte("book")
)

// StoreFile is the file's name in the data folder.
const StoreFile = "node.db"

var (
	// ErrDamaged means that node.db cannot be read, and neither its lock nor the state of the disk is the reason. See Replace.
	ErrDamaged = errors.New("node.db is damaged")
	// ErrNewer means that node.db was written by a later version of lanjobs. The error is a *FormatError.
	ErrNewer = errors.New("written in a newer format than this version supports")
)

// Open opens the store of a data folder. An error is a *task.Problem that says what to do, or wraps ErrDamaged or ErrNewer.
func Open(dataDir string) (*Store, error) {
	if err := inspect(dataDir); err != nil {
		return nil, err
	}
	return open(dataDir)
}

// inspect reads node.db through before it is opened for writing. A folder without a node has none yet.
func inspect(dataDir string) error {
	path := filepath.Join(dataDir, StoreFile)
	info, err := os.Stat(path)
	switch {
	case errors.Is(err, fs.ErrNotExist) || err == nil && info.Size() == 0:
		if _, err := os.Stat(filepath.Join(dataDir, "identity.json")); err != nil {
			return nil
		}
		return fmt.Errorf("%w: it is gone or empty", ErrDamaged)
	case err != nil:
		return nil // the later open reports this error
	}
	err = boltfile.View(path, func(tx *bbolt.Tx) error {
		return tx.ForEach(func(_ []byte, b *bbolt.Bucket) error { return b.ForEach(func(_, _ []byte) error { return nil }) })
	})
	if errors.Is(err, boltfile.ErrDamaged) {
		return fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	return nil // the later open reports other errors
}

func open(dataDir string) (*Store, error) {
	path := filepath.Join(dataDir, StoreFile)
	var db *bbolt.DB
	err := boltfile.Guard(func() (err error) {
		db, err = bbolt.Open(path, 0o600, boltfile.Options())
		return err
	})
	if errors.Is(err, berrors.ErrTimeout) {
		return nil, task.NewProblem(task.ErrConflict, "another lanjobs process is using "+dataDir, "One node per data folder: stop the other one, or give this one its own --data-dir.")
	}
	if err != nil {
		return nil, openProblem(path, err)
	}
	if err := db.View(checkFormat); err != nil {
		_ = db.Close()
		return nil, err
	}
	err = db.Update(func(tx *bbolt.Tx) error {
		for _, b := range [][]byte{bucketMeta, bucketOutbox, bucketBook} {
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
	return &Store{guardedDB{db}}, nil
}

// openProblem tells why the file could not be opened.
func openProblem(path string, err error) error {
	p := Problem(filepath.Dir(path), err)
	if _, is := errors.AsType[*task.Problem](p); is {
		return p
	}
	return task.NewProblem(task.ErrConflict, fmt.Sprintf("%s cannot be opened: %v", path, err), "Repair the disk, then start again. Another folder: --data-dir")
}

// Replace sets a damaged node.db aside and begins a new one. The new counters must exceed the lost ones, so they start at the Unix time,
// which grows faster than the number of starts.
func Replace(dataDir string, seconds uint64) (*Store, error) {
	path := filepath.Join(dataDir, StoreFile)
	if err := os.Rename(path, path+".damaged"); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, Problem(dataDir, err)
	}
	s, err := open(dataDir)
	if err != nil {
		return nil, err
	}
	from := binary.BigEndian.AppendUint64(nil, seconds)
	err = s.db.Update(func(tx *bbolt.Tx) error {
		b := tx.Bucket(bucketMeta)
		return errors.Join(b.Put([]byte("incarnation"), from), b.Put([]byte("session"), from))
	})
	if err != nil {
		return nil, errors.Join(Problem(dataDir, err), s.Close())
	}
	return s, identity.SyncDir(dataDir)
}

// storeFormat is the form of node.db that this binary writes, and the newest that it reads.
const storeFormat = 1

var (
	keyFormat  = []byte("format")
	keyVersion = []byte("version")
)

// checkFormat refuses a file of a later form, before anything is written to it.
func checkFormat(tx *bbolt.Tx) error {
	meta := tx.Bucket(bucketMeta)
	if meta == nil {
		return nil
	}
	if v := meta.Get(keyFormat); len(v) == 8 && binary.BigEndian.Uint64(v) > storeFormat {
		return &FormatError{binary.BigEndian.Uint64(v), string(meta.Get(keyVersion))}
	}
	return nil
}

// FormatError is an ErrNewer that knows who wrote the file.
type FormatError struct {
	Format uint64
	By     string // the version of lanjobs
}

func (e *FormatError) Error() string {
	return fmt.Sprintf("node.db has format %d, and this version knows %d", e.Format, storeFormat)
}

// Unwrap makes it an ErrNewer.
func (e *FormatError) Unwrap() error { return ErrNewer }

// Sign notes which version uses this folder now, for the error of an older version that cannot read it.
func (s *Store) Sign(version string) error {
	if s.WrittenBy() == version {
		return nil
	}
	return s.db.Update(func(tx *bbolt.Tx) error {
		b := tx.Bucket(bucketMeta)
		return errors.Join(b.Put(keyFormat, binary.BigEndian.AppendUint64(nil, storeFormat)), b.Put(keyVersion, []byte(version)))
	})
}

// WrittenBy returns the version that used this folder last, "" if none is noted.
func (s *Store) WrittenBy() (version string) {
	_ = s.db.View(func(tx *bbolt.Tx) error { version = string(tx.Bucket(bucketMeta).Get(keyVersion)); return nil })
	return version
}

// NextIncarnation counts a start of the node.
func (s *Store) NextIncarnation() (uint64, error) { return s.count("incarnation") }

// NextSession counts a session of gossip.
func (s *Store) NextSession() (uint64, error) { return s.count("session") }

// count increments a counter and stores it before returning it.
func (s *Store) count(name string) (n uint64, err error) {
	err = s.db.Update(func(tx *bbolt.Tx) error {
		b := tx.Bucket(bucketMeta)
		if v := b.Get([]byte(name)); len(v) == 8 {
			n = binary.BigEndian.Uint64(v)
		}
		n++
		return b.Put([]byte(name), binary.BigEndian.AppendUint64(nil, n))
	})
	return n, err
}

// Close closes the file.
func (s *Store) Close() error { return s.db.Close() }

// writeTimeout bounds the writes that others wait for: on a disk that hangs, work is still given back, the node still registers, and gossip
// goes on.
const writeTimeout = 2 * time.Second
