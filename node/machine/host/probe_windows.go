package host

import (
	"os"
	"runtime"
	"time"
	"unsafe"

	"golang.org/x/sys/windows"

	"lanjobs/task"
)

func usableMilliCPU() int { return 1000 * runtime.NumCPU() }

func cpuModel() string { return os.Getenv("PROCESSOR_IDENTIFIER") }

// stopwatch returns the performance counter. The usual clocks of Windows advance in steps that are longer than a slice of the probe.
func stopwatch(task.Clock) func() time.Duration {
	read := func(p *windows.LazyProc) (n int64) {
		_, _, _ = p.Call(uintptr(unsafe.Pointer(&n))) // cannot fail since Windows XP
		return n
	}
	kernel := windows.NewLazySystemDLL("kernel32.dll")
	counter := kernel.NewProc("QueryPerformanceCounter")
	tick := float64(time.Second) / float64(read(kernel.NewProc("QueryPerformanceFrequency")))
	first := read(counter)
	return func() time.Duration { return time.Duration(float64(read(counter)-first) * tick) }
}
