package others

import (
	"context"

	gopsutil "github.com/shirou/gopsutil/v4/process"

	"lanjobs/task/runner/process"
)

// useOf lacks the CPU time of the processes that have ended.
func useOf(ctx context.Context, procs []proc) (use process.Use) {
	for _, p := range procs {
		use.CPU += p.used
		memory, err := (&gopsutil.Process{Pid: int32(p.pid)}).MemoryInfoWithContext(ctx)
		if err == nil {
			use.Memory += int64(memory.RSS)
		}
	}
	return use
}
