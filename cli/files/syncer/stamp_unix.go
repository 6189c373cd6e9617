//go:build unix

package syncer

import (
	"errors"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

const errFull = unix.ENOSPC

// IsFull reports whether an error means that a disk has no room left for this user.
func IsFull(err error) bool { return errors.Is(err, errFull) || errors.Is(err, unix.EDQUOT) }

// isReadOnly reports whether an error means that this user may not write somewhere.
func isReadOnly(err error) bool {
	return errors.Is(err, os.ErrPermission) || errors.Is(err, unix.EROFS)
}

// isHeldOpen reports false: no program can keep others from reading a file.
func isHeldOpen(error) bool { return false }

func stat(path string) (st unix.Stat_t, err error) {
	for {
		if err = unix.Stat(path, &st); err != unix.EINTR {
			return st, err
		}
	}
}

// StampOf returns the stamp of a file.
func StampOf(path string) (Stamp, error) {
	st, err := stat(path)
	return Stamp{Size: st.Size, Modified: st.Mtim.Nano(), Touched: st.Ctim.Nano()}, err
}

// inodeOf returns a number that tells a mounted folder from the empty one beneath it.
func inodeOf(dir string) uint64 {
	st, _ := stat(dir)
	return st.Ino
}

// openForWriting returns the real paths of the files that programs are writing, as far as Linux shows them to this user.
func openForWriting() map[string]bool {
	open := map[string]bool{}
	links, _ := filepath.Glob("/proc/[0-9]*/fd/*")
	for _, link := range links {
		if info, err := os.Lstat(link); err == nil && info.Mode()&0o200 != 0 {
			if path, err := os.Readlink(link); err == nil {
				open[path] = true
			}
		}
	}
	return open
}
