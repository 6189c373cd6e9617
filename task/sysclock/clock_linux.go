package sysclock

import (
	"os"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"
)

// startAwake and start tie Go's clock, which is CLOCK_MONOTONIC and read without a system call, to the kernel's value.
var startAwake, start = readClock(unix.CLOCK_MONOTONIC), time.Now()

func awakeTime() time.Duration { return startAwake + time.Since(start) }

// bootTime includes sleep, unlike Go's CLOCK_MONOTONIC. It needs a system call, so a reading is reused for bootFresh of awake time. A sleep
// may be noticed that much later, which is no worse than an ordinary scheduling delay.
func bootTime() time.Duration {
	awake := awakeTime()
	if last := lastBoot.Load(); last != nil && awake-last.awake < bootFresh {
		return last.boot + (awake - last.awake)
	}
	now := &bootReading{awake: awake, boot: readClock(unix.CLOCK_BOOTTIME)}
	lastBoot.Store(now)
	return now.boot
}

const bootFresh = 500 * time.Microsecond

type bootReading struct{ awake, boot time.Duration }

var lastBoot atomic.Pointer[bootReading]

// BootID returns a text that differs after each start of the system, or "" if the system does not tell.
func BootID() string {
	id, _ := os.ReadFile("/proc/sys/kernel/random/boot_id")
	return string(id)
}
