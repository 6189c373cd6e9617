//go:build unix

package sysclock

import (
	"time"

	"golang.org/x/sys/unix"
)

// readClock panics on an error. That cannot happen for a clock that the kernel supports, and leases are unsafe without a clock.
func readClock(id int32) time.Duration {
	var ts unix.Timespec
	if err := unix.ClockGettime(id, &ts); err != nil {
		panic("clock_gettime: " + err.Error())
	}
	return time.Duration(ts.Nano())
}
