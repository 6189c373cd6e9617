package upgrade

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"syscall"

	"golang.org/x/sys/windows"

	"lanjobs/task"
	"lanjobs/transport/identity"
)

// ForNode returns the path of a stored program if this process may run it as its node. The data folder must be closed to all but its owner
// and the administrators, who can let the node run any job anyway.
func (f Folder) ForNode(sum task.Sum) (string, error) {
	if _, err := f.safeData(); err != nil {
		return "", err
	}
	return f.Path(sum), nil
}

// safeData returns the data folder, unless other users have access to it.
func (f Folder) safeData() (string, error) {
	data := filepath.Dir(string(f))
	if who := identity.SharedWith(data); len(who) > 0 {
		return "", fmt.Errorf("%s is accessible to %s", data, strings.Join(who, ", "))
	}
	return data, nil
}

// ForCommand returns the path of a stored program if this process may let it run a command. This user must own the data folder. An
// administrator's terminal never qualifies, because programs without its rights can write the user's files.
func (f Folder) ForCommand(sum task.Sum) (string, error) {
	token := windows.GetCurrentProcessToken()
	if token.IsElevated() {
		return "", errors.New("this is an administrator's terminal")
	}
	user, err := token.GetTokenUser()
	if err != nil {
		return "", err
	}
	data := filepath.Dir(string(f))
	descriptor, err := windows.GetNamedSecurityInfo(data, windows.SE_FILE_OBJECT, windows.OWNER_SECURITY_INFORMATION)
	if err != nil {
		return "", err
	}
	if owner, _, err := descriptor.Owner(); err != nil || owner == nil || !owner.Equals(user.User.Sid) {
		return "", fmt.Errorf("%s belongs to another user", data)
	}
	return f.ForNode(sum)
}

// withoutWindow keeps Windows from opening a console window for the child of a node that has none.
func withoutWindow() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{CreationFlags: windows.CREATE_NO_WINDOW}
}
