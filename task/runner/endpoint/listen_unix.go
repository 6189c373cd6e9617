//go:build unix

package endpoint

import (
	"net"
	"os"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"lanjobs/task/runner/files"
)

func (e *Endpoint) listen() (net.Listener, error) {
	if e.socket = e.Spare.moveTo(e.Paths.Socket); e.socket == nil {
		l, err := files.ListenUnix(e.Paths.Socket, e.Owner)
		if err != nil {
			return nil, err
		}
		e.socket = &Spare{l.(files.Socket).UnixListener, e.Paths.Socket}
	}
	return &loan{UnixListener: e.socket.listener}, nil
}

// Spare is the listening socket of an endpoint, which another may use after it.
type Spare struct {
	listener *net.UnixListener
	path     string
}

// Close closes the socket and removes its file. s may be nil.
func (s *Spare) Close() {
	if s != nil {
		_ = s.listener.Close() // an error leaves nothing to do
		_ = os.Remove(s.path)  // a node that starts removes what is left
	}
}

// moveTo gives the socket another path and returns it. If the task has changed its file, or if a connection to the old path waits, it
// closes the socket and returns nil: somebody else could otherwise act under the fence of the next task.
func (s *Spare) moveTo(path string) *Spare {
	if s == nil {
		return nil
	}
	if info, err := os.Lstat(s.path); err == nil && info.Mode() == os.ModeSocket|0o600 && unix.Rename(s.path, path) == nil {
		if s.path = path; !s.hasCaller() && s.listener.SetDeadline(time.Time{}) == nil {
			return s
		}
	}
	s.Close()
	return nil
}

func (s *Spare) hasCaller() bool {
	waiting := true
	if raw, err := s.listener.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) {
			n, err := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, 0)
			waiting = n != 0 || err != nil
		})
	}
	return waiting
}

// loan is a listener whose Close ends Accept, but leaves the socket open.
type loan struct {
	*net.UnixListener
	over atomic.Bool
}

func (l *loan) Accept() (net.Conn, error) {
	conn, err := l.UnixListener.Accept()
	if err != nil && l.over.Load() {
		return nil, net.ErrClosed
	}
	return conn, err
}

func (l *loan) Close() error {
	l.over.Store(true)
	return l.SetDeadline(time.Unix(1, 0))
}
