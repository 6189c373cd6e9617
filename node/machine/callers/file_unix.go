//go:build unix

package callers

import (
	"os"

	"golang.org/x/sys/unix"
)

func lockByte(file *os.File, offset int64) error {
	return unix.FcntlFlock(file.Fd(), unix.F_SETLK, &unix.Flock_t{Type: unix.F_RDLCK, Start: offset, Len: 1})
}

func isByteFree(file *os.File, offset int64) bool {
	conflict := unix.Flock_t{Type: unix.F_WRLCK, Start: offset, Len: 1}
	err := unix.FcntlFlock(file.Fd(), unix.F_GETLK, &conflict)
	return err == nil && conflict.Type == unix.F_UNLCK
}
