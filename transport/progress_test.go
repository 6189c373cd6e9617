package transport_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/transport"
	"lanjobs/transport/memnet"
)

func TestStallTimeoutCountsFromTheLastProgress(t *testing.T) {
	for _, c := range []struct{ moves, want time.Duration }{{0, 4 * time.Second}, {time.Hour, time.Hour + 14*time.Second}} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			outer, cancel := transport.WithStallTimeout(t.Context(), memnet.NewClock(), 4*time.Second)
			defer cancel()
			inner, stop := transport.WithStallTimeout(outer, memnet.NewClock(), time.Minute)
			defer stop()
			var waiters transport.Waiters
			remove := waiters.Add(inner)
			for time.Since(began) < c.moves {
				time.Sleep(time.Second)
				waiters.Progress()
			}
			remove()
			time.Sleep(time.Second)
			waiters.Progress()
			<-inner.Done()
			if took := time.Since(began); took != c.want || context.Cause(inner) != context.DeadlineExceeded {
				t.Errorf("progress for %s: %v after %s", c.moves, context.Cause(inner), took)
			}
		})
	}
}
