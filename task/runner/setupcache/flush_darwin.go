package setupcache

import (
	"golang.org/x/sys/unix"

	"lanjobs/task/system/fsync"
)

// flush writes all that is in a folder to the disk. It opens nothing inside, where another user could have put links.
func flush(dir string) error {
	err := unix.Sync()
	_ = fsync.Dir(dir) // on macOS this also empties the cache of the drive
	return err
}
