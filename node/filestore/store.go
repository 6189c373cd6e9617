package filestore

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"lanjobs/task"
	"lanjobs/transport/identity"
)

// Config is what a Store needs.
type Config struct {
	Dir   string
	Cache int64 // how many bytes of files may stay although nobody needs them
	Clock task.Clock
	// Needed returns those of some files that the cluster needs. With sure, the answer covers everything that was committed before the call.
	Needed func(ctx context.Context, sums []task.Sum, sure bool) ([]task.Sum, error)
	// Space returns the free bytes and the size of the disk; nil = ask the system.
	Space func() (free, total int64, err error)
}

// Store is the folder of files. It keeps their list in memory, so that an idle disk may sleep.
type Store struct {
	cfg Config

	mu      sync.Mutex
	entries map[task.Sum]*entry
}

// entry is a file that is here, in whole or in part, or that somebody waits for.
type entry struct {
	size     int64
	whole    bool
	writing  bool          // an Incoming has its part
	pins     int           // see Pin
	used     time.Duration // on the awake clock
	promised time.Duration // until then it is not deleted, see Promise
}

const partSuffix = ".part"

// untouched is the modification time of all stored files. A task may get a hard link to one, make it writable and change it. Another time
// shows that this may have happened.
var untouched = time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)

// Open opens the folder, and creates it if needed.
func Open(cfg Config) (*Store, error) {
	if cfg.Space == nil {
		cfg.Space = func() (int64, int64, error) { return space(cfg.Dir) }
	}
	if err := os.MkdirAll(cfg.Dir, 0o700); err != nil {
		return nil, err
	}
	list, err := os.ReadDir(cfg.Dir)
	s, now := &Store{cfg: cfg, entries: map[task.Sum]*entry{}}, cfg.Clock.Awake()
	for _, file := range list {
		name, part := strings.CutSuffix(file.Name(), partSuffix)
		if info, err := file.Info(); err == nil && task.Sum(name).Valid() && s.entries[task.Sum(name)] == nil {
			// The previous process may have promised it. It counts as old, or a machine that starts every day would never clean up.
			s.entries[task.Sum(name)] = &entry{size: info.Size(), whole: !part, used: now - cacheFor, promised: now + PromiseFor}
		}
	}
	return s, err
}

func (s *Store) path(sum task.Sum) string { return filepath.Join(s.cfg.Dir, string(sum)) }

// update changes the entry of a file, and drops it if nothing is left to remember.
func (s *Store) update(sum task.Sum, change func(*entry)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	e := s.entries[sum]
	if e == nil {
		e = &entry{}
		s.entries[sum] = e
	}
	if change(e); e.size == 0 && !e.whole && !e.writing && e.pins == 0 {
		delete(s.entries, sum)
	}
}

// Arrived returns how many bytes of a file are here, and whether these are all. It does not ask the disk.
func (s *Store) Arrived(sum task.Sum) (size int64, whole bool) {
	s.update(sum, func(e *entry) { size, whole = e.size, e.whole })
	return size, whole
}

// Has reports whether a file is here, complete and unchanged.
func (s *Store) Has(ctx context.Context, sum task.Sum) bool {
	size, whole := s.Arrived(sum)
	return whole && (sealed(s.path(sum), size) || s.Check(ctx, sum))
}

// Check reads a file and reports whether its sum is right. It deletes a file that differs.
func (s *Store) Check(ctx context.Context, sum task.Sum) bool {
	var found task.Sum
	file, err := s.Open(sum)
	if err == nil {
		found, _, err = Measure(ctx, file)
		_ = file.Close()
	}
	switch {
	case err == nil && found == sum:
		_ = seal(s.path(sum)) // otherwise it is read again next time
		return true
	case err == nil || errors.Is(err, fs.ErrNotExist):
		s.remove(sum, func(e *entry) bool { return e.whole })
	case ctx.Err() == nil: // it cannot be read: let a download replace it
		s.update(sum, func(e *entry) {
			if e.whole {
				e.size, e.whole = 0, false
			}
		})
	}
	return false
}

// seal makes a file read-only and gives it the time of stored files.
func seal(path string) error {
	return errors.Join(os.Chtimes(path, time.Time{}, untouched), os.Chmod(path, 0o444))
}

func sealed(path string, size int64) bool {
	info, err := os.Stat(path)
	return err == nil && info.Size() == size && info.ModTime().Equal(untouched)
}

// remove deletes a file and its part if a condition holds. No lock is held while the disk works.
func (s *Store) remove(sum task.Sum, allowed func(*entry) bool) {
	taken := false
	s.update(sum, func(e *entry) {
		if taken = !e.writing && allowed(e); taken {
			e.size, e.whole, e.writing = 0, false, true
		}
	})
	if taken {
		_, _ = os.Remove(s.path(sum)), os.Remove(s.path(sum)+partSuffix) // what stays is found again at the next start
		s.update(sum, func(e *entry) { e.writing = false })
	}
}

// Open opens a complete file for reading. The error is task.ErrNotFound if the store does not know it.
func (s *Store) Open(sum task.Sum) (*os.File, error) {
	if _, whole := s.Arrived(sum); !whole {
		return nil, task.NewProblem(task.ErrNotFound, "the file is not on this machine", "")
	}
	return os.Open(s.path(sum))
}

// Link gives a stored file a second name on the same file system.
func (s *Store) Link(sum task.Sum, path string) error { return os.Link(s.path(sum), path) }

// CopyTo writes a stored file to a new path on the same file system.
func (s *Store) CopyTo(ctx context.Context, f task.File, path string) error {
	if err := s.MakeRoom(ctx, f.Size); err != nil {
		return err
	}
	from, err := s.Open(f.Sum)
	if err != nil {
		return err
	}
	defer from.Close()
	to, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	for err == nil && ctx.Err() == nil {
		_, err = io.CopyN(to, from, syncEvery) // the kernel shares the blocks where the file system can
	}
	if err == io.EOF {
		err = nil
	}
	return errors.Join(err, context.Cause(ctx), to.Close())
}

// Pin keeps files from being deleted until unpin is called. They need not be here yet.
func (s *Store) Pin(sums ...task.Sum) (unpin func()) {
	count := func(by int) {
		for _, sum := range sums {
			s.update(sum, func(e *entry) { e.pins, e.used = e.pins+by, s.cfg.Clock.Awake() })
		}
	}
	count(1)
	return func() { count(-1) }
}

// PromiseFor is how long a promised file is kept, even if the ledger does not know it. Commands that name files are committed within seconds.
const PromiseFor = 10 * time.Minute

// Promise keeps files that are here for PromiseFor. Whoever is about to name a file in the ledger must get a promise first.
func (s *Store) Promise(sums ...task.Sum) {
	now := s.cfg.Clock.Awake()
	for _, sum := range sums {
		s.update(sum, func(e *entry) { e.used, e.promised = now, now+PromiseFor })
	}
}

// List returns the complete files, each with its sum as its name.
func (s *Store) List() (files []task.File) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for sum, e := range s.entries {
		if e.whole {
			files = append(files, task.File{Name: string(sum), Size: e.size, Sum: sum})
		}
	}
	return files
}

// Sync returns when the names of all files survive a power cut.
func (s *Store) Sync() error { return identity.SyncDir(s.cfg.Dir) }
