//go:build unix

package files

import (
	"errors"
	"io/fs"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

func OwnedByUs(info fs.FileInfo) bool {
	st, ok := info.Sys().(*syscall.Stat_t)
	return ok && int(st.Uid) == os.Getuid()
}

// SameOwner reports whether two files belong to the same user.
func SameOwner(a, b fs.FileInfo) bool {
	return a.Sys().(*syscall.Stat_t).Uid == b.Sys().(*syscall.Stat_t).Uid
}

// MayExecute reports whether the effective user of this process may execute a file or enter a directory.
func MayExecute(path string) bool {
	err := unix.Faccessat(unix.AT_FDCWD, path, unix.X_OK, unix.AT_EACCESS)
	return err == nil || errors.Is(err, unix.ENOSYS)
}

// Owns reports whether a file belongs to the user. It always returns true for the node's own user, who has the same rights as the node.
func (o Owner) Owns(info fs.FileInfo) bool {
	return o == Owner{} || int(info.Sys().(*syscall.Stat_t).Uid) == o.UID
}

// MoveInto moves a file or folder into an open folder, whose path another user may change meanwhile.
func MoveInto(dir *os.File, name, from string) error {
	return unix.Renameat(unix.AT_FDCWD, from, int(dir.Fd()), name)
}

// RemoveFrom removes a file or an empty folder from an open folder.
func RemoveFrom(dir *os.File, name string) error {
	if unix.Unlinkat(int(dir.Fd()), name, 0) == nil {
		return nil
	}
	return unix.Unlinkat(int(dir.Fd()), name, unix.AT_REMOVEDIR)
}

// IsUntouched reports whether a private directory is empty and still private.
func IsUntouched(dir string) bool {
	fd, err := unix.Open(dir, unix.O_RDONLY|unix.O_DIRECTORY|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0)
	if err != nil {
		return false
	}
	defer unix.Close(fd)
	var info unix.Stat_t
	if unix.Fstat(fd, &info) != nil || info.Mode&0o7777 != 0o700 {
		return false
	}
	for buf := make([]byte, 1024); ; {
		n, err := unix.ReadDirent(fd, buf)
		if err != nil || n == 0 {
			return err == nil
		}
		if _, entries, _ := unix.ParseDirent(buf[:n], 1, nil); entries > 0 {
			return false
		}
	}
}
