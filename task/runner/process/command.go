//go:build unix

package process

import (
	"net"
	"runtime"

	"golang.org/x/sys/unix"
)

// taskNice is the nice value (scheduling priority) of tasks. At this value macOS still runs them on its performance cores.
const taskNice = 10

// LowerPriority lowers the priority of a new command and of everything that it starts. The caller keeps its own priority, because it has to
// act on deadlines in time.
func LowerPriority(group int) {
	own, err := niceOf(0)
	if err == nil && own < taskNice {
		_ = unix.Setpriority(unix.PRIO_PGRP, group, taskNice) // fails if the command has already exited
	}
}

// niceOf returns the nice value of a process, or on Linux of a thread. The id 0 means the caller.
func niceOf(id int) (int, error) {
	nice, err := unix.Getpriority(unix.PRIO_PROCESS, id)
	if runtime.GOOS == "linux" {
		nice = 20 - nice // Linux returns 20 - nice
	}
	return nice, err
}

// PeerOf returns the id of the process that listens at the other end of a unix socket, or 0 if it is unknown.
func PeerOf(conn net.Conn) (pid int) {
	if raw, err := conn.(*net.UnixConn).SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { pid = Peer(int(fd)) })
	}
	return pid
}
