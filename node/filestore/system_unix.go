//go:build unix

package filestore

import (
	"os"
	"syscall"
)

// plainFile is a flag that changes nothing for a regular file. Without it, package os makes four system calls to set and clear it.
const plainFile = syscall.O_NONBLOCK

// isOnlyLink reports whether path is the only hard link to an open file. It returns false for a symbolic link.
func isOnlyLink(file *os.File, path string) bool {
	opened, err1 := file.Stat()
	named, err2 := os.Lstat(path)
	return err1 == nil && err2 == nil && os.SameFile(opened, named) && named.Sys().(*syscall.Stat_t).Nlink == 1
}
