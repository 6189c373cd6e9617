package guard

import (
	"testing"
	"time"

	"lanjobs/task"
)

func TestLimitsOnlyGetLonger(t *testing.T) {
	const start = task.Boot(time.Hour)
	for name, c := range map[string]struct {
		own, sent task.Millis
		stop      task.StopReason
		want      task.Millis
	}{
		"longer":       {own: task.Minute, sent: 5 * task.Minute, want: 5 * task.Minute},
		"shorter":      {own: task.Minute, sent: task.Second, want: task.Minute},
		"to none":      {own: task.Minute},
		"from none":    {sent: task.Minute},
		"after a stop": {own: task.Minute, sent: task.Hour, stop: task.StopTimeout, want: task.Minute},
	} {
		endOf := func(limit task.Millis) task.Boot {
			if limit == 0 {
				return 0
			}
			return start.Add(limit.Duration())
		}
		a := &attempt{launch: Launch{Timeout: c.own, StallTimeout: c.own}, timeoutAt: endOf(c.own), stop: stopping{reason: c.stop}}
		for range 2 { // the node repeats itself
			a.lengthen(task.TimeLimits{Timeout: c.sent, StallTimeout: c.sent})
		}
		if a.timeoutAt != endOf(c.want) || a.launch.Timeout != c.want || a.launch.StallTimeout != c.want {
			t.Errorf("%s: the timeout is at %d, with the limits %d and %d", name, a.timeoutAt, a.launch.Timeout, a.launch.StallTimeout)
		}
	}
}
