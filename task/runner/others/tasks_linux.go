package others

import (
	"context"

	"lanjobs/task"
	"lanjobs/task/runner/process"
)

// useOf counts as the guard does for the peak memory, so that the two figures can be compared.
func useOf(_ context.Context, procs []proc) process.Use {
	return process.UseOf(task.Map(procs, func(p proc) int { return p.pid }))
}
