//go:build unix

package transfer

import (
	"io/fs"
	"os"
	"syscall"
)

// copyOwnership gives the file name the group of like, and also its owner if this user may do that.
func copyOwnership(root *os.Root, name string, like fs.FileInfo) error {
	now, err := root.Stat(name)
	if err != nil {
		return err
	}
	has, wants := now.Sys().(*syscall.Stat_t), like.Sys().(*syscall.Stat_t)
	if has.Uid != wants.Uid {
		_ = root.Chown(name, int(wants.Uid), -1) // only root may
	}
	if has.Gid == wants.Gid {
		return nil
	}
	return root.Chown(name, -1, int(wants.Gid))
}

// deviceOf returns the number of the file system that has a file.
func deviceOf(info fs.FileInfo) uint64 { return uint64(info.Sys().(*syscall.Stat_t).Dev) }
