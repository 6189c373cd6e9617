package observe

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"os"
	"slices"
	"sort"
	"time"

	"lanjobs/task"
)

// readBytes is how many bytes of a file are read at once.
const readBytes = 256 << 10

// lineReader returns the complete lines of a file from an offset on.
type lineReader struct {
	r      *bufio.Reader
	offset int64 // behind the last returned line
	long   []byte
	seen   int64 // ahead has returned the lines before this offset
}

func newLineReader(f io.ReaderAt, offset int64) *lineReader {
	return &lineReader{r: bufio.NewReaderSize(io.NewSectionReader(f, offset, 1<<62), readBytes), offset: offset}
}

// ahead returns the next complete lines, as many as fit into the read buffer, without moving on. It returns nil for lines that it has
// returned before.
func (l *lineReader) ahead() []byte {
	if l.offset < l.seen {
		return nil
	}
	b, _ := l.r.Peek(readBytes) // an error means only that the file ends earlier
	b = b[:bytes.LastIndexByte(b, '\n')+1]
	l.seen = l.offset + int64(len(b))
	return b
}

// skip advances the reader past lines that the caller has previewed with the ahead method.
func (l *lineReader) skip(lines []byte) {
	n, _ := l.r.Discard(len(lines))
	l.offset += int64(n)
}

// next returns the next line without its line end. It is valid until the next call. Without a further complete line, the error is io.EOF.
func (l *lineReader) next() ([]byte, error) {
	line, err := l.r.ReadSlice('\n')
	if errors.Is(err, bufio.ErrBufferFull) {
		l.long = append(l.long[:0], line...)
		for errors.Is(err, bufio.ErrBufferFull) {
			line, err = l.r.ReadSlice('\n')
			l.long = append(l.long, line...)
		}
		line = l.long
	}
	if err != nil {
		return nil, err
	}
	l.offset += int64(len(line))
	return line[:len(line)-1], nil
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
		n, _ := f.ReadAt(block, int64(i)*step) // what cannot be read counts as early, so nothing is skipped
		lines := bytes.SplitN(block[:n], []byte("\n"), 3)
		var e task.Event
		return len(lines) == 3 && json.Unmarshal(lines[1], &e) == nil && e.Wall > until.UnixMilli()
	})
	return min(int64(later+1)*step, size)
}

// eachLineBackward calls use for each complete line of a file, the last one first, until use returns false. It skips most lines
// that are later than w.Until, unless that is zero.
// Of a block of lines that cannot match, use gets only the oldest, so that it can tell when to stop.
func eachLineBackward(f *os.File, w *want, use func(line []byte) bool) error {
	info, err := f.Stat()
	if err != nil {
		return err
	}
	var buf []byte
	var rest []byte // beginning of the read part, up to its first line end
	first := true   // text behind the last line end is not a complete line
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
			i := bytes.LastIndexByte(chunk, '\n')
			if i < 0 {
				break
			}
			if !first && !use(chunk[i+1:]) {
				return nil
			}
			first = false
			chunk = chunk[:i]
		}
		rest = append(rest[:0], chunk...)
	}
	if !first {
		use(rest)
	}
	return nil
}
