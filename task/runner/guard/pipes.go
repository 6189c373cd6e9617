package guard

import (
	"errors"
	"io"
	"os"
	"sync"
	"time"

	"lanjobs/task/runner/output"
)

// This file copies what tasks print into their logs.

var readBuffers = sync.Pool{New: func() any { b := make([]byte, 32<<10); return &b }}

// read copies a pipe into the log until its other end is closed or the attempt has ended.
func (g *guard) read(a *attempt, f *os.File, s output.Stream, p part) {
	buf := readBuffers.Get().(*[]byte)
	for {
		n, err := f.Read(*buf)
		if n > 0 {
			g.heardFrom(a)
			g.awaitReader(a, a.output)
			a.output.Append(s, (*buf)[:n])
		}
		if errors.Is(err, os.ErrDeadlineExceeded) {
			drain(f, *buf, func(b []byte) { a.output.Append(s, b) })
		}
		if err != nil {
			if !errors.Is(err, io.EOF) && !errors.Is(err, os.ErrDeadlineExceeded) {
				g.log.Warn("cannot read the output of a task", "execution", a.x, "error", err)
			}
			break
		}
	}
	readBuffers.Put(buf)
	_ = f.Close()
	g.markEnded(a, p)
}

// maxDrain limits the bytes that are read from a pipe after the command has exited. It exceeds the capacity of a pipe.
const maxDrain = 2 << 20

// drain reads what is in a pipe now and does not wait for more.
func drain(f *os.File, buf []byte, use func([]byte)) {
	if f.SetReadDeadline(time.Time{}) != nil {
		return
	}
	raw, err := f.SyscallConn()
	if err != nil {
		return
	}
	for total := 0; total < maxDrain; {
		n := 0
		err := raw.Read(func(fd uintptr) bool {
			n = readNow(fd, buf)
			return true
		})
		if err != nil || n <= 0 {
			return
		}
		use(buf[:n])
		total += n
	}
}
