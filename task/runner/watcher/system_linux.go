package watcher

import (
	"strconv"

	"golang.org/x/sys/unix"

	"lanjobs/task/runner/cgroup"
)

// adoptOrphans makes this process a subreaper, which it stays after an exec.
func adoptOrphans() error { return unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) }

// keepProgram returns a path by which this process can run its program after an exec, even if exe was removed meanwhile.
func keepProgram(exe string) string {
	fd, err := unix.Open("/proc/self/exe", unix.O_RDONLY, 0)
	if err != nil {
		return exe
	}
	return "/proc/self/fd/" + strconv.Itoa(fd)
}

// killGroup also reaches the processes that this user may not signal, such as those under sudo.
func killGroup(dir string) { cgroup.KillAll(dir) }
