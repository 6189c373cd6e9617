package syncer

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"lanjobs/task"
	"lanjobs/task/system/fileop"
)

// file is a file on the disk that is compared with recorded contents. It is read at most once, and only if a size is equal.
type file struct {
	path string // absolute
	Stamp
	sum  task.Sum // "" if it cannot be read
	read bool
	// sumOfRow is set if the file stands for a row.
	sumOfRow func(context.Context) task.Sum
}

func (f *file) checksum(ctx context.Context) task.Sum {
	switch {
	case f.read:
	case f.sumOfRow != nil:
		f.sum = f.sumOfRow(ctx)
	default:
		f.sum = SumOf(ctx, f.path)
	}
	f.read = true
	return f.sum
}

// has reports whether the file is known to have a content.
func (f *file) has(ctx context.Context, c content) bool {
	return c.sum != "" && c.Size == f.Size && c.sum == f.checksum(ctx)
}

// mayHave reports whether the file may have a content. The size alone decides if the content has no checksum, or the file cannot be read.
// The date would not do: a copy has another one, and an edit may keep a coarse one.
func (f *file) mayHave(ctx context.Context, c content) bool {
	if c.Size != f.Size {
		return false
	}
	return c.sum == "" || f.checksum(ctx) == "" || f.sum == c.sum
}

// isUnchanged reports whether nobody has touched the file since the first look at it.
func (f *file) isUnchanged() bool {
	now, err := StampOf(f.path)
	return err == nil && now == f.Stamp
}

// A checksum lets a later run know a file whose date has changed. Reading a whole library for that would delay the work for hours, so a run
// reads only so much before each job, and as much for the files that it adopts. A small file counts for the time that a disk needs to find it.
const (
	readAheadBytes = 256 << 20
	bytesPerSeek   = 64 << 10
)

// readAhead is what is left of readAheadBytes.
type readAhead int64

// sumOf returns the checksum of a file, or "" if it is too large for what is left.
func (left *readAhead) sumOf(ctx context.Context, path string, size int64) task.Sum {
	if !left.spend(size) {
		return ""
	}
	return SumOf(ctx, path)
}

func (left *readAhead) spend(size int64) bool {
	cost := readAhead(max(size, bytesPerSeek))
	if cost > *left {
		return false
	}
	*left -= cost
	return true
}

// TryWriting creates and removes a file in a folder, or in its nearest parent that exists.
func TryWriting(dir string) error {
	probe, err := os.CreateTemp(dir, ".lanjobs-*.part")
	if err == nil {
		_ = probe.Close()
		_ = fileop.Remove(probe.Name())
		return nil
	}
	_, missing := os.Lstat(dir)
	if parent := filepath.Dir(dir); parent != dir && errors.Is(missing, fs.ErrNotExist) {
		return TryWriting(parent)
	}
	return err
}
