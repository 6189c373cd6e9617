package guard

import (
	"os"
	"sync"

	"lanjobs/task"
	"lanjobs/task/runner/output"
)

// countedPipe reads the standard output of a batch. It knows how much the task has written, however late the guard reads it.
type countedPipe struct {
	clock  task.Clock
	opened chan struct{} // closed when file is set
	file   *os.File

	mu   sync.Mutex // held from a read until its bytes are counted, but never while a read waits
	read output.Count
}

func (p *countedPipe) open(f *os.File) *countedPipe {
	p.file = f
	close(p.opened)
	return p
}

// written returns the number of bytes that were read or are still in the pipe.
func (p *countedPipe) written() int64 {
	<-p.opened
	p.mu.Lock()
	defer p.mu.Unlock()
	n, _ := p.unread() // it fails for a closed pipe, which holds nothing
	return p.read.Bytes + int64(n)
}

// unread returns the number of bytes in the pipe.
func (p *countedPipe) unread() (n int, err error) {
	raw, err := p.file.SyscallConn()
	if err != nil {
		return 0, err
	}
	if closed := raw.Control(func(fd uintptr) { n, err = pipeBytes(fd) }); closed != nil {
		return 0, closed
	}
	return n, err
}

// add counts bytes that were drained after the task had ended.
func (p *countedPipe) add(data []byte) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.read.Add(data)
}

func (p *countedPipe) total() *output.Count {
	p.mu.Lock()
	defer p.mu.Unlock()
	return new(p.read)
}

// answerCount answers OpCount.
func (g *guard) answerCount(a *attempt, position int64) {
	answer := &Message{Op: OpCount, X: a.x, From: position, Bytes: a.stdout.written()}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.notify(answer)
}
