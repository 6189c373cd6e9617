package process

import (
	"os"
	"strconv"

	"golang.org/x/sys/unix"
)

// pipesOf returns the pipes that a process has open, or none if it hides its files.
func pipesOf(pid int) (ends []pipeEnd) {
	for fd := range maxDescriptors {
		path := "/proc/" + strconv.Itoa(pid) + "/fd/" + strconv.Itoa(fd)
		link, err := os.Lstat(path) // its mode says how the file was opened
		if err != nil {
			continue
		}
		var stat unix.Statx_t
		err = unix.Statx(unix.AT_FDCWD, path, unix.AT_STATX_DONT_SYNC, unix.STATX_TYPE|unix.STATX_INO, &stat) // asks no share, which may hang
		if err == nil && stat.Mode&unix.S_IFMT == unix.S_IFIFO {
			ends = append(ends, pipeEnd{fd: fd, id: pipeID(stat.Ino), writes: link.Mode()&0o200 != 0})
		}
	}
	return ends
}
