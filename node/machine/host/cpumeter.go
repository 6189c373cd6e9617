package host

import (
	"context"
	"runtime"

	"github.com/shirou/gopsutil/v4/cpu"
	"github.com/shirou/gopsutil/v4/load"
)

// cpuMeter measures how many CPUs were busy since the last call. The load average is no substitute, because Linux includes processes
// that wait for a disk and Windows has none.
type cpuMeter struct{ last cpu.TimesStat }

// busy returns how many CPUs are busy. The first call returns the load average, because there is no earlier reading.
func (c *cpuMeter) busy(ctx context.Context) (float64, error) {
	times, err := cpu.TimesWithContext(ctx, false)
	if err != nil || len(times) == 0 {
		return 0, err
	}
	now, last := times[0], c.last
	c.last = now
	if last != (cpu.TimesStat{}) {
		return busyProcessors(last, now, runtime.NumCPU()), nil
	}
	if a, err := load.Avg(); err == nil {
		return min(a.Load1, float64(runtime.NumCPU())), nil
	}
	return 0, nil
}

// busyProcessors returns how many CPUs were busy on average between two readings.
func busyProcessors(last, now cpu.TimesStat, processors int) float64 {
	idle := now.Idle - last.Idle + now.Iowait - last.Iowait
	work := now.User - last.User + now.System - last.System + now.Nice - last.Nice + now.Irq - last.Irq +
		now.Softirq - last.Softirq + now.Steal - last.Steal
	if total := idle + work; total > 0 {
		return min(max(work/total, 0), 1) * float64(processors)
	}
	return 0
}
