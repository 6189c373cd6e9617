//go:build unix

package command

import (
	"os"
	"runtime"

	"golang.org/x/sys/unix"
)

func lookInto(pipe *os.File) (state pipeState) {
	if conn, err := pipe.SyscallConn(); err == nil {
		_ = conn.Control(func(fd uintptr) { // it fails only for a closed file
			polled := []unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}
			_, err := unix.Poll(polled, 0)
			info, statErr := pipe.Stat()
			if err != nil || statErr != nil {
				return
			}
			empty := polled[0].Revents&unix.POLLIN == 0
			if runtime.GOOS == "darwin" { // there the end is readable too, and the size is the number of bytes that wait
				empty = info.Size() == 0
			}
			state.hasBytes = !empty
			state.ended = empty && polled[0].Revents&unix.POLLHUP != 0
		})
	}
	return state
}
