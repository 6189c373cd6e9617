//go:build unix

package blocks

import (
	"os"
	"syscall"
)

// isOwnedByUser reports whether this user owns a file. Anybody may put links into a folder in /var/tmp.
func isOwnedByUser(e os.DirEntry) bool {
	info, err := e.Info()
	return err == nil && int(info.Sys().(*syscall.Stat_t).Uid) == os.Geteuid()
}
