//go:build !windows

package gpus

import "syscall"

func withoutWindow() *syscall.SysProcAttr { return nil }
