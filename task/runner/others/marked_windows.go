package others

import (
	"slices"
	"strings"

	"github.com/shirou/gopsutil/v4/process"
)

// MarkedWith returns the function for Own.Marked. prefix begins the entry of the environment that all tasks of this node have.
func MarkedWith(prefix string) func(pid int) bool {
	return func(pid int) bool {
		env, _ := (&process.Process{Pid: int32(pid)}).Environ() // fails for processes of other users, which are no tasks
		return slices.ContainsFunc(env, func(entry string) bool { return strings.HasPrefix(entry, prefix) })
	}
}
