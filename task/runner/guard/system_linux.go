package guard

import (
	"os"
	"runtime"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"lanjobs/task/runner/cgroup"
	"lanjobs/task/runner/users"
)

// becomeReaper makes this process a subreaper: it becomes the parent of every descendant whose own parent exits.
func becomeReaper() error { return unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) }

// The kernel gives orphans to the main thread. The goroutine that calls Main keeps that thread for itself, so no command is started there,
// and the children of the thread are exactly the orphans. Only an init function can be sure to run on it.
func init() {
	if len(os.Args) > 1 && os.Args[1] == Command {
		runtime.LockOSThread()
	}
}

// reapOrphan removes an orphan that has ended, and returns its pid. It returns 0 if there is none. It must be called on the main thread.
func reapOrphan() int {
	pid, _ := unix.Wait4(-1, nil, unix.WNOHANG|unix.WNOTHREAD, nil) // fails if there is no orphan at all
	return max(pid, 0)
}

// normalOOMScore resets a negative oom_score_adj to 0, so that tasks do not inherit the node's protection from the out-of-memory
// killer. It keeps a positive value, which protects the rest of the machine and which only a privileged process could lower.
func normalOOMScore() error {
	const path = "/proc/self/oom_score_adj"
	b, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	if n, err := strconv.Atoi(strings.TrimSpace(string(b))); err != nil || n >= 0 {
		return err
	}
	return os.WriteFile(path, []byte("0"), 0o600)
}

// oomKills returns how many processes the kernel has killed for lack of memory since it started, including those in control groups.
func oomKills() (uint64, bool) {
	b, err := os.ReadFile("/proc/vmstat")
	if err != nil {
		return 0, false
	}
	_, rest, found := strings.Cut(string(b), "\noom_kill ")
	if !found {
		return 0, false
	}
	line, _, _ := strings.Cut(rest, "\n")
	n, err := strconv.ParseUint(strings.TrimSpace(line), 10, 64)
	return n, err == nil
}

// commandAttr gives a command its own session and process group. The kernel kills the command if the guard process dies, or the thread
// that has started it. So no goroutine of the guard may end while it is locked to its thread.
func commandAttr(group *cgroup.Group, u *users.User) *syscall.SysProcAttr {
	attr := &syscall.SysProcAttr{Setsid: true, Pdeathsig: syscall.SIGKILL, Credential: u.Credential()}
	if group != nil {
		attr.UseCgroupFD, attr.CgroupFD = true, group.FD
	}
	return attr
}

func makePipe() (ends [2]int, err error) {
	err = syscall.Pipe2(ends[:], syscall.O_CLOEXEC)
	return ends, err
}
