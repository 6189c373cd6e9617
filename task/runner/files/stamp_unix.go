//go:build unix

package files

import (
	"io/fs"

	"golang.org/x/sys/unix"
)

// StampOf returns the stamp of a file or folder. It follows links.
func StampOf(path string) (Stamp, error) {
	var st unix.Stat_t
	err := unix.Stat(path, &st)
	for err == unix.EINTR {
		err = unix.Stat(path, &st)
	}
	if err != nil {
		return Stamp{}, err
	}
	mode := fs.FileMode(st.Mode).Perm()
	switch st.Mode & unix.S_IFMT {
	case unix.S_IFREG:
	case unix.S_IFDIR:
		mode |= fs.ModeDir
	default:
		mode |= fs.ModeIrregular
	}
	return Stamp{Size: st.Size, Mode: mode, Modified: st.Mtim.Nano(), Touched: st.Ctim.Nano(), Inode: st.Ino}, nil
}

// Touch lets the file system date a change in a folder, and returns the stamp that has this date.
func Touch(dir string) (Stamp, error) {
	if err := unix.Utimes(dir, nil); err != nil {
		return Stamp{}, err
	}
	return StampOf(dir)
}
