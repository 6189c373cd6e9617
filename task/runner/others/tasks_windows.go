package others

import (
	"context"

	"lanjobs/task"
	"lanjobs/task/runner/process"
)

// listFamilies returns how all processes are related. The same call of the kernel tells what they use.
func listFamilies(ctx context.Context) ([]proc, error) { return list(ctx) }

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
