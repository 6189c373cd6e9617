//go:build unix

package upgrade

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"lanjobs/task"
)

// ForNode returns the path of a stored program if this process may run it as its node. This user must own the data folder and the program,
// and nobody else may be able to replace them. So sudo never runs the file of a user.
func (f Folder) ForNode(sum task.Sum) (string, error) {
	data, err := f.safeData()
	if err != nil {
		return "", err
	}
	path := FolderIn(data).Path(sum)
	for at := path; at != data; at = filepath.Dir(at) {
		if err := checkOwner(at, true); err != nil {
			return "", err
		}
	}
	return path, nil
}

// safeData returns the real path of the data folder, unless another user could replace it or its record.
func (f Folder) safeData() (string, error) {
	data, err := filepath.EvalSymlinks(filepath.Dir(string(f))) // the result has no link that another user could turn after the checks
	if err != nil {
		return "", err
	}
	if info, err := os.Lstat(f.recordPath()); err == nil && info.Mode()&0o077 != 0 { // such as a file from a git checkout
		return "", fmt.Errorf("%s is not private (chmod 600)", f.recordPath())
	}
	for at := data; ; at = filepath.Dir(at) {
		if err := checkOwner(at, at == data); err != nil {
			return "", err
		}
		if at == filepath.Dir(at) {
			return data, nil
		}
	}
}

// ForCommand returns the path of a stored program if this process may let it run a command.
func (f Folder) ForCommand(sum task.Sum) (string, error) { return f.ForNode(sum) }

// checkOwner returns an error if another user could replace a file or what a folder holds. Root may own the folders above the data folder.
func checkOwner(path string, inData bool) error {
	info, err := os.Lstat(path)
	if err != nil {
		return err
	}
	stat := info.Sys().(*syscall.Stat_t)
	mode := info.Mode()
	self := os.Geteuid()
	switch {
	case int(stat.Uid) != self && (inData || stat.Uid != 0):
		return fmt.Errorf("%s belongs to another user", path)
	case mode&fs.ModeSticky != 0 && !inData: // as in /tmp, only the owner of an entry can replace it
	case mode&0o002 != 0, mode&0o020 != 0 && int(stat.Gid) != os.Getegid():
		return fmt.Errorf("other users may change %s (chmod go-w)", path)
	}
	return nil
}

// withoutWindow is needed only on Windows.
func withoutWindow() *syscall.SysProcAttr { return nil }
