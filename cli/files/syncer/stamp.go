package syncer

import (
	"context"
	"os"
	"time"

	"lanjobs/node/files/filestore"
	"lanjobs/task"
)

// coarsestMtimeStep is the coarsest resolution with which a file system stores mtimes, that of FAT.
const coarsestMtimeStep = 2 * time.Second

// Stamp is the size, mtime and ctime of a file, from stat.
type Stamp struct {
	Size     int64
	Modified int64 // nanoseconds since 1970
	// Touched is the ctime, which no program can set back. It is 0 on Windows. chmod, a new link or an attribute changes it too, so it is only a
	// reason to compare the content. In a recorded result it is a change tag instead (snapshot.withChangeTag).
	Touched int64
}

// Same reports whether size and mtime are equal. It ignores the ctime.
func (s Stamp) Same(other Stamp) bool { return s.Size == other.Size && s.Modified == other.Modified }

// mtimeStep returns the coarsest resolution to which a file system may have rounded this mtime.
func (s Stamp) mtimeStep() time.Duration {
	for _, step := range []time.Duration{coarsestMtimeStep, time.Second, 10 * time.Millisecond, time.Microsecond, 100} {
		if s.Modified%int64(step) == 0 {
			return step
		}
	}
	return time.Nanosecond
}

// notBefore reports whether s, the stamp of a result, is at least as new as source. It allows for a disk that has rounded down an mtime copied from
// the source.
func (s Stamp) notBefore(source Stamp) bool { return s.Modified+int64(s.mtimeStep()) > source.Modified }

// SumOf returns the checksum of a file, or "" if it cannot be read.
func SumOf(ctx context.Context, path string) task.Sum {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() { // opening a pipe would block
		return ""
	}
	file, err := os.Open(path)
	if err != nil {
		return ""
	}
	defer file.Close()
	sum, _, err := filestore.Measure(ctx, file)
	if err != nil {
		return ""
	}
	return sum
}

// hasSum reads the file at path, and reports whether it has the checksum sum. An empty sum never matches.
func hasSum(ctx context.Context, path string, sum task.Sum) bool {
	return sum != "" && SumOf(ctx, path) == sum
}

// Digest returns a hash of text, 16 characters long. Digests are stored on disk, so the function must never change.
func Digest(text string) string { return string(filestore.SumOfText(text)[:16]) }
