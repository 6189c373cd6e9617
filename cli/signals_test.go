package cli

import (
	"context"
	"os"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/transport/memnet"
)

func TestOnlyALaterCtrlCAborts(t *testing.T) {
	for _, c := range []struct {
		first, second os.Signal
		after         time.Duration
		aborts        bool
	}{
		{os.Interrupt, os.Interrupt, time.Second, true},
		{syscall.SIGHUP, syscall.SIGTERM, time.Minute, true},
		{syscall.SIGTERM, syscall.SIGTERM, 20 * time.Millisecond, false},
		{syscall.SIGHUP, syscall.SIGHUP, time.Minute, false},
		{os.Interrupt, syscall.SIGHUP, time.Minute, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			interrupted, interrupt := context.WithCancel(t.Context())
			aborted, abort := context.WithCancel(t.Context())
			in := &interrupts{clock: memnet.NewClock(), interrupt: interrupt, abort: abort}
			signals := make(chan os.Signal)
			go in.count(t.Context(), signals)
			signals <- c.first
			time.Sleep(c.after)
			signals <- c.second
			synctest.Wait()
			if interrupted.Err() == nil || (aborted.Err() != nil) != c.aborts || in.signal() != c.first {
				t.Errorf("%+v: interrupted: %v, aborted: %v, signal: %v", c, interrupted.Err(), aborted.Err(), in.signal())
			}
		})
	}
}
