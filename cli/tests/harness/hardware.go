//go:build unix

package harness

import (
	"os"
	"time"

	"lanjobs/cli/localnode/host"
	"lanjobs/cli/tests/wrongclock"
	"lanjobs/task"
	"lanjobs/task/system/sysclock"
)

// These variables pass Desk.Behind and Desk.HideCPUSpeed to the program.
const (
	behindVariable  = "DESK_CLOCK_BEHIND"
	hideCPUVariable = "DESK_HIDE_CPU_SPEED"
)

// deskHardware returns the hardware for today's program.
func deskHardware() host.Hardware {
	return host.Hardware{Clock: deskClock(), HideCPUSpeed: os.Getenv(hideCPUVariable) == "true"}
}

// deskClock returns the clock for today's program.
func deskClock() task.Clock {
	behind, err := time.ParseDuration(os.Getenv(behindVariable))
	if err != nil || behind == 0 {
		return sysclock.New()
	}
	return lateClock{sysclock.New(), behind}
}

type lateClock struct {
	task.Clock
	behind time.Duration
}

func (c lateClock) Wall() time.Time {
	return wrongclock.Shift(c.Clock.Wall(), -int64(c.behind.Seconds()))
}
