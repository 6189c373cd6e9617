//go:build unix

package others

import (
	"context"

	"lanjobs/task"
	"lanjobs/task/runner/process"
)

// listFamilies returns how all processes are related. It is several times as fast as list, because it reads neither names nor times.
func listFamilies(context.Context) ([]proc, error) {
	all, err := process.List()
	return task.Map(all, func(p process.Info) proc { return proc{id: id{p.PID, p.Start}, parent: p.PPID, session: p.SID} }), err
}

// markOf returns the task whose environment a process has, or "".
func markOf(pid int, prefix string) task.ExecutionID { return process.ClaimOf(pid, prefix) }
