package local

import (
	"errors"
	"os"

	"golang.org/x/sys/windows"
)

// sharedFolder is a folder in which everybody may create files, and only their owner and administrators can change them.
func sharedFolder() string { return os.Getenv("ProgramData") }

func openEntry(name string) (*os.File, error) { return os.Open(name) }

// entryLock returns the file offset to lock. It lies far past the end of the file, because Windows blocks reads of locked bytes.
func entryLock() *windows.Overlapped { return &windows.Overlapped{OffsetHigh: 1} }

func lockEntry(f *os.File) error {
	return windows.LockFileEx(windows.Handle(f.Fd()), windows.LOCKFILE_EXCLUSIVE_LOCK|windows.LOCKFILE_FAIL_IMMEDIATELY, 0, 1, 0, entryLock())
}

// entryHeld reports whether the file that announces a node is locked, which means that the node is running.
func entryHeld(f *os.File) bool {
	return errors.Is(windows.LockFileEx(windows.Handle(f.Fd()), windows.LOCKFILE_FAIL_IMMEDIATELY, 0, 1, 0, entryLock()), windows.ERROR_LOCK_VIOLATION)
}

// entryOwner returns the owner of the file that announces a node, or "" if the owner is unknown.
func entryOwner(f *os.File, _ string) string {
	d, err := windows.GetSecurityInfo(windows.Handle(f.Fd()), windows.SE_FILE_OBJECT, windows.OWNER_SECURITY_INFORMATION)
	if err != nil {
		return ""
	}
	sid, _, err := d.Owner()
	if err != nil {
		return ""
	}
	name, _, _, err := sid.LookupAccount("")
	if err != nil {
		return sid.String()
	}
	return name
}
