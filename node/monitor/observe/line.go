package observe

import (
	"bufio"
	"bytes"
	"encoding/json"
	"io"
	"math"
	"os"
	"slices"
	"sort"
	"time"

	"lanjobs/task"
)

// readBytes is how many bytes of a file are read at once.
const readBytes = 64 << 10

// scanBlocks reads a file from an offset in large blocks of complete lines. It omits an incomplete last line.
func scanBlocks(f *os.File, offset int64) *bufio.Scanner {
	size := int64(readBytes)
	if info, err := f.Stat(); err == nil { // a reader that follows the log mostly finds a few lines
		size = min(size, max(info.Size()-offset, 0)+1)
	}
	s := bufio.NewScanner(io.NewSectionReader(f, offset, 1<<62))
	s.Buffer(make([]byte, size), math.MaxInt)
	s.Split(func(data []byte, _ bool) (int, []byte, error) {
		if n := bytes.LastIndexByte(data, '\n') + 1; n > 0 {
			return n, data[:n], nil
		}
		return 0, nil, nil
	})
	return s
}

// startAt returns the offset of a line in an audit file, shortly before the first event after a position. It is a binary search, so that a
// client that polls for new events does not make the node read the old ones each time.
func startAt(f *os.File, s span, after Position) (low int64) {
	info, err := f.Stat()
	if err != nil || after.Index < s.first {
		return 0
	}
	const step = 4 << 10
	r := bufio.NewReaderSize(nil, step)
	for high := info.Size(); high-low > step; {
		middle := (low + high) / 2
		r.Reset(io.NewSectionReader(f, middle, high-middle))
		partial, _ := r.ReadBytes('\n') // an error shows in the next read
		line, err := r.ReadBytes('\n')
		at, ok := s.position(bytes.TrimSuffix(line, []byte("\n")))
		if err == nil && ok && !after.Less(at) {
			low = middle + int64(len(partial)+len(line))
		} else { // also for a damaged line, so that no events are skipped
			high = middle
		}
	}
	return low
}

// endAt returns an offset in an audit file after which all events are newer than until. Queries about old jobs can then skip the newer
// events.
func endAt(f *os.File, size int64, until time.Time) int64 {
	if until.IsZero() {
		return size
	}
	block := make([]byte, 16<<10)
	step := int64(len(block))
	later := sort.Search(int(size/step), func(i int) bool {
		n, _ := f.ReadAt(block, int64(i)*step) // an unreadable block counts as before the time limit, so that no events are skipped
		lines := bytes.SplitN(block[:n], []byte("\n"), 3)
		var e task.Event
		return len(lines) == 3 && json.Unmarshal(lines[1], &e) == nil && e.Wall > until.UnixMilli()
	})
	return min(int64(later+1)*step, size)
}

// eachLineBackward calls use for each complete line of an audit file, newest first, until use returns false. It skips most lines that are
// too new for the filter. Of a block without matches it passes only the oldest line, so that the caller can tell how far back it is.
func eachLineBackward(f *os.File, w *matcher, use func(line []byte) bool) error {
	info, err := f.Stat()
	if err != nil {
		return err
	}
	var buf []byte
	var rest []byte // the end of a line that begins in an earlier block of the file
	first := true   // text after the last newline is not a complete line
	for at := endAt(f, info.Size(), w.Until); at > 0; {
		n := min(at, readBytes)
		at -= n
		buf = slices.Grow(buf[:0], int(n)+len(rest))
		chunk := buf[:n]
		if _, err := f.ReadAt(chunk, at); err != nil {
			return err
		}
		chunk = append(chunk, rest...)
		if parts := bytes.SplitN(chunk, []byte{'\n'}, 3); len(parts) == 3 && !w.mayMatch(parts[2]) {
			chunk, first = chunk[:len(parts[0])+1+len(parts[1])], false
		}
		for {
			earlier, line, found := bytes.CutLast(chunk, []byte{'\n'})
			if !found {
				break
			}
			if !first && !use(line) {
				return nil
			}
			first = false
			chunk = earlier
		}
		rest = append(rest[:0], chunk...)
	}
	if !first {
		use(rest)
	}
	return nil
}
