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

// The pipes of a task are numbered: 0 is its stdout and 1 its stderr.
var (
	pipeStreams = [2]output.Stream{output.StreamOut, output.StreamErr}
	pipeParts   = [2]part{partOut, partErr}
)

// pipeTimeout is how long pipes are read after the processes of their attempt have ended. An unrelated process may have inherited their
// other ends and keep them open.
const pipeTimeout = 100 * time.Millisecond

// readOutput starts a goroutine for each pipe of a new command that is still open after firstOutput.
func (g *guard) readOutput(a *attempt) {
	pipes := g.firstOutput(a)
	var closed part
	for i, f := range pipes {
		if f == nil {
			closed |= pipeParts[i]
		} else {
			go g.read(a, f, pipeStreams[i], pipeParts[i])
		}
	}
	g.mu.Lock()
	a.pipes = pipes
	g.limitReading(a)
	g.mu.Unlock()
	g.markEnded(a, closed)
}

// limitReading ends the reading of an attempt's pipes after pipeTimeout, if its processes have ended. The caller holds mu.
func (g *guard) limitReading(a *attempt) {
	if a.done&partProcesses != partProcesses || a.done == partAll {
		return
	}
	for _, f := range a.pipes {
		_ = f.SetReadDeadline(g.clock.Wall().Add(pipeTimeout)) // fails for nil, and on Windows, where the pipes close with the processes
	}
	if a.output != nil {
		a.output.Pace.Moved.Notify() // ends awaitReader
	}
}

// read copies a pipe into the log until its other end is closed or the attempt has ended.
func (g *guard) read(a *attempt, f *os.File, s output.Stream, p part) {
	buf := readBuffers.Get().(*[]byte)
	var from io.Reader = f
	if s == output.StreamOut && a.stdout != nil {
		from = a.stdout.open(f)
	}
	for {
		n, err := from.Read(*buf)
		if n > 0 {
			g.heardFrom(a)
			g.awaitReader(a, a.output)
			a.output.Append(s, (*buf)[:n])
		}
		if errors.Is(err, os.ErrDeadlineExceeded) {
			drain(f, *buf, func(b []byte) {
				if counted, is := from.(*countedPipe); is {
					counted.add(b)
				}
				a.output.Append(s, b)
			})
			g.discardRest(a, f)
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
