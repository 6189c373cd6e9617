//go:build unix

package filestore

import (
	"os"
	"syscall"
)

// onlyName reports whether path is the one name of an open file, and no symbolic link to it.
func onlyName(file *os.File, path string) bool {
	opened, err1 := file.Stat()
	named, err2 := os.Lstat(path)
	return err1 == nil && err2 == nil && os.SameFile(opened, named) && named.Sys().(*syscall.Stat_t).Nlink == 1
}
