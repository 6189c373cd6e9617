package filestore

import (
	"context"
	"crypto/rand"
	"errors"
	"io"
	"os"
	"syscall"

	"lanjobs/task"
)

// ErrTaken means that somebody else is writing the file just now, or has completed it.
var ErrTaken = task.NewProblem(task.ErrConflict, "the file is arriving on another connection", "")

// Incoming is the part of a file that arrives in the store. Only one exists for a key at a time.
type Incoming struct {
	*Part
	store *Store
	key   task.Sum
	ended bool
}

// Begin starts a file, or continues it. key is its sum, or anything that identifies the content if the sum is not known yet. The caller must
// call Close.
func (s *Store) Begin(key task.Sum) (*Incoming, error) {
	if !key.Valid() {
		return nil, task.NewProblem(task.ErrInvalid, "a SHA-256 has 64 hexadecimal digits in lower case", "")
	}
	taken, begun := false, false
	s.update(key, func(e *entry) {
		if taken, begun = e.writing || e.whole, e.size > 0; !taken {
			e.writing = true
		}
	})
	if taken {
		return nil, ErrTaken
	}
	in := &Incoming{store: s, key: key}
	if begun {
		_ = os.Chmod(in.path(), 0o600) // the process may have died between sealing and renaming it
	} else {
		_ = os.Remove(in.path())
	}
	file, err := os.OpenFile(in.path(), os.O_RDWR|os.O_CREATE, 0o600)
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

// Append adds n bytes. If the disk fills up meanwhile, it deletes what has arrived.
func (in *Incoming) Append(ctx context.Context, from io.Reader, n int64) error {
	end := in.size + n
	in.hasRoom = func() error { return in.store.MakeRoom(ctx, end-in.size) }
	err := CopyN(ctx, in, from, n)
	if errors.Is(err, task.ErrTooLarge) || errors.Is(err, syscall.ENOSPC) {
		in.Discard()
	}
	return err
}

// Commit adds the file to the store if it has this sum, and deletes it otherwise.
func (in *Incoming) Commit(ctx context.Context, sum task.Sum) error {
	defer in.Discard()
	err := in.MoveTo(ctx, sum, in.store.path(sum))
	if _, renaming := errors.AsType[*os.LinkError](err); renaming && sealed(in.store.path(sum), in.size) {
		err = nil // an equal file came first, and Windows does not replace a read-only one
	}
	if err == nil {
		in.store.added(sum, in.size)
	}
	return err
}

// MoveTo moves the file out of the store if it has this sum. The caller must call Discard afterwards.
func (in *Incoming) MoveTo(ctx context.Context, sum task.Sum, path string) error {
	if err := errors.Join(in.Finish(ctx, sum), seal(in.path())); err != nil {
		return err
	}
	return os.Rename(in.path(), path)
}

// Discard deletes what has arrived.
func (in *Incoming) Discard() {
	if !in.ended {
		in.Part.Close()
		_ = os.Remove(in.path())
		in.size = 0
		in.Close()
	}
}

// Close keeps what has arrived, for the next Begin. It does nothing after Commit or Discard.
func (in *Incoming) Close() {
	if in.ended {
		return
	}
	in.ended = true
	if in.Part.Close(); in.size == 0 {
		_ = os.Remove(in.path())
	}
	in.store.update(in.key, func(e *entry) {
		if e.writing, e.used = false, in.store.cfg.Clock.Awake(); !e.whole {
			e.size = in.size
		}
	})
}

func (s *Store) added(sum task.Sum, size int64) {
	s.update(sum, func(e *entry) { e.size, e.whole, e.used = size, true, s.cfg.Clock.Awake() })
}

// Add stores an open file of this machine, whose sum the caller has measured and pinned. If nobody will write to the file again, path may be
// its name: then it is linked instead of copied.
func (s *Store) Add(ctx context.Context, f task.File, file *os.File, path string) error {
	if s.Has(ctx, f.Sum) {
		return nil
	}
	// Sealing changes the mode for all names of a file. So a program is copied, and so is a file that has another name elsewhere.
	if path != "" && !f.Executable() && onlyName(file, path) && errors.Join(file.Sync(), seal(path)) == nil && os.Link(path, s.path(f.Sum)) == nil {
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
	if err := in.Append(ctx, io.NewSectionReader(file, 0, f.Size), f.Size); err != nil {
		return err
	}
	return in.Commit(ctx, f.Sum)
}
