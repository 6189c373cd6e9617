package host

import (
	"os"
	"runtime"
	"time"

	"golang.org/x/sys/unix"

	"lanjobs/task"
	"lanjobs/task/runner/cgroup"
)

// usableMilliCPU returns task.Probe.MilliCPU.
func usableMilliCPU() int {
	cores := runtime.NumCPU()
	var allowed unix.CPUSet
	if unix.SchedGetaffinity(os.Getpid(), &allowed) == nil {
		cores = allowed.Count()
	}
	return cgroup.LimitCPU(1000 * cores)
}

// stopwatch returns a clock that shows microseconds.
func stopwatch(clock task.Clock) func() time.Duration { return clock.Awake }
