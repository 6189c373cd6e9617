package guard

import (
	"sync/atomic"
	"syscall"

	"lanjobs/task/runner/process"
)

// currentUse returns what the processes of a running attempt use.
func (a *attempt) currentUse() process.Use {
	switch {
	case a.launch.Container != nil:
		return process.UseOf(process.Descendants(a.launch.Container.Pid))
	case a.group != nil:
		return process.UseOf(a.group.Pids())
	}
	return process.UseOf(append([]int{a.pid}, process.Descendants(a.pid)...))
}

// totalUse returns what the system has counted for all processes of an ended attempt, and reports whether it has such a count.
func (a *attempt) totalUse() (process.Use, bool) {
	cpu, ok := a.group.TakeCPU()
	return process.Use{CPU: cpu}, ok
}

// inheritedPeak is the peak memory of the guard when it was last read, and some more, because the kernel's counts are approximate.
var inheritedPeak atomic.Int64

// peakOf returns the peak memory of an ended command in bytes, or 0 if it is unknown. A command shares the guard's memory until its exec,
// so Linux reports at least the guard's peak for it.
func peakOf(r *syscall.Rusage) int64 {
	peak := int64(r.Maxrss) << 10
	if peak > inheritedPeak.Load() {
		inheritedPeak.Store(process.OwnPeak() * 5 / 4)
	}
	if peak <= inheritedPeak.Load() {
		return 0
	}
	return peak
}
