//go:build unix

package guard

import (
	"cmp"
	"errors"
	"io"

	"golang.org/x/sys/unix"
)

// Read implements io.Reader. The pipe must be non-blocking.
func (p *countedPipe) Read(buf []byte) (n int, err error) {
	raw, err := p.file.SyscallConn()
	if err != nil {
		return 0, err
	}
	waitErr := raw.Read(func(fd uintptr) (done bool) {
		p.mu.Lock()
		defer p.mu.Unlock()
		n, err = unix.Read(int(fd), buf)
		p.read.Add(buf[:max(n, 0)])
		return !errors.Is(err, unix.EAGAIN)
	})
	if n > 0 || errors.Is(err, unix.EINTR) {
		return max(n, 0), nil
	}
	return 0, cmp.Or(waitErr, err, io.EOF)
}

func pipeBytes(fd uintptr) (int, error) { return unix.IoctlGetInt(int(fd), fionread) }
