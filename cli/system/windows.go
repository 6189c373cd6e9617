//go:build windows

package system

import (
	"errors"
	"math"
	"os"
	"syscall"

	"golang.org/x/sys/windows"
)

// Detached makes a program run without a console, so that it survives Ctrl-C and the closing of this window.
func Detached() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{CreationFlags: windows.DETACHED_PROCESS | windows.CREATE_NEW_PROCESS_GROUP, HideWindow: true}
}

// OwnerOf returns "unknown" on Windows, where access lists decide instead of a single owner.
func OwnerOf(string) string { return "unknown" }

// LockFile tries to lock a file. The operating system releases the lock when the process exits, even after a crash.
func LockFile(name string) (unlock func(), free bool, err error) {
	f, err := os.OpenFile(name, os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, false, err
	}
	var held []*windows.Overlapped
	unlock = func() {
		for _, at := range held { // after Close alone, Windows may keep a lock for a while
			_ = windows.UnlockFileEx(windows.Handle(f.Fd()), 0, 1, 0, at)
		}
		f.Close()
	}
	// Windows locks bytes, not files. The database bbolt locks the last possible byte, and older versions of lanjobs the first.
	for _, at := range []*windows.Overlapped{{Offset: math.MaxUint32, OffsetHigh: math.MaxUint32}, {}} {
		if err := windows.LockFileEx(windows.Handle(f.Fd()), windows.LOCKFILE_EXCLUSIVE_LOCK|windows.LOCKFILE_FAIL_IMMEDIATELY, 0, 1, 0, at); err != nil {
			unlock()
			if errors.Is(err, windows.ERROR_LOCK_VIOLATION) {
				err = nil
			}
			return nil, false, err
		}
		held = append(held, at)
	}
	return unlock, true, nil
}

// Privileged reports whether this process runs as an administrator.
func Privileged() bool { return windows.GetCurrentProcessToken().IsElevated() }

// EnableTerminal turns on escape sequences in a Windows console. It fails if the console does not support them.
func EnableTerminal(f *os.File) error {
	var mode uint32
	h := windows.Handle(f.Fd())
	if err := windows.GetConsoleMode(h, &mode); err != nil {
		return err
	}
	return windows.SetConsoleMode(h, mode|windows.ENABLE_VIRTUAL_TERMINAL_PROCESSING)
}

// InBackground returns false, because a console has no background.
func InBackground(*os.File) bool { return false }

// StartedAtPrompt returns true, because Windows starts the commands of a prompt and of a script in the same way.
func StartedAtPrompt() bool { return true }
