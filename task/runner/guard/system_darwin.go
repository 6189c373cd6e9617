package guard

import (
	"syscall"

	"lanjobs/task/runner/cgroup"
	"lanjobs/task/runner/users"
)

// adoptsOrphans is false, because launchd does that. An unknown child of the guard is another command that has just ended, or the shell of
// watchOver. Its mark would not protect that shell: macOS hides the environment of its own programs.
const adoptsOrphans = false

func becomeReaper() error { return nil }

func normalOOMScore() error { return nil }

func usableMemory() int64 { return 0 }

func hasEnded(int) bool { return false }

func wasKilled(int) bool { return false }

func commandAttr(_ *cgroup.Group, u *users.User) *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setsid: true, Credential: u.Credential()}
}

// reapOrphans does nothing: macOS gives orphans to launchd.
func (*guard) reapOrphans() {}

func makePipe() (ends [2]int, err error) {
	syscall.ForkLock.RLock() // no command may inherit the pipe before it is marked
	defer syscall.ForkLock.RUnlock()
	if err = syscall.Pipe(ends[:]); err == nil {
		syscall.CloseOnExec(ends[0])
		syscall.CloseOnExec(ends[1])
	}
	return ends, err
}

const fionread = 0x4004667f // _IOR('f', 127, int)
