package reading

import (
	"os/exec"
	"syscall"

	"golang.org/x/sys/windows"
)

// isolate keeps a command from opening a console window on the owner's desktop.
func isolate(cmd *exec.Cmd) {
	cmd.SysProcAttr = &syscall.SysProcAttr{CreationFlags: windows.CREATE_NO_WINDOW}
}
