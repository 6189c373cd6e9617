package sysclock

import (
	"time"

	"golang.org/x/sys/unix"
)

// bootTime is mach_continuous_time: on macOS CLOCK_MONOTONIC_RAW goes on during sleep, unlike its namesake on Linux.
func bootTime() time.Duration { return readClock(unix.CLOCK_MONOTONIC_RAW) }

// awakeTime is mach_absolute_time.
func awakeTime() time.Duration { return readClock(unix.CLOCK_UPTIME_RAW) }

// BootID returns a text that differs after each start of the system, or "" if the system does not tell.
func BootID() string {
	id, _ := unix.Sysctl("kern.bootsessionuuid")
	return id
}
