package macos

import (
	"io/fs"

	"golang.org/x/sys/unix"
)

func setAttribute(path, name string, value []byte) error {
	if err := unix.Setxattr(path, name, value, 0); err != nil {
		return &fs.PathError{Op: "setxattr", Path: path, Err: err}
	}
	return nil
}
