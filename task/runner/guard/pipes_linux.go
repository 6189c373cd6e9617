package guard

import (
	"os"

	"golang.org/x/sys/unix"
)

// pipe is the read end of a task's stdout or stderr. It becomes a File only when somebody reads it.
type pipe struct{ fd int }

func outputPipe() (r pipe, w *os.File, err error) {
	var fds [2]int
	if err := unix.Pipe2(fds[:], unix.O_CLOEXEC); err != nil {
		return r, nil, os.NewSyscallError("pipe2", err)
	}
	return pipe{fds[0]}, os.NewFile(uintptr(fds[1]), "|1"), nil
}

// open returns a File that supports deadlines, and that owns the pipe from now on.
func (p pipe) open() *os.File {
	_, _ = unix.FcntlInt(uintptr(p.fd), unix.F_SETFL, unix.O_NONBLOCK) // cannot fail for a pipe
	return os.NewFile(uintptr(p.fd), "|0")
}

func (p pipe) close() { _ = unix.Close(p.fd) }

// exhausted reports whether both pipes are empty and have no writer.
func exhausted(p [2]pipe) bool {
	fds := []unix.PollFd{{Fd: int32(p[0].fd), Events: unix.POLLIN}, {Fd: int32(p[1].fd), Events: unix.POLLIN}}
	_, err := unix.Poll(fds, 0)
	return err == nil && fds[0].Revents == unix.POLLHUP && fds[1].Revents == unix.POLLHUP
}
