package reading_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/task/system/reading"
	"lanjobs/transport/memnet"
)

func TestCallersWaitOnlyForQuickCalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		steps := []struct {
			takes, waits time.Duration
			gets         int
		}{
			{time.Second, time.Second, 1}, // the first value is worth a wait
			{time.Second, 0, 1},
			{time.Millisecond, 0, 2},
			{time.Millisecond, time.Millisecond, 4},
			{time.Second, 50 * time.Millisecond, 4},
		}
		calls := 0
		c := reading.NewCached(reading.New(memnet.NewClock()), "x", time.Minute, func(context.Context) (int, error) {
			time.Sleep(steps[calls].takes)
			calls++
			return calls, nil
		})
		for i, step := range steps {
			began := time.Now()
			if got, works := c.Get(); got != step.gets || !works || time.Since(began) != step.waits {
				t.Errorf("step %d: %d, %v after %s", i, got, works, time.Since(began))
			}
			time.Sleep(30 * time.Second)
			if got, _ := c.Get(); got != i+1 {
				t.Errorf("step %d: %d while the value is fresh", i, got)
			}
			time.Sleep(30 * time.Second)
		}
	})
}
