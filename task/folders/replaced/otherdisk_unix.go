//go:build unix

package replaced

import (
	"fmt"
	"os"
	"syscall"
)

// errOtherDisk is the error of a rename from one disk to another.
const errOtherDisk = syscall.EXDEV

// diskOf returns an id of the file system that has a folder, or "" if it is not known.
func diskOf(dir string) string {
	info, err := os.Stat(dir)
	if err != nil {
		return ""
	}
	return fmt.Sprint(info.Sys().(*syscall.Stat_t).Dev)
}

// hasOtherLinks reports whether the file at path has more than one name.
func hasOtherLinks(path string) bool {
	info, err := os.Lstat(path)
	return err == nil && info.Sys().(*syscall.Stat_t).Nlink > 1
}
