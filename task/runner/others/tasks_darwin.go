package others

import (
	"context"
	"time"

	gopsutil "github.com/shirou/gopsutil/v4/process"

	"lanjobs/task/runner/process"
)

// useOf lacks the CPU time of the processes that have ended. Its memory is the resident size, which omits the pages that macOS has
// compressed. Those are most of the memory of a task that hangs.
func useOf(ctx context.Context, procs []proc) (use process.Use) {
	for _, p := range procs {
		asked := &gopsutil.Process{Pid: int32(p.pid)}
		if times, err := asked.TimesWithContext(ctx); err == nil {
			use.CPU += time.Duration((times.User + times.System) * float64(time.Second))
		}
		if memory, err := asked.MemoryInfoWithContext(ctx); err == nil {
			use.Memory += int64(memory.RSS)
		}
	}
	return use
}
