//go:build unix

package others

import (
	"golang.org/x/sys/unix"

	"lanjobs/task"
	"lanjobs/task/runner/process"
)

// sessionOf returns the id of a process's session, or -1 if the process has ended.
func sessionOf(pid int) int {
	session, err := unix.Getsid(pid)
	if err != nil {
		return -1
	}
	return session
}

// markOf returns the task whose environment a process has, or "".
func markOf(pid int, prefix string) task.ExecutionID { return process.ClaimOf(pid, prefix) }
