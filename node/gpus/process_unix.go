//go:build !windows

package gpus

import (
	"os/exec"
	"syscall"
)

// isolate makes the end of a command's context kill its children too. nvidia-smi may be a script around the program that hangs.
func isolate(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
}
