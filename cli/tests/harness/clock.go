//go:build unix

package harness

import (
	"os"
	"time"

	"lanjobs/cli/tests/wrongclock"
	"lanjobs/task"
	"lanjobs/task/system/sysclock"
)

// behindVariable passes Desk.Behind to the program.
const behindVariable = "DESK_CLOCK_BEHIND"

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
