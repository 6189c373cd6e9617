package output

import (
	"path/filepath"
	"time"

	"lanjobs/task"
)

// LastWrite returns when the log of a running attempt has last grown, by this machine's wall clock. found is false if it has no output yet.
func (f *Folder) LastWrite(x task.ExecutionID) (last time.Time, found bool) {
	for slot := range 1 + logRing {
		written, hasOutput := lastWriteOf(logPath(filepath.Join(f.Dir, string(x)), slot))
		if hasOutput && written.After(last) {
			last = written
		}
	}
	return last, !last.IsZero()
}

// lastWriteOf opens the file, because Windows updates the entry in its folder only when the writer closes it.
func lastWriteOf(path string) (written time.Time, hasOutput bool) {
	file, err := openToRead(path)
	if err != nil {
		return time.Time{}, false
	}
	defer file.Close()
	info, err := file.Stat()
	if err != nil {
		return time.Time{}, false
	}
	return info.ModTime(), info.Size() > int64(logHeader)
}
