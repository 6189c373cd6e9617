package process

import (
	"bytes"
	"encoding/binary"
	"errors"
	"syscall"

	"golang.org/x/sys/unix"

	"lanjobs/task"
)

// States of sys/proc.h.
const (
	stoppedState = 4 // SSTOP
	zombieState  = 5 // SZOMB
)

// execFlag is P_EXEC of sys/proc.h: the process has called exec.
const execFlag = 0x4000

func microsOf(t unix.Timeval) uint64 { return uint64(t.Sec)*1_000_000 + uint64(t.Usec) }

func List() ([]Info, error) {
	all, err := unix.SysctlKinfoProcSlice("kern.proc.all")
	if err != nil {
		return nil, err
	}
	out := make([]Info, 0, len(all))
	for _, k := range all {
		if k.Proc.P_stat == zombieState {
			continue
		}
		pid := int(k.Proc.P_pid)
		sid, err := unix.Getsid(pid)
		if err != nil {
			continue
		}
		out = append(out, Info{PID: pid, PPID: int(k.Eproc.Ppid), pgrp: int(k.Eproc.Pgid), SID: sid, Name: unix.ByteSliceToString(k.Proc.P_comm[:]),
			Start: microsOf(k.Proc.P_starttime), Forked: k.Proc.P_flag&execFlag == 0})
	}
	return out, nil
}

// BornAfter always returns false: macOS gives start times by the wall clock, which can jump.
func BornAfter(Info, task.Boot) bool { return false }

// IsZombie always returns false: launchd reaps orphans at once.
func IsZombie(int) bool { return false }

// MayRun reports whether a process has neither ended nor obeyed SIGSTOP.
func MayRun(pid int) bool {
	k, err := unix.SysctlKinfoProc("kern.proc.pid", pid)
	return err == nil && k.Proc.P_stat != stoppedState && k.Proc.P_stat != zombieState
}

// StillRuns reports whether a listed process has not ended.
func StillRuns(p Info) bool {
	k, err := unix.SysctlKinfoProc("kern.proc.pid", p.PID)
	return err == nil && k.Proc.P_stat != zombieState && microsOf(k.Proc.P_starttime) == p.Start
}

// hasLiveThread reports whether a process has not ended.
func hasLiveThread(pid int) bool {
	k, err := unix.SysctlKinfoProc("kern.proc.pid", pid)
	return err == nil && k.Proc.P_stat != zombieState
}

// ignoresTerm reports whether SIGTERM does nothing to a process, because it ignores the signal or has ended. fill_user64_externproc in XNU's
// bsd/kern/kern_sysctl.c fills the field.
func ignoresTerm(pid int) bool {
	k, err := unix.SysctlKinfoProc("kern.proc.pid", pid)
	if err != nil {
		return errors.Is(unix.Kill(pid, 0), unix.ESRCH)
	}
	return k.Proc.P_stat == zombieState || k.Proc.P_sigignore&(1<<(unix.SIGTERM-1)) != 0
}

// readEnviron returns the environment of a process of the same user.
func readEnviron(pid int) string {
	_, environment := readStart(pid)
	return environment
}

// readArguments returns the command line of a process of the same user.
func readArguments(pid int) []string {
	args, _ := readStart(pid)
	return args
}

// readStart returns what a process was started with. The kernel returns argc, path, arguments and environment, each ending with a zero byte.
func readStart(pid int) (args []string, environment string) {
	b, err := unix.SysctlRaw("kern.procargs2", pid)
	if err != nil || len(b) < 4 {
		return nil, ""
	}
	rest := b[4:]
	argc := int(binary.NativeEndian.Uint32(b))
	_, rest, _ = bytes.Cut(rest, []byte{0}) // skip the path of the program
	rest = bytes.TrimLeft(rest, "\x00")
	for ; argc > 0 && len(rest) > 0; argc-- {
		var arg []byte
		arg, rest, _ = bytes.Cut(rest, []byte{0})
		args = append(args, string(arg))
	}
	return args, string(rest)
}

// Tag does nothing, because macOS has no limit on file locks.
func Tag(int) {}

// TagOf always returns 0.
func TagOf(int) int { return 0 }

// Signal signals a process by its pid, because macOS has no handle for a process. The list is only a moment old, and pids are not reused so
// soon.
func Signal(p Info, sig syscall.Signal) { _ = unix.Kill(p.PID, sig) }

// Orphans is not supported: on macOS orphans become children of launchd. They are found by group, session and environment instead.
func Orphans() (pids []int, ok bool) { return nil, false }

// Peer returns the id of the process at the other end of a unix socket, or 0 if it is unknown.
func Peer(fd int) int {
	pid, _ := unix.GetsockoptInt(fd, unix.SOL_LOCAL, unix.LOCAL_PEERPID)
	return pid
}
