//go:build unix

package endpoint

import (
	"errors"
	"net"
	"os"
	"sync"

	"golang.org/x/sys/unix"

	"lanjobs/task/runner/files"
)

// listen gives the endpoint a socket, which it serves once somebody calls. Most tasks never do.
func (e *Endpoint) listen() (err error) {
	e.socket = e.Spare.moveTo(e)
	if e.socket == nil {
		e.socket, err = newSocket(e)
	}
	return err
}

// Spare is the listening socket of an endpoint. If nobody has called it, another endpoint may use it afterwards.
type Spare struct {
	listener *net.UnixListener
	file     *os.File // the same socket, to wait for a caller without accepting it
	path     string

	mu     sync.Mutex
	owner  *Endpoint
	called bool
}

func newSocket(e *Endpoint) (*Spare, error) {
	l, err := files.ListenUnix(e.Paths.Socket, e.Owner)
	if err != nil {
		return nil, err
	}
	s := &Spare{listener: l.(files.Socket).UnixListener, path: e.Paths.Socket, owner: e}
	if s.file, err = s.listener.File(); err != nil {
		return nil, errors.Join(err, l.Close())
	}
	go s.awaitCaller()
	return s, nil
}

// awaitCaller lets the owner of the socket serve it, as soon as a connection waits or the socket is closed.
func (s *Spare) awaitCaller() {
	if raw, err := s.file.SyscallConn(); err == nil {
		_ = raw.Read(hasCaller)
	}
	s.mu.Lock()
	s.called = true
	owner := s.owner
	s.mu.Unlock()
	_ = s.file.Close()
	owner.serve(s.listener)
}

func hasCaller(socket uintptr) bool {
	for {
		n, err := unix.Poll([]unix.PollFd{{Fd: int32(socket), Events: unix.POLLIN}}, 0)
		if !errors.Is(err, unix.EINTR) { // a signal is no caller
			return n != 0 || err != nil
		}
	}
}

// Close closes the socket and removes its file. s may be nil.
func (s *Spare) Close() {
	if s != nil {
		_, _ = s.listener.Close(), s.file.Close() // an error leaves nothing to do
		_ = os.Remove(s.path)                     // a node that starts removes what is left
	}
}

// moveTo gives the socket to another endpoint and returns it. If the task has changed its file, or if somebody has called the old path, it
// closes the socket and returns nil: that caller could otherwise act under the fence of the next task.
func (s *Spare) moveTo(e *Endpoint) *Spare {
	if s == nil {
		return nil
	}
	if info, err := os.Lstat(s.path); err == nil && info.Mode() == os.ModeSocket|0o600 && unix.Rename(s.path, e.Paths.Socket) == nil {
		s.path = e.Paths.Socket
		if s.passTo(e) {
			return s
		}
	}
	s.Close()
	return nil
}

// passTo changes the owner unless the socket has had a caller, and reports whether it did.
func (s *Spare) passTo(e *Endpoint) (passed bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if raw, err := s.file.SyscallConn(); err == nil && !s.called {
		_ = raw.Control(func(socket uintptr) { passed = !hasCaller(socket) })
	}
	if passed {
		s.owner = e
	}
	return passed
}
