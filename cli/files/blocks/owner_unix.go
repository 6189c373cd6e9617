//go:build unix

package blocks

import (
	"os"
	"syscall"
)

// isMine reports whether this user owns a file. Anybody may put links into a folder in /var/tmp.
func isMine(e os.DirEntry) bool {
	info, err := e.Info()
	return err == nil && int(info.Sys().(*syscall.Stat_t).Uid) == os.Geteuid()
}
