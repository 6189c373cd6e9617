//go:build unix

package others

import "lanjobs/task/runner/process"

// MarkedWith returns the function for Own.Marked. prefix begins the entry of the environment that all tasks of this node have.
func MarkedWith(prefix string) func(pid int) bool {
	return func(pid int) bool { return process.ClaimOf(pid, prefix) != "" }
}
