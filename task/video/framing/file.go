package framing

import (
	"bytes"
	"io"
)

// file reads the bytes that a scan needs. Whatever it cannot read counts as zeros, so that callers need not check lengths.
type file struct {
	r    io.ReaderAt
	size int64
	err  error // the first one

	window []byte
	from   int64 // the place of window in the file
}

const windowBytes = 32 << 10

// head returns the headBytes at a place. It is fast for places near each other, and its result is valid until the next call.
func (f *file) head(at int64) []byte {
	isInWindow := at >= f.from && at+headBytes <= f.from+int64(len(f.window))
	if !isInWindow {
		if f.window == nil {
			f.window = make([]byte, windowBytes)
		}
		f.from = at
		f.fill(f.window, at)
	}
	return f.window[at-f.from:][:headBytes]
}

// peek returns some bytes, and leaves the window where it is.
func (f *file) peek(at, length int64) []byte {
	data := make([]byte, length)
	f.fill(data, at)
	return data
}

func (f *file) fill(data []byte, at int64) {
	var n int
	if f.err == nil && at < f.size {
		n, f.err = f.r.ReadAt(data, at)
	}
	if f.err == io.EOF {
		f.err = nil
	}
	clear(data[n:])
}

// skipZeros returns the first place from at on that has no zero, or the size of the file.
func (f *file) skipZeros(at int64) int64 {
	for at < f.size {
		f.head(at)
		rest := f.window[at-f.from:]
		other := bytes.TrimLeft(rest, "\x00")
		at += int64(len(rest) - len(other))
		if len(other) > 0 {
			break
		}
	}
	return min(at, f.size)
}
