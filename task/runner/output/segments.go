package output

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"lanjobs/task"
)

// segment is one open file of a log.
type segment struct {
	file  segmentFile
	seq   uint64
	start [3]int64
	time  int64 // timestamp of the log record that was read last
	ended bool  // the record that marks the end of the log was read

	id        fileID
	bookmarks *bookmarks // nil for a short log
}

// segmentFile is a file on the disk, or a short log.
type segmentFile interface {
	io.ReadSeekCloser
	io.ReaderAt
}

// shortFile is the segmentFile of a short log.
type shortFile struct{ *bytes.Reader }

func (shortFile) Close() error { return nil }

func shortSegment(log []byte) (segment, error) {
	file := shortFile{bytes.NewReader(log)}
	seg, err := readSegmentHead(file)
	seg.file = file
	return seg, err
}

// openSegments opens the files of a log, the oldest first. A file that the writer begins meanwhile can be missed, which would look like
// dropped output, so it tries again. A writer that waits for its reader begins at most logRing files.
func (f *Folder) openSegments(x task.ExecutionID) ([]segment, error) {
	if log := f.short(x); log != nil {
		seg, err := shortSegment(log)
		return []segment{seg}, err
	}
	for try := 0; ; try++ {
		segments, err := openSlots(f.Dir, x)
		if err != nil || try > logRing || !missesFile(segments) {
			for i := range segments {
				seg := &segments[i]
				seg.id = fileID{execution: x, seq: seg.seq, start: seg.start, began: seg.time}
				seg.bookmarks = &f.bookmarks
			}
			return segments, err
		}
		closeSegments(segments)
	}
}

// missesFile reports whether a file is absent that the writer had not replaced when it began the newest one.
func missesFile(segments []segment) bool {
	newest, n := segments[len(segments)-1].seq, uint64(0)
	for _, seg := range segments {
		if seg.seq == 0 || seg.seq+logRing > newest {
			n++
		}
	}
	return n < 1+min(newest, logRing)
}

func openSlots(dir string, x task.ExecutionID) ([]segment, error) {
	if !plainName(string(x)) {
		return nil, fmt.Errorf("execution id %q: %w", x, task.ErrInvalid)
	}
	base := filepath.Join(dir, string(x))
	var out []segment
	for slot := range 1 + logRing {
		f, err := openToRead(logPath(base, slot))
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			closeSegments(out)
			return nil, err
		}
		seg, err := readSegmentHead(f)
		if err != nil { // the file was just created and has no header yet
			_ = f.Close()
			continue
		}
		seg.file = f
		out = append(out, seg)
		if slot == 0 && isOnlyFile(f) {
			break
		}
	}
	if len(out) == 0 {
		return nil, fmt.Errorf("output of %s on this machine: %w", x, task.ErrNotFound)
	}
	slices.SortFunc(out, func(a, b segment) int { return cmp.Compare(a.seq, b.seq) })
	return out, nil
}

// isOnlyFile reports whether the first file of a log is too small to have been followed by another, whatever the size of the next record.
func isOnlyFile(first *os.File) bool {
	info, err := first.Stat()
	return err == nil && info.Size() < logHeadSize/2
}

func readSegmentHead(f io.Reader) (segment, error) {
	var head [logHeader]byte
	if _, err := io.ReadFull(f, head[:]); err != nil {
		return segment{}, err
	}
	if string(head[:len(logMagic)]) != logMagic {
		return segment{}, errors.New("not a log file")
	}
	at := func(i int) uint64 { return binary.BigEndian.Uint64(head[len(logMagic)+8*i:]) }
	return segment{seq: at(0), start: [3]int64{int64(at(1)), int64(at(2)), int64(at(3))}, time: int64(at(4))}, nil
}

func closeSegments(segments []segment) {
	for _, s := range segments {
		_ = s.file.Close()
	}
}

// plainName reports whether a name can safely be part of a path.
func plainName(s string) bool {
	return s != "" && len(s) <= 64 && strings.Trim(s, "abcdefghijklmnopqrstuvwxyz0123456789") == ""
}
