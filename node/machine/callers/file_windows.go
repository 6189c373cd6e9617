package callers

import (
	"os"

	"golang.org/x/sys/windows"
)

func byteAt(offset int64) *windows.Overlapped {
	return &windows.Overlapped{Offset: uint32(offset), OffsetHigh: uint32(offset >> 32)}
}

func lockByte(file *os.File, offset int64) error {
	const flags = windows.LOCKFILE_EXCLUSIVE_LOCK | windows.LOCKFILE_FAIL_IMMEDIATELY
	return windows.LockFileEx(windows.Handle(file.Fd()), flags, 0, 1, 0, byteAt(offset))
}

// isByteFree takes a lock for a moment, because Windows has no other test. The lock is shared, so that two tests do not see each other.
func isByteFree(file *os.File, offset int64) bool {
	handle := windows.Handle(file.Fd())
	if windows.LockFileEx(handle, windows.LOCKFILE_FAIL_IMMEDIATELY, 0, 1, 0, byteAt(offset)) != nil {
		return false
	}
	return windows.UnlockFileEx(handle, 0, 1, 0, byteAt(offset)) == nil
}
