//go:build unix

package client

import (
	"os/exec"
	"syscall"
)

// guardedAttr gives the command a process group of its own, so that it can be killed with its children, but without the task.
func guardedAttr() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: true} }

func killGuarded(cmd *exec.Cmd) { _ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
