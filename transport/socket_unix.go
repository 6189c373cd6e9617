//go:build unix

package transport

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"syscall"
)

// checkSocketFolder refuses a socket folder that another user owns. Short socket paths are in shared folders, where an attacker could
// create the folder first. Root may use a user's folder.
func checkSocketFolder(dir string) error {
	info, err := os.Stat(dir)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return ErrNoNode
	case errors.Is(err, fs.ErrPermission):
		return fmt.Errorf("%w (%w)", ErrSocketPermission, err)
	case err != nil:
		return err
	}
	if uid := os.Getuid(); uid != 0 && int(info.Sys().(*syscall.Stat_t).Uid) != uid {
		return fmt.Errorf("%w: %s", ErrSocketPermission, dir)
	}
	return nil
}
