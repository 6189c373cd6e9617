package sysclock

import (
	"sync"
	"time"
	"unsafe"

	"golang.org/x/sys/windows"
)

var (
	kernelbase       = windows.NewLazySystemDLL("kernelbase.dll")
	queryInterrupt   = kernelbase.NewProc("QueryInterruptTime")         // time since boot, including sleep
	queryUnbiased    = kernelbase.NewProc("QueryUnbiasedInterruptTime") // time since boot, excluding sleep
	interruptPerUnit = 100 * time.Nanosecond
)

// hasInterruptTime is false in Wine 8, for one. The tick count also includes sleep.
var hasInterruptTime = sync.OnceValue(func() bool { return queryInterrupt.Find() == nil })

func bootTime() time.Duration {
	if !hasInterruptTime() {
		return windows.DurationSinceBoot()
	}
	return readInterruptTime(queryInterrupt)
}

func awakeTime() time.Duration { return readInterruptTime(queryUnbiased) }

func readInterruptTime(p *windows.LazyProc) time.Duration {
	var t uint64
	_, _, _ = p.Call(uintptr(unsafe.Pointer(&t)))
	return time.Duration(t) * interruptPerUnit
}

// BootID returns "", because Windows has no documented id that changes with each boot.
func BootID() string { return "" }
