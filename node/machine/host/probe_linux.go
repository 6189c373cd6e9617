package host

import (
	"os"
	"regexp"
	"runtime"
	"slices"
	"strings"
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

// cpuModel returns a text that is equal on machines with the same kinds of core, or "" if they are unknown.
func cpuModel() string {
	info, _ := os.ReadFile("/proc/cpuinfo") // without it, there are no lines
	lines := regexp.MustCompile(`(?m)^(cpu family|model|model name|CPU implementer|CPU part)\s*:.*$`).FindAllString(string(info), -1)
	slices.Sort(lines)
	return strings.Join(slices.Compact(lines), "\n")
}

// stopwatch returns a clock that shows microseconds.
func stopwatch(clock task.Clock) func() time.Duration { return clock.Awake }
