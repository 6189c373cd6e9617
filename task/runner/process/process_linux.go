package process

import (
	"bytes"
	"errors"
	"io"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"lanjobs/task"
)

// List returns all processes except the kernel's own, and zombies, which only wait for their parent to reap them.
func List() ([]Info, error) {
	dir, err := os.Open("/proc")
	if err != nil {
		return nil, err
	}
	names, err := dir.Readdirnames(-1)
	if err := errors.Join(err, dir.Close()); err != nil {
		return nil, err
	}
	ofKernel := kernelThreads() // after the names, so that none of these pids can have gone to a process that is among them
	out := make([]Info, 0, len(names))
	buf := make([]byte, 1024)
	for _, name := range names {
		isProcess := name[0] >= '0' && name[0] <= '9'
		if !isProcess || ofKernel[name] {
			continue
		}
		if p, ok := readStat("/proc/"+name+"/stat", buf); ok {
			out = append(out, p)
		}
	}
	return out, nil
}

// kernelThreads returns the entries of /proc that the kernel has started for itself, often more than half of all. One read lists them,
// as the children of process 2. In a container that is an ordinary process, and the result is empty.
func kernelThreads() map[string]bool {
	parent, _ := readStat("/proc/2/stat", make([]byte, 1024))
	if parent.Name != "kthreadd" || parent.PPID != 0 {
		return nil
	}
	children, _ := os.ReadFile("/proc/2/task/2/children") // some kernels lack the file, which only costs time
	names := map[string]bool{}
	for name := range strings.FieldsSeq(string(children)) {
		names[name] = true
	}
	return names
}

// readStat reads the /proc/PID/stat file of a process. ok is false for zombies and for processes that have exited.
func readStat(path string, buf []byte) (p Info, ok bool) {
	fd, err := unix.Open(path, unix.O_RDONLY|unix.O_CLOEXEC, 0)
	if err != nil {
		return p, false
	}
	n, err := unix.Read(fd, buf)
	_ = unix.Close(fd)
	if err != nil || n <= 0 {
		return p, false
	}
	return parseStat(buf[:n])
}

// parseStat reads a line of /proc/PID/stat. The program name in parentheses can contain anything, so the fields are counted from the last
// ")".
func parseStat(line []byte) (p Info, ok bool) {
	open, end := bytes.IndexByte(line, '('), bytes.LastIndexByte(line, ')')
	if open < 1 || end < open {
		return p, false
	}
	f := strings.Fields(string(line[end+1:]))
	if len(f) < 20 || f[0] == "Z" || f[0] == "X" {
		return p, false
	}
	p.PID, _ = strconv.Atoi(strings.TrimSpace(string(line[:open])))
	p.Name = string(line[open+1 : end])
	p.PPID, _ = strconv.Atoi(f[1])
	p.pgrp, _ = strconv.Atoi(f[2])
	p.SID, _ = strconv.Atoi(f[3])
	p.Start, _ = strconv.ParseUint(f[19], 10, 64)
	p.Dying = isDying(f)
	p.Forked = flagsOf(f)&forkedFlag != 0
	return p, p.PID > 0
}

// The flags of a process in Linux's include/linux/sched.h.
const (
	exitingFlag  = 0x4   // PF_EXITING
	forkedFlag   = 0x40  // PF_FORKNOEXEC
	signaledFlag = 0x400 // PF_SIGNALED
)

// flagsOf reads the fields of a stat line from the state on, like isDying.
func flagsOf(fields []string) uint64 {
	const flagsAt = 6
	flags, _ := strconv.ParseUint(fields[flagsAt], 10, 64)
	return flags
}

// isDying uses that the kernel marks every fatal signal as a pending SIGKILL.
func isDying(fields []string) bool {
	const pendingAt = 28
	if len(fields) <= pendingAt {
		return false
	}
	pending, _ := strconv.ParseUint(fields[pendingAt], 10, 64)
	return flagsOf(fields)&(exitingFlag|signaledFlag) != 0 || pending&(1<<(unix.SIGKILL-1)) != 0
}

// Read returns a process, unless it has ended.
func Read(pid int) (Info, bool) {
	return readStat("/proc/"+strconv.Itoa(pid)+"/stat", make([]byte, 1024))
}

// StillRuns reports whether a listed process has neither ended nor begun to die.
func StillRuns(p Info) bool {
	now, exists := Read(p.PID)
	return exists && now.Start == p.Start && !now.Dying
}

// threadStatFiles returns the path of the stat file of each thread of a process.
func threadStatFiles(pid int) []string {
	paths, _ := filepath.Glob("/proc/" + strconv.Itoa(pid) + "/task/*/stat") // fails only for an invalid pattern
	return paths
}

