package guard

import (
	"errors"
	"os"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"unsafe"

	"golang.org/x/sys/unix"

	"lanjobs/task/runner/cgroup"
	"lanjobs/task/runner/process"
	"lanjobs/task/runner/users"
)

// adoptsOrphans means that a child of the guard which it does not know is the orphan of a task.
const adoptsOrphans = true

// becomeReaper makes this process a subreaper: it becomes the parent of every descendant whose own parent exits.
func becomeReaper() error { return unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0) }

// The kernel gives orphans to the main thread. The guard's first goroutine keeps that thread for itself, so no command is started there,
// and its children are exactly the orphans (process.Orphans). Only an init function can be sure to run on that thread.
func init() {
	if len(os.Args) > 1 && os.Args[1] == Command {
		runtime.LockOSThread()
	}
}

// reapOrphans removes the children that have ended and that no goroutine waits for. It leaves the rest to the next call if a fork is in
// progress, or if it meets a command.
func (g *guard) reapOrphans() {
	if !g.children.searching.TryLock() {
		return
	}
	defer g.children.searching.Unlock()
	for pid := endedChild(); pid != 0; pid = endedChild() {
		g.mu.Lock()
		isCommand := g.children.mains[pid] != nil
		delete(g.children.orphans, pid)
		g.mu.Unlock()
		if isCommand {
			return
		}
		_, _ = unix.Wait4(pid, nil, unix.WNOHANG, nil) // fails for a command that has just been removed
	}
}

// endedChild returns the pid of a child that has ended, without removing it. It returns 0 if there is none.
func endedChild() int {
	type childInfo struct { // how siginfo_t begins for SIGCHLD
		_   [3]int32
		_   [0]uintptr
		pid int32
	}
	var info unix.Siginfo
	if unix.Waitid(unix.P_ALL, 0, &info, unix.WEXITED|unix.WNOHANG|unix.WNOWAIT, nil) != nil {
		return 0
	}
	return int((*childInfo)(unsafe.Pointer(&info)).pid)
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

// usableMemory returns how many bytes the guard and its tasks may use.
func usableMemory() int64 {
	var info unix.Sysinfo_t
	_ = unix.Sysinfo(&info) // fails only for an invalid address
	total, _ := cgroup.LimitMemory(uint64(info.Totalram)*uint64(info.Unit), 0)
	return int64(total)
}

// hasEnded reports whether a process is gone. Unlike a read in /proc, it cannot block.
func hasEnded(pid int) bool { return errors.Is(unix.Kill(pid, 0), unix.ESRCH) }

// wasKilled reports whether a process has got SIGKILL and is not gone yet.
func wasKilled(pid int) bool { return process.WasKilled(pid) }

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

const fionread = unix.TIOCINQ
