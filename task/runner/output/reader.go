package output

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"sync"

	"lanjobs/task"
)

// Query asks for a piece of an attempt's output.
type Query struct {
	Execution task.ExecutionID
	Stream    string // "stdout", "stderr", or "" for both in the order they arrived
	From      int64  // byte offset in the task's original output at which to start
	Limit     int    // maximum bytes to return; 0 = 1 MiB
	Tail      int    // if positive, read this many lines from the end and ignore From
	To        int64  // the offset at which Tail ends; 0 for the end of the log
	Times     string // time zone for a timestamp before each line, such as "+01:00" or "Z"; "" for no timestamps
	Hold      task.Millis
	Typed     bool // return a gap as Piece.Dropped, and not as a line
	// Find asks for the lines that contain this text, in upper or lower case, instead of Data. Limit then counts these lines.
	Find string
}

// Piece is a part of a task's log. Where output was dropped, Data has a line that says how much. The offsets include the dropped bytes.
type Piece struct {
	Data    []byte
	From    int64 // offset of the first byte of Data
	Next    int64 // offset of the first byte after Data
	Done    bool  // the attempt has ended and there is no more output
	Ended   bool  // the log itself says that the attempt has ended, so it is complete
	Dropped int64 // with Query.Typed: so many bytes are missing before Data
	Until   int64 // when the end of Data was printed: cluster time in Unix milliseconds
	Found   []Found

	marks   []mark
	midLine bool // Data begins within a line
}

// mark maps an index in Piece.Data to its offset in the task's output and to the time at which it was printed.
type mark struct {
	at     int
	offset int64
	time   int64
}

const logDefaultLimit = 1 << 20

var streamNames = map[string]Stream{"": streamBoth, "stdout": StreamOut, "stderr": StreamErr}

// Read returns a piece of output. Here Done only means that Data reaches the end of the stored log. If the attempt
// has no log, the error is task.ErrNotFound.
func (f *Folder) Read(q Query) (Piece, error) {
	s, ok := streamNames[q.Stream]
	if !ok {
		return Piece{}, fmt.Errorf("stream %q is neither stdout nor stderr: %w", q.Stream, task.ErrInvalid)
	}
	if q.Find != "" {
		return f.search(q, s)
	}
	return f.readPiece(q, s)
}

func (f *Folder) readPiece(q Query, s Stream) (Piece, error) {
	segments, err := f.openSegments(q.Execution)
	if err != nil {
		return Piece{}, err
	}
	defer closeSegments(segments)
	limit := int64(min(cmp.Or(max(q.Limit, 0), logDefaultLimit), 4*logDefaultLimit))
	if q.Times != "" {
		limit = min(limit, maxTimedBytes)
	}
	p, err := readPart(segments, q, s, limit)
	if err == nil && q.Typed && q.Tail > 0 { // the last lines may have a gap between them
		q.From, q.Tail = p.From, 0
		return f.readPiece(q, s)
	}
	if q.Times != "" {
		p.addTimes(q.Times)
	}
	return p, err
}

// readPart returns the part of a log that a query asks for, without timestamps.
func readPart(segments []segment, q Query, s Stream, limit int64) (Piece, error) {
	if q.Tail <= 0 {
		return copyLog(segments, s, max(q.From, 0), math.MaxInt64, limit, q.Typed)
	}
	end, err := logEnd(segments, s, cmp.Or(q.To, math.MaxInt64))
	if err != nil {
		return Piece{}, err
	}
	to := end
	if q.To == 0 {
		to += limit // include output that the task prints during this read
	}
	p, err := copyLog(segments, s, max(end-limit, 0), to, 2*limit, false)
	if next := bytes.IndexByte(p.Data, '\n') + 1; p.midLine && next < len(p.Data) { // of a last line beyond the limit, the end is better than nothing
		p.cut(next)
	}
	p.cut(len(p.Data) - len(lastLines(p.Data, q.Tail)))
	return p, err
}

// copyLog returns up to limit bytes of a stream between two offsets. With typed, a gap can only stand at the beginning of the piece.
func copyLog(segments []segment, s Stream, from, to, limit int64, typed bool) (Piece, error) {
	c := logCopy{piece: Piece{From: from, Next: from}, stream: s, to: to, left: limit}
	for i := range segments {
		if c.piece.Next >= to {
			return c.piece, nil
		}
		seg := &segments[i]
		if i+1 < len(segments) && segments[i+1].start[s] <= c.piece.Next {
			continue // this file ends before the wanted offset
		}
		switch start := seg.start[s]; {
		case c.piece.Next >= start:
		case typed && len(c.piece.Data) > 0:
			return c.piece, nil
		case typed:
			c.piece.Dropped, c.piece.Next = start-from, start
		default:
			c.markAt(len(c.piece.Data), start, seg.time)
			c.piece.Data = append(c.piece.Data, task.DroppedNote(start-c.piece.Next)...)
			c.piece.Next = start
		}
		full, err := c.segment(seg)
		c.piece.Until, c.piece.Ended = seg.time, seg.ended
		if err != nil || full {
			return c.piece, err
		}
	}
	c.piece.Done = true
	return c.piece, nil
}

