package guard

import (
	"errors"
	"io"
	"os"
	"sync"
	"time"

	"lanjobs/task/runner/output"
)

// This file copies what tasks print into their logs. While attempts wait in the slot queue, readers start only for a task that is still there at
// the next check of deadlines, or that has left something in its pipes. Most very short tasks then need none.

// startReaders starts the readers of an attempt, unless they run. The caller holds mu.
func (g *guard) startReaders(a *attempt) {
	if a.unread == nil {
		return
	}
	a.pipes, a.unread = [2]*os.File{a.unread[0].open(), a.unread[1].open()}, nil
	go g.read(a, a.pipes[0], output.StreamOut, partOut)
	go g.read(a, a.pipes[1], output.StreamErr, partErr)
}

// finishPipes handles the unread pipes of an attempt whose processes have ended or never started. The caller holds mu.
func (g *guard) finishPipes(a *attempt) {
	if a.done != partAll && !exhausted(*a.unread) {
		g.startReaders(a)
		return
	}
	a.unread[0].close()
	a.unread[1].close()
	a.unread, a.done = nil, partAll
}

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
