package syncer

import (
	"context"
	"os"
	"time"

	"lanjobs/node/files/filestore"
	"lanjobs/task"
)

// dateStep is the coarsest step in which file systems store dates, that of FAT.
const dateStep = 2 * time.Second

// Stamp is what the system says about a file without reading it.
type Stamp struct {
	Size     int64
	Modified int64 // nanoseconds since 1970
	// Touched is the time of the last change of any kind, which no program can set back. It is 0 on Windows. chmod, a new link or an
	// attribute changes it too, so it is only a reason to compare the content.
	Touched int64
}

// Same reports whether size and date are equal.
func (s Stamp) Same(other Stamp) bool { return s.Size == other.Size && s.Modified == other.Modified }

// dateStep returns the coarsest step to which a disk may have rounded the date.
func (s Stamp) dateStep() time.Duration {
	for _, step := range []time.Duration{dateStep, time.Second, 10 * time.Millisecond, time.Microsecond, 100} {
		if s.Modified%int64(step) == 0 {
			return step
		}
	}
	return time.Nanosecond
}

// notBefore reports whether a result is as new as its source. Its disk may have rounded down a date that it took from the source.
func (s Stamp) notBefore(source Stamp) bool { return s.Modified+int64(s.dateStep()) > source.Modified }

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

func hasSum(ctx context.Context, path string, sum task.Sum) bool {
	return sum != "" && SumOf(ctx, path) == sum
}

// Digest returns a short name for a text.
func Digest(text string) string { return string(filestore.SumOfText(text)[:16]) }
