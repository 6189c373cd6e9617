package syncer

import (
	"errors"
	"os"

	"golang.org/x/sys/windows"
)

const errFull = windows.ERROR_DISK_FULL

// IsFull reports whether an error means that a disk has no room left for this user.
func IsFull(err error) bool {
	return errors.Is(err, errFull) || errors.Is(err, windows.ERROR_HANDLE_DISK_FULL) || errors.Is(err, windows.ERROR_DISK_QUOTA_EXCEEDED)
}

// isReadOnly reports whether an error means that this user may not write somewhere.
func isReadOnly(err error) bool {
	return errors.Is(err, os.ErrPermission) || errors.Is(err, windows.ERROR_WRITE_PROTECT)
}

// isHeldOpen reports whether an error means that another program has a file to itself, as while it is being copied.
func isHeldOpen(err error) bool {
	return errors.Is(err, windows.ERROR_SHARING_VIOLATION) || errors.Is(err, windows.ERROR_LOCK_VIOLATION)
}

// StampOf returns the stamp of a file.
func StampOf(path string) (Stamp, error) {
	info, err := os.Stat(path)
	if err != nil {
		return Stamp{}, err
	}
	return Stamp{Size: info.Size(), Modified: info.ModTime().UnixNano()}, nil
}

// inodeOf returns 0: on Windows, a disk that is not mounted leaves no empty folder.
func inodeOf(string) uint64 { return 0 }

// openForWriting returns nothing: on Windows, a file that is being copied cannot be opened.
func openForWriting() map[string]bool { return nil }
