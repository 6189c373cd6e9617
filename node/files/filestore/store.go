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
	"lanjobs/task/system/async"
	"lanjobs/task/system/fileop"
	"lanjobs/task/system/fsync"
)

// Config configures a Store.
type Config struct {
	Dir   string
	Cache int64 // limit, in bytes, for cached files that no job needs
	Clock task.Clock
	// Needed asks the leader which of the given files the cluster still needs. If sure is set, the answer reflects every change that was
	// committed before the call.
	Needed func(ctx context.Context, sums []task.Sum, sure bool) (Uses, error)
	// Orphans asks the leader which of the given files no stored job has. sure is as for Needed. If it is nil, no file goes by age.
	Orphans func(ctx context.Context, sums []task.Sum, sure bool) (Orphans, error)
	// Space returns the free and total bytes of the disk. If it is nil, the store asks the operating system.
	Space func() (free, total int64, err error)
}

// Uses is what the leader says about some files.
type Uses struct {
	Needed []task.Sum // these stay, unless they are spare too
	Spare  []task.Sum // recorded results that may go when their space is needed
}

// Store is a folder of files named by their checksums. It keeps its index in memory, so that an idle disk can spin down.
type Store struct {
	cfg      Config
	evicting chan struct{} // held by MakeRoom, so that several callers do not each delete files for the same shortage
	opened   time.Duration // by Clock.Awake
	noted    LedgerTime    // when the orphans were last noted; only Expire uses it
	advanced time.Duration // when Expire last made the leader write an entry
	syncs    fsync.Shared

	mu      sync.Mutex
	entries map[task.Sum]*entry
	size    int64 // of all entries
	holds   map[task.Fence]hold

	checkpoints async.Signal // see CheckpointsChanged
}

// entry is the index record of a file that is stored, partly received, or expected to arrive.
type entry struct {
	size     int64
	whole    bool
	writing  bool          // the file is being written or deleted
	pins     int           // a reference count; the file is not cleaned up while it is above 0
	used     time.Duration // when the file was last used, by Clock.Awake
	promised time.Duration // the file is not deleted before this time
	expected time.Duration // nor before this time, unless it is spare
	claims   []claim

	ofCheckpoint bool          // see FreeReplaced
	heldUntil    time.Duration // an answer of the leader to an earlier question may lack the file
}

const partSuffix = ".part"

// sealedTime is the fixed modification time that all stored files get. A task with a hard link to a stored file could change its content. A
// different modification time reveals that.
var sealedTime = time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)

// IsSealed reports whether a mode and a date are those of a stored file.
func IsSealed(mode fs.FileMode, date time.Time) bool {
	return mode&0o222 == 0 && date.Equal(sealedTime)
}

// Open opens the file store, and creates its folder if needed.
func Open(cfg Config) (*Store, error) {
	if cfg.Space == nil {
		cfg.Space = func() (int64, int64, error) { return space(cfg.Dir) }
	}
	if err := os.MkdirAll(cfg.Dir, 0o700); err != nil {
		return nil, err
	}
	list, err := os.ReadDir(cfg.Dir)
	s, now := &Store{cfg: cfg, evicting: make(chan struct{}, 1), entries: map[task.Sum]*entry{}}, cfg.Clock.Awake()
	s.holds = map[task.Fence]hold{}
	s.opened = now
	s.advanced = now
	s.noted = s.readOrphans().At
	for _, file := range list {
		name, part := strings.CutSuffix(file.Name(), partSuffix)
		if info, err := file.Info(); err == nil && task.Sum(name).Valid() && s.entries[task.Sum(name)] == nil {
			// Reservations are lost in a restart, so protect every file from deletion for a while. Also mark the file as long
			// unused, or files would never expire on a machine that restarts every day.
			s.entries[task.Sum(name)] = &entry{size: info.Size(), whole: !part, used: now - cacheFor, expected: now + PromiseFor}
			s.size += info.Size()
		}
	}
	return s, err
}

func (s *Store) path(sum task.Sum) string { return filepath.Join(s.cfg.Dir, string(sum)) }

// update changes a file's index record under the mutex, and deletes the record if it is then empty.
func (s *Store) update(sum task.Sum, change func(*entry)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	e := s.entries[sum]
	if e == nil {
		e = &entry{}
		s.entries[sum] = e
	}
	s.size -= e.size
	change(e)
	s.size += e.size
	if e.size == 0 && !e.whole && !e.writing && e.pins == 0 {
		delete(s.entries, sum)
	}
}

// Size returns the bytes of all files in the store.
func (s *Store) Size() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.size
}

// Arrived returns how many bytes of a file the store has, and whether the file is complete. It does not access the disk.
func (s *Store) Arrived(sum task.Sum) (size int64, whole bool) {
	s.update(sum, func(e *entry) { size, whole = e.size, e.whole })
	return size, whole
}

