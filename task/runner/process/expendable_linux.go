package process

import (
	"bytes"
	"runtime"
	"strconv"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"
)

// This file makes the kernel kill tasks before the owner's programs when memory ends. A command must have its score before it can fork, or
// set a score of its own. Go runs no code of ours between fork and exec, and a helper program would double the cost of a short task. So the
// command inherits the score: this process takes it for the time of the fork.
//
// If memory ends at that moment, the kernel still prefers every task that is larger than this process. A program that another goroutine
// starts at that moment inherits the score too.
//
// A traced start is no alternative: it drops the rights of setuid programs, and a signal before the exec stops child and parent forever.

// taskOOMScore is the least oom_score_adj of a task. systemd gives a desktop's programs 200, and a browser gives its tabs 300.
const taskOOMScore = 500

// StartExpendable is like syscall.ForkExec, but the out-of-memory killer prefers the new process and its descendants. A score that cannot be
// set fails nothing.
func StartExpendable(path string, args []string, attr *syscall.ProcAttr) (pid int, err error) {
	ownScore.raise()
	defer ownScore.restore()
	return syscall.ForkExec(path, args, attr)
}

var ownScore oomScore

// oomScore is the oom_score_adj of this process. All threads share it, so it stays raised until the last of several forks has ended.
type oomScore struct {
	mu       sync.Mutex
	forks    int // how many are in progress
	isRaised bool
	usual    int // the score before it was raised
}

// raise sets the score to taskOOMScore, unless it is higher.
func (s *oomScore) raise() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.forks++
	if s.isRaised {
		return
	}
	usual, err := readOOMScore()
	if err == nil && usual < taskOOMScore {
		s.usual = usual
		s.isRaised = writeOOMScore(taskOOMScore) == nil
	}
}

// restore undoes one call of raise. Every process may return to the score that it has inherited.
func (s *oomScore) restore() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.forks--
	if s.forks == 0 && s.isRaised {
		s.isRaised = writeOOMScore(s.usual) != nil // after an error, the next fork tries again
	}
}

// oomScoreFile stays open, because it is used for every task.
var oomScoreFile = sync.OnceValues(func() (int, error) {
	return unix.Open("/proc/self/oom_score_adj", unix.O_RDWR|unix.O_CLOEXEC, 0)
})

func readOOMScore() (int, error) {
	fd, err := oomScoreFile()
	if err != nil {
		return 0, err
	}
	var text [16]byte
	n, err := unix.Pread(fd, text[:], 0)
	if err != nil {
		return 0, err
	}
	return strconv.Atoi(string(bytes.TrimSpace(text[:n])))
}

// writeOOMScore does not use CAP_SYS_RESOURCE. With it, the kernel would also make the score the lowest that a task may choose.
func writeOOMScore(score int) error {
	fd, err := oomScoreFile()
	if err != nil {
		return err
	}
	return withoutCapability(unix.CAP_SYS_RESOURCE, func() error {
		_, err := unix.Pwrite(fd, []byte(strconv.Itoa(score)), 0)
		return err
	})
}

// withoutCapability calls f on a thread that does not use one of the first 32 capabilities.
func withoutCapability(capability uint, f func() error) error {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	header := unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}
	var own [2]unix.CapUserData
	err := unix.Capget(&header, &own[0])
	fewer := own
	fewer[0].Effective &^= 1 << capability
	hasIt := err == nil && fewer != own
	if hasIt && unix.Capset(&header, &fewer[0]) == nil {
		defer func() { _ = unix.Capset(&header, &own[0]) }() // a thread may always use what is permitted to it
	}
	return f()
}
