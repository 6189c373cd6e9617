//go:build !windows

package reading

import (
	"os/exec"
	"syscall"
)

// isolate makes the end of a command's context kill its children too. The program may be a script around the one that hangs.
func isolate(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
}
