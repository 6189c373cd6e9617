package gpus

import (
	"syscall"

	"golang.org/x/sys/windows"
)

// withoutWindow keeps a program from opening a console window on the owner's desktop.
func withoutWindow() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{CreationFlags: windows.CREATE_NO_WINDOW}
}
