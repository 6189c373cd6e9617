//go:build unix

package process

import (
	"os"
	"strconv"
)

// Ending reports whether the first thread of a process has exited while another has not. List leaves out such a process as a zombie. If it
// is process 1 of a container, its last thread is still killing the other processes there.
func Ending(pid int) bool {
	threads, _ := os.ReadDir("/proc/" + strconv.Itoa(pid) + "/task") // none if the process is gone
	return len(threads) > 1 && IsZombie(pid)
}
