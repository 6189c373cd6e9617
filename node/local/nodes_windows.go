package local

import (
	"errors"
	"os"

	"golang.org/x/sys/windows"
)

// sharedFolder is a folder in which everybody may create files, and only their owner and administrators can change them.
func sharedFolder() string { return os.Getenv("ProgramData") }

func openEntry(name string) (*os.File, error) { return os.Open(name) }

// entryLock returns the offset at which an entry file is locked. It lies far past the end, because Windows blocks reads of locked bytes.
func entryLock() *windows.Overlapped { return &windows.Overlapped{OffsetHigh: 1} }

func lockEntry(f *os.File) error {
	return windows.LockFileEx(windows.Handle(f.Fd()), windows.LOCKFILE_EXCLUSIVE_LOCK|windows.LOCKFILE_FAIL_IMMEDIATELY, 0, 1, 0, entryLock())
}

// entryHeld reports whether a running node has locked its entry file.
func entryHeld(f *os.File) bool {
	return errors.Is(windows.LockFileEx(windows.Handle(f.Fd()), windows.LOCKFILE_FAIL_IMMEDIATELY, 0, 1, 0, entryLock()), windows.ERROR_LOCK_VIOLATION)
}

// entryOwner returns the user who owns a node's entry file, or "" if the owner is unknown.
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
