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

// file is a file on disk with its stamp and a lazily computed checksum. Comparisons read the file at most once, and only if the sizes are equal.
type file struct {
	path string // absolute
	Stamp
	sum  task.Sum // "" if it cannot be read
	read bool
	// sumOfParts is set if the file stands for a row or a folder.
	sumOfParts func(context.Context) task.Sum
}

// checksum returns the file's checksum, or "" if the file cannot be read. The first call computes it, and later calls return the cached value.
func (f *file) checksum(ctx context.Context) task.Sum {
	switch {
	case f.read:
	case f.sumOfParts != nil:
		f.sum = f.sumOfParts(ctx)
	default:
		f.sum = SumOf(ctx, f.path)
	}
	f.read = true
	return f.sum
}

// matches reports whether the file has the size and checksum of c. It returns false if c has no checksum.
func (f *file) matches(ctx context.Context, c snapshot) bool {
	return c.sum != "" && c.Size == f.Size && c.sum == f.checksum(ctx)
}

// mayMatch reports whether the file may have the content of c. The size alone decides if c has no checksum, or the file cannot be read. The mtime
// would not do: a copy has another one, and an edit may keep a coarse one.
func (f *file) mayMatch(ctx context.Context, c snapshot) bool {
	if c.Size != f.Size {
		return false
	}
	return c.sum == "" || f.checksum(ctx) == "" || f.sum == c.sum
}

// isUnchanged stats the file again, and reports whether its whole stamp, ctime included, is still the same.
func (f *file) isUnchanged() bool {
	now, err := StampOf(f.path)
	return err == nil && now == f.Stamp
}

// A checksum lets a later run recognise a file whose mtime has changed. Reading a whole library for that would delay the work for hours, so a run
// reads only so much before each job, and as much for the files that it adopts. A small file counts for the time that a disk needs to find it.
const (
	hashBudgetBytes = 256 << 20
	bytesPerSeek    = 64 << 10
)

// hashBudget is how many bytes may still be read for optional checksums. It starts at hashBudgetBytes.
type hashBudget int64

// sumOf charges a file's size to the budget and returns its checksum. It returns "" if the budget does not cover the file.
func (left *hashBudget) sumOf(ctx context.Context, path string, size int64) task.Sum {
	if !left.spend(size) {
		return ""
	}
	return SumOf(ctx, path)
}

// spend subtracts size, but at least bytesPerSeek, from the budget. If that is more than is left, it subtracts nothing and returns false.
func (left *hashBudget) spend(size int64) bool {
	cost := hashBudget(max(size, bytesPerSeek))
	if cost > *left {
		return false
	}
	*left -= cost
	return true
}

// TryWriting tests whether dir is writable, by creating and removing a temporary file in it, or in its nearest parent that exists.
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