// Has reports whether the store has a complete and unmodified copy of a file.
func (s *Store) Has(ctx context.Context, sum task.Sum) bool {
	size, whole := s.Arrived(sum)
	return whole && (sealed(s.path(sum), size) || s.Check(ctx, sum))
}

// Check reads a stored file and reports whether its checksum matches. It deletes a corrupt file.
func (s *Store) Check(ctx context.Context, sum task.Sum) bool {
	var found task.Sum
	file, err := s.Open(sum)
	if err == nil {
		found, _, err = Measure(ctx, file)
		_ = file.Close()
	}
	switch {
	case err == nil && found == sum:
		_ = seal(s.path(sum)) // if this fails, the file is just verified again at its next use
		return true
	case err == nil || errors.Is(err, fs.ErrNotExist):
		s.remove(sum, func(e *entry) bool { return e.whole })
	case ctx.Err() == nil: // the file is unreadable, so let a download replace it
		s.update(sum, func(e *entry) {
			if e.whole {
				e.size, e.whole = 0, false
			}
		})
	}
	return false
}

// seal makes a file read-only and sets the fixed modification time that marks it as unmodified.
func seal(path string) error {
	return errors.Join(os.Chtimes(path, time.Time{}, sealedTime), os.Chmod(path, 0o444))
}

func sealed(path string, size int64) bool {
	info, err := os.Stat(path)
	return err == nil && info.Size() == size && info.ModTime().Equal(sealedTime)
}

// remove deletes a complete or partial file if allowed returns true. It does not hold the mutex during disk access.
func (s *Store) remove(sum task.Sum, allowed func(*entry) bool) {
	taken := false
	s.update(sum, func(e *entry) {
		taken = !e.writing && allowed(e)
		if taken {
			e.size = 0
			e.whole = false
			e.writing = true
		}
	})
	if taken {
		_, _ = fileop.Remove(s.path(sum)), fileop.Remove(s.path(sum)+partSuffix) // a file that cannot be deleted is indexed again after a restart
		s.update(sum, func(e *entry) { e.writing = false })
	}
}

// Open opens a complete file for reading. The error is task.ErrNotFound if the store does not know it.
func (s *Store) Open(sum task.Sum) (*os.File, error) {
	if _, whole := s.Arrived(sum); !whole {
		return nil, task.NewProblem(task.ErrNotFound, "the file is not on this machine", "")
	}
	return os.OpenFile(s.path(sum), os.O_RDONLY|PlainFile, 0)
}

// Link creates a hard link to a stored file.
func (s *Store) Link(sum task.Sum, path string) error { return os.Link(s.path(sum), path) }

// CopyTo writes a stored file to a new path on the same file system. If that fails, it leaves no file.
func (s *Store) CopyTo(ctx context.Context, f task.File, path string) error {
	if err := s.MakeRoom(ctx, f.Size); err != nil {
		return err
	}
	from, err := s.Open(f.Sum)
	if err != nil {
		return err
	}
	defer from.Close()
	to, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL|PlainFile, 0o600)
	if err != nil {
		return err
	}
	for err == nil && ctx.Err() == nil {
		_, err = io.CopyN(to, from, syncEvery) // the kernel uses copy-on-write if the file system supports it
	}
	if err == io.EOF {
		err = nil
	}
	if err = errors.Join(err, context.Cause(ctx), to.Close()); err != nil {
		_ = fileop.Remove(path) // the first error says more
	}
	return err
}

// Pin protects files from deletion until unpin is called. It also works for files that have not arrived yet.
func (s *Store) Pin(sums ...task.Sum) (unpin func()) {
	count := func(by int) {
		for _, sum := range sums {
			s.update(sum, func(e *entry) { e.pins, e.used = e.pins+by, s.cfg.Clock.Awake() })
		}
	}
	count(1)
	return func() { count(-1) }
}

// PromiseFor is how long a reserved file is protected from deletion. It covers the time until the replicated ledger records that
// a job needs the file, which is normally seconds.
const PromiseFor = 10 * time.Minute

// Promise protects files from deletion for some minutes. Call it before recording the files in the replicated ledger.
func (s *Store) Promise(sums ...task.Sum) {
	now := s.cfg.Clock.Awake()
	for _, sum := range sums {
		s.update(sum, func(e *entry) { e.used, e.promised = now, now+PromiseFor })
	}
}

// Expect protects results from deletion for some minutes, so that the ledger can record them. It does not hold against a lack of space once
// the leader calls a file spare, which shows that the ledger has recorded it. Otherwise the results of the last ten minutes would have to
// fit on the disk.
func (s *Store) Expect(sums ...task.Sum) {
	now := s.cfg.Clock.Awake()
	for _, sum := range sums {
		s.update(sum, func(e *entry) { e.used, e.expected = now, now+PromiseFor })
	}
}

// List returns all complete files in the store. Each file is named by its checksum.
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

// Sync syncs the store's directory, so that newly added files survive a power cut. Concurrent callers share a sync.
func (s *Store) Sync() error {
	return s.syncs.Do(func() error { return fsync.Dir(s.cfg.Dir) })
}