// hasLiveThread reports whether a process has a thread that has not begun to die. That need not be its first thread.
func hasLiveThread(pid int) bool {
	buf := make([]byte, 1024)
	return slices.ContainsFunc(threadStatFiles(pid), func(path string) bool {
		thread, exists := readStat(path, buf)
		return exists && !thread.Dying
	})
}

// ignoresTerm reports whether SIGTERM does nothing to a process, because it ignores the signal or has ended.
func ignoresTerm(pid int) bool {
	hasEnded := func() bool { return IsZombie(pid) && !Ending(pid) }
	return listsSignal(pid, "SigIgn", unix.SIGTERM) || hasEnded()
}

// WasKilled reports whether a process has got SIGKILL. That signal stays pending until the process is reaped.
func WasKilled(pid int) bool { return listsSignal(pid, "ShdPnd", unix.SIGKILL) }

// listsSignal reports whether a set of signals in /proc/PID/status has a signal.
func listsSignal(pid int, set string, sig syscall.Signal) bool {
	status, _ := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/status") // empty if the process is gone
	_, rest, _ := strings.Cut(string(status), "\n"+set+":")
	mask, _, _ := strings.Cut(rest, "\n")
	signals, _ := strconv.ParseUint(strings.TrimSpace(mask), 16, 64)
	return signals&(1<<(sig-1)) != 0
}

// readArguments returns the command line of a process, or nothing if it has ended.
func readArguments(pid int) []string {
	line, _ := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/cmdline")
	return strings.Split(string(line), "\x00")
}

// BornAfter reports whether a process started more than a second after at. The kernel gives start times since boot, including sleep, in
// hundredths of a second.
func BornAfter(p Info, at task.Boot) bool {
	const tick, slack = 10 * time.Millisecond, time.Second
	return time.Duration(p.Start)*tick > time.Duration(at)+slack
}

// IsZombie reports whether a process has ended; its parent may not have reaped it yet.
func IsZombie(pid int) bool {
	_, ok := Read(pid)
	return !ok
}

// MayRun reports whether a process runs or is in a sleep that a signal ends. It is false once the process has obeyed SIGSTOP.
func MayRun(pid int) bool {
	stat, _ := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/stat") // empty if the process has ended
	_, state, _ := bytes.CutLast(stat, []byte(")"))
	return bytes.HasPrefix(state, []byte(" R")) || bytes.HasPrefix(state, []byte(" S"))
}

// readEnviron returns the environment of a process, with a zero byte after each entry, or "" if it cannot be read.
func readEnviron(pid int) string {
	b, _ := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/environ")
	return string(b)
}

// Signal signals a process unless its pid was reused for another one. A descriptor of the process keeps the pid from being reused during the
// check.
func Signal(p Info, sig syscall.Signal) {
	fd, err := unix.PidfdOpen(p.PID, 0)
	if errors.Is(err, unix.ENOSYS) {
		_ = unix.Kill(p.PID, sig) // Linux before 5.3 has no pidfd
		return
	}
	if err != nil {
		return
	}
	if now, ok := Read(p.PID); ok && now.Start == p.Start {
		_ = unix.PidfdSendSignal(fd, sig, nil, 0) // fails only if the process has ended
	}
	_ = unix.Close(fd)
}

// Orphans lists the processes, including zombies, that this process adopted when their parents exited. It reads the children of
// the main thread: the kernel gives orphans to that thread, and the guard starts tasks only on other threads. ok is false if the
// kernel does not list the children of threads.
func Orphans() (pids []int, ok bool) {
	list, err := orphanList()
	if err != nil {
		return nil, false
	}
	b, err := io.ReadAll(io.NewSectionReader(list, 0, math.MaxInt64))
	if err != nil {
		return nil, false
	}
	for s := range strings.FieldsSeq(string(b)) {
		if pid, err := strconv.Atoi(s); err == nil {
			pids = append(pids, pid)
		}
	}
	return pids, true
}

// orphanList stays open, because it is read at the end of every task.
var orphanList = sync.OnceValues(func() (*os.File, error) {
	return os.Open("/proc/self/task/" + strconv.Itoa(os.Getpid()) + "/children")
})

// Peer returns the id of the process at the other end of a unix socket, or 0 if it is unknown.
func Peer(fd int) int {
	cred, err := unix.GetsockoptUcred(fd, unix.SOL_SOCKET, unix.SO_PEERCRED)
	if err != nil {
		return 0
	}
	return int(cred.Pid)
}
