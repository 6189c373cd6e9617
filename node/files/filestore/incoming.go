package filestore

import (
	"context"
	"crypto/rand"
	"errors"
	"io"
	"os"
	"syscall"

	"lanjobs/task"
	"lanjobs/task/system/bytelock"
	"lanjobs/task/system/fileop"
	"lanjobs/task/system/fsync"
)

// ErrTaken means that another transfer is writing the same file or has already completed it.
var ErrTaken = task.NewProblem(task.ErrConflict, "another transfer is already writing this file", "")

// Incoming is a file that is being written into the store. Each file has at most one writer at a time.
type Incoming struct {
	*Part
	store *Store
	key   task.Sum
	ended bool
	moved bool // the partial file has got another name
}

// Begin starts or resumes writing a file into the store. key is the file's SHA-256, or another hash that identifies the content if the
// SHA-256 is not known yet. The caller must call Close.
func (s *Store) Begin(key task.Sum) (*Incoming, error) {
	if !key.Valid() {
		return nil, task.NewProblem(task.ErrInvalid, "a SHA-256 has 64 hexadecimal digits in lower case", "")
	}
	taken, begun := false, false
	s.update(key, func(e *entry) {
		taken = e.writing || e.whole
		begun = e.size > 0
		if !taken {
			e.writing = true
		}
	})
	if taken {
		return nil, ErrTaken
	}
	in := &Incoming{store: s, key: key}
	file, err := os.OpenFile(in.path(), os.O_RDWR|os.O_CREATE|os.O_EXCL|PlainFile, 0o600)
	if err != nil {
		if begun {
			_ = os.Chmod(in.path(), 0o600) // a crash just before the final rename leaves the partial file read-only
		} else {
			_ = fileop.Remove(in.path())
		}
		file, err = os.OpenFile(in.path(), os.O_RDWR|os.O_CREATE, 0o600)
	}
	if err == nil {
		in.Part, err = Continue(file)
	}
	if err != nil {
		s.update(key, func(e *entry) { e.writing = false })
		return nil, err
	}
	return in, nil
}

func (in *Incoming) path() string { return in.store.path(in.key) + partSuffix }

// Append copies n bytes to the end of the partial file. If the disk fills up, it deletes the partial file.
func (in *Incoming) Append(ctx context.Context, from io.Reader, n int64) error {
	end := in.size + n
	in.hasRoom = func() error { return in.store.MakeRoom(ctx, end-in.size) }
	err := CopyN(ctx, in, from, n)
	if errors.Is(err, task.ErrTooLarge) || errors.Is(err, syscall.ENOSPC) {
		in.Discard()
	}
	return err
}

// Commit adds the received file to the store if its checksum matches, and deletes the file otherwise.
func (in *Incoming) Commit(ctx context.Context, sum task.Sum) error {
	defer in.Discard()
	if err := in.Finish(ctx, sum); err != nil {
		return err
	}
	return in.enter(sum)
}

// enter gives a verified, synced and closed file its name in the store.
func (in *Incoming) enter(sum task.Sum) error {
	err := in.rename(in.store.path(sum))
	if _, renaming := errors.AsType[*os.LinkError](err); renaming && sealed(in.store.path(sum), in.size) {
		err = nil // the store already has an identical file, and Windows cannot replace a read-only file
	}
	if err == nil {
		in.store.added(sum, in.size)
	}
	return err
}

// MoveTo verifies the checksum of the received file and renames the file to path. It does not wait for the disk: the file is for an
// attempt, which a power cut ends. The caller must call Discard afterwards.
func (in *Incoming) MoveTo(ctx context.Context, sum task.Sum, path string) error {
	if err := in.verify(ctx, sum); err != nil {
		return err
	}
	in.Part.Close()
	return in.rename(path)
}

func (in *Incoming) rename(path string) error {
	err := seal(in.path())
	if err == nil {
		err = rename(in.path(), path)
	}
	in.moved = err == nil
	return err
}

// Discard deletes the partial file.
func (in *Incoming) Discard() {
	if !in.ended {
		in.size, in.endsInHole = 0, false
		in.Close()
	}
}

// Close keeps the partial file, so that a later transfer can resume it. After Commit or Discard, Close does nothing.
func (in *Incoming) Close() {
	if in.ended {
		return
	}
	in.ended = true
	in.Part.Close()
	if in.size == 0 && !in.moved {
		_ = fileop.Remove(in.path())
	}
	in.store.update(in.key, func(e *entry) {
		e.writing = false
		e.used = in.store.cfg.Clock.Awake()
		if !e.whole {
			e.size = in.size
		}
	})
}

func (s *Store) added(sum task.Sum, size int64) {
	s.update(sum, func(e *entry) {
		e.size = size
		e.whole = true
		e.used = s.cfg.Clock.Awake()
	})
}

// Add stores a local file. The caller must have computed the checksum and called Pin to prevent deletion. If the file will never
// be written again, the caller may pass its path, so that Add can create a hard link instead of a copy.
func (s *Store) Add(ctx context.Context, f task.File, file *os.File, path string) error {
	if s.Has(ctx, f.Sum) {
		return nil
	}
	// Stored files become read-only and not executable, which affects all of their hard links. So executables and files that already have
	// other hard links are copied.
	if path != "" && !f.Executable() && isOnlyLink(file, path) && errors.Join(fsync.Contents(file), seal(path)) == nil && os.Link(path, s.path(f.Sum)) == nil {
		s.added(f.Sum, f.Size)
		return nil
	}
	if err := s.MakeRoom(ctx, f.Size); err != nil {
		return err
	}
	in, err := s.Begin(SumOfText(rand.Text()))
	if err != nil {
		return err
	}
	defer in.Discard()
	if err := in.Append(ctx, io.NewSectionReader(bytelock.Ignore(file), 0, f.Size), f.Size); err != nil {
		return err
	}
	return in.Commit(ctx, f.Sum)
}
