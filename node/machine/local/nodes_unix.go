//go:build unix

package local

import (
	"errors"
	"os"
	"os/user"
	"runtime"
	"strconv"
	"syscall"

	"golang.org/x/sys/unix"
)

// sharedFolder is a folder in which everybody may create files, and only their owner can remove them. macOS cleans /tmp every few days, so
// another folder is used there.
func sharedFolder() string {
	if runtime.GOOS == "darwin" {
		return "/var/tmp"
	}
	return "/tmp"
}

// openEntry opens the file that announces a node. It does not follow symbolic links or block on a named pipe.
func openEntry(name string) (*os.File, error) {
	return os.OpenFile(name, os.O_RDONLY|unix.O_NOFOLLOW|unix.O_NONBLOCK, 0)
}

func lockEntry(f *os.File) error { return unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB) }

// entryHeld reports whether the file that announces a node is locked, which means that the node is running.
func entryHeld(f *os.File) bool {
	return errors.Is(unix.Flock(int(f.Fd()), unix.LOCK_SH|unix.LOCK_NB), unix.EWOULDBLOCK)
}

// entryOwner returns the owner of the file that announces a node, or "" if the node's data folder belongs to a different user.
func entryOwner(f *os.File, dataDir string) string {
	info, err := f.Stat()
	if err != nil {
		return ""
	}
	uid := info.Sys().(*syscall.Stat_t).Uid
	if dir, err := os.Stat(dataDir); err == nil && dir.Sys().(*syscall.Stat_t).Uid != uid {
		return ""
	}
	id := strconv.FormatUint(uint64(uid), 10)
	if u, err := user.LookupId(id); err == nil {
		return u.Username
	}
	return id
}