// CopyTo writes both streams of a stored log to w, in the order in which they arrived, and without a note at a gap. Unlike Read, it holds
// nothing in memory.
func (f *Folder) CopyTo(w io.Writer, x task.ExecutionID) error {
	segments, err := f.openSegments(x)
	if err != nil {
		return err
	}
	defer closeSegments(segments)
	copyRecord := func(r *bufio.Reader, n int64) error {
		for n > 0 {
			data, err := r.Peek(int(min(n, int64(r.Size()))))
			if err == nil {
				_, err = w.Write(data)
			}
			if err != nil {
				return err
			}
			_, _ = r.Discard(len(data)) // cannot fail after Peek
			n -= int64(len(data))
		}
		return nil
	}
	for i := range segments {
		if err := eachRecord(&segments[i], segments[i].beginning(), streamBoth, copyRecord); err != nil {
			return err
		}
	}
	return nil
}

type logCopy struct {
	piece  Piece
	stream Stream
	to     int64 // the offset at which copying stops
	left   int64 // how many more bytes may be copied
}

// segment copies output from one log file. full reports whether the size limit was reached before the end of the file.
func (c *logCopy) segment(seg *segment) (full bool, err error) {
	from := seg.seek(c.stream, c.piece.Next)
	if at := from.lastByte[c.stream]; at > 0 {
		var last [1]byte
		if _, err := seg.file.ReadAt(last[:], at); err != nil {
			return false, err
		}
		c.piece.midLine = last[0] != '\n'
	}
	pos := from.offsets[c.stream]
	err = eachRecord(seg, from, c.stream, func(r *bufio.Reader, n int64) error {
		skip := min(max(c.piece.Next-pos, 0), n)
		if skip > 0 {
			if _, err := r.Discard(int(skip - 1)); err != nil {
				return err
			}
			last, err := r.ReadByte()
			if err != nil {
				return err
			}
			c.piece.midLine = last != '\n'
		}
		want := min(n-skip, c.left, c.to-c.piece.Next)
		if want > 0 {
			at := len(c.piece.Data)
			c.extend(want)
			if _, err := io.ReadFull(r, c.piece.Data[at:]); err != nil {
				c.piece.Data = c.piece.Data[:at] // this record is still being written
				return err
			}
			c.markAt(at, c.piece.Next, seg.time)
			c.piece.Next += want
			c.left -= want
		}
		pos += n
		if skip+want < n {
			full = true
			return io.EOF
		}
		return nil
	})
	return full, err
}

// extend makes Piece.Data longer by n bytes. It takes memory in large steps, because append would copy a large piece five times over.
func (c *logCopy) extend(n int64) {
	const growth = 7
	data := c.piece.Data
	if int(n) > cap(data)-len(data) {
		data = slices.Grow(data, int(min(n+growth*int64(len(data)), c.left)))
	}
	c.piece.Data = data[:len(data)+int(n)]
}

// markAt records, for the data from Piece.Data[place] on, its offset in the task's output and the time at which it was printed.
func (c *logCopy) markAt(place int, offset, at int64) {
	if n := len(c.piece.marks); n > 0 {
		if last := c.piece.marks[n-1]; last.time == at && last.offset-int64(last.at) == offset-int64(place) {
			return // the data directly follows the previous data and has the same timestamp
		}
	}
	c.piece.marks = append(c.piece.marks, mark{place, offset, at})
}

// readers has the buffers for reading logs. Most logs are far smaller than a buffer.
var readers = sync.Pool{New: func() any { return bufio.NewReaderSize(nil, 64<<10) }}

// eachRecord calls use for every complete record of a stream from a bookmark on, and keeps seg.time and seg.ended up to date. use must read
// or discard exactly the next n bytes of r. The end of the file ends the loop without an error, also in the middle of a record.
func eachRecord(seg *segment, from bookmark, s Stream, use func(r *bufio.Reader, n int64) error) error {
	r := readers.Get().(*bufio.Reader)
	defer readers.Put(r)
	rest := io.NewSectionReader(seg.file, from.at, math.MaxInt64-from.at)
	r.Reset(rest)
	seg.time = from.time
	here := from
	for {
		kind, err := r.ReadByte()
		var n uint64
		if err == nil {
			n, err = binary.ReadUvarint(r)
		}
		switch {
		case err != nil:
		case Stream(kind) == markTime || Stream(kind) == markEnd:
			seg.time, seg.ended = int64(n), Stream(kind) == markEnd
			continue // no bookmark here: the writer takes a timestamp back if the disk refuses the output behind it
		case s == streamBoth || s == Stream(kind):
			err = use(r, int64(n))
		default:
			_, err = r.Discard(int(n))
		}
		if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
			return nil
		}
		if err != nil {
			return err
		}
		buffered, _ := rest.Seek(0, io.SeekCurrent) // cannot fail
		end := from.at + buffered - int64(r.Buffered())
		isBookmarkDue := end/bookmarkEvery > here.at/bookmarkEvery
		here.pass(Stream(kind), int64(n), end)
		if isBookmarkDue && seg.bookmarks != nil {
			here.time = seg.time
			seg.bookmarks.add(seg.id, here)
		}
	}
}
