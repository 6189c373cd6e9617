package others

import (
	"context"

	"lanjobs/task"
	"lanjobs/task/runner/process"
)

// sessionOf finds no task: all processes of a login share one session.
func sessionOf(int) int { return -1 }

// markOf finds no task: the guard adopts no process on Windows.
func markOf(int, string) task.ExecutionID { return "" }

// useOf lacks the CPU time of the processes that have ended.
func useOf(_ context.Context, procs []proc) (use process.Use) {
	for _, p := range procs {
		use.CPU += p.used
		use.Memory += p.resident
	}
	return use
}
