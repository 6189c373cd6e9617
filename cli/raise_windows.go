package cli

import (
	"syscall"

	"lanjobs/task"
)

// raise does nothing, because a process on Windows ends only with an exit code.
func raise(task.Clock, syscall.Signal) {}
