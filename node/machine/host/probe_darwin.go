package host

import (
	"runtime"
	"time"

	"golang.org/x/sys/unix"

	"lanjobs/task"
)

func usableMilliCPU() int { return 1000 * runtime.NumCPU() }

func cpuModel() string {
	name, _ := unix.Sysctl("machdep.cpu.brand_string") // "" means unknown
	return name
}

func stopwatch(clock task.Clock) func() time.Duration { return clock.Awake }
