package sysclock

import (
	"time"

	"golang.org/x/sys/unix"
)

// bootTime returns the time since boot, including sleep. Unlike on Linux, CLOCK_MONOTONIC_RAW keeps counting during sleep on macOS.
func bootTime() time.Duration { return readClock(unix.CLOCK_MONOTONIC_RAW) }

// awakeTime returns the time since boot, excluding sleep.
func awakeTime() time.Duration { return readClock(unix.CLOCK_UPTIME_RAW) }

// BootID returns an id that changes with each boot of the system, or "" if it is not available.
func BootID() string {
	id, _ := unix.Sysctl("kern.bootsessionuuid")
	return id
}
