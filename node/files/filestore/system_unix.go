//go:build unix

package filestore

import (
	"os"
	"syscall"
)

// PlainFile is a flag that changes nothing for a regular file. Without it, package os makes four system calls to set and clear it.
const PlainFile = syscall.O_NONBLOCK

// isOnlyLink reports whether path is the only hard link to an open file. It returns false for a symbolic link.
func isOnlyLink(file *os.File, path string) bool {
	opened, err1 := file.Stat()
	named, err2 := os.Lstat(path)
	return err1 == nil && err2 == nil && os.SameFile(opened, named) && named.Sys().(*syscall.Stat_t).Nlink == 1
}

// rename is os.Rename without its look at the new name, which in a large folder costs a fifth of storing a small file.
func rename(from, to string) error {
	switch err := syscall.Rename(from, to); err {
	case nil:
		return nil
	case syscall.EINTR:
		return rename(from, to)
	default:
		return &os.LinkError{Op: "rename", Old: from, New: to, Err: err}
	}
}
