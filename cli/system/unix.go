//go:build unix

package system

import (
	"errors"
	"os"
	"os/user"
	"strconv"
	"syscall"

	"golang.org/x/sys/unix"
)

// Detached makes a program run in its own Unix session, so that it survives Ctrl-C and the closing of this terminal.
func Detached() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setsid: true}
}

// OwnerOf names the user that a folder belongs to.
func OwnerOf(dir string) string {
	info, err := os.Stat(dir)
	if err != nil {
		return "unknown"
	}
	st, ok := info.Sys().(*syscall.Stat_t)
	if !ok {
		return "unknown"
	}
	id := strconv.FormatUint(uint64(st.Uid), 10)
	if u, err := user.LookupId(id); err == nil {
		return u.Username
	}
	return id
}

// LockFile tries to lock a file. The operating system releases the lock when the process exits, even after a crash.
func LockFile(name string) (unlock func(), free bool, err error) {
	f, err := os.OpenFile(name, os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, false, err
	}
	if err := unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB); err != nil {
		f.Close()
		if errors.Is(err, unix.EWOULDBLOCK) {
			return nil, false, nil
		}
		return nil, false, err
	}
	return func() { f.Close() }, true, nil
}

// Privileged reports whether this process runs as root.
func Privileged() bool { return os.Geteuid() == 0 }

// EnableTerminal does nothing, because Unix terminals always support escape sequences.
func EnableTerminal(*os.File) error { return nil }

// InBackground reports whether another program has the terminal, because the shell runs this one in the background.
func InBackground(terminal *os.File) bool {
	group, err := unix.IoctlGetInt(int(terminal.Fd()), unix.TIOCGPGRP)
	return err == nil && int(int32(group)) != syscall.Getpgrp()
}

// StartedAtPrompt reports whether an interactive shell has started this process. Such a shell gives each command a process group of its
// own. The commands of a script share the script's group, and the command of ssh -t leads the first group of its session.
func StartedAtPrompt() bool {
	group := syscall.Getpgrp()
	session, err := unix.Getsid(0)
	return err == nil && group == os.Getpid() && group != session
}
