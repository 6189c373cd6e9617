package host

import (
	"runtime"
	"time"

	"lanjobs/task"
)

func usableMilliCPU() int { return 1000 * runtime.NumCPU() }

func stopwatch(clock task.Clock) func() time.Duration { return clock.Awake }
