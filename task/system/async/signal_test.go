package async_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"lanjobs/task/system/async"
	"lanjobs/task/system/sysclock"
	"lanjobs/transport/memnet"
)

func TestRingWakesAllWaiters(t *testing.T) {
	var b async.Signal
	b.Notify() // ringing without waiters has no effect
	one, two := b.Changed(), b.Changed()
	select {
	case <-one:
		t.Fatal("it rang before they asked")
	default:
	}
	b.Notify()
	<-one
	<-two
	select {
	case <-b.Changed():
		t.Fatal("an old ring is heard again")
	default:
	}
}

func TestWakeSignalStaysPending(t *testing.T) {
	c := make(chan struct{}, 1)
	async.Wake(c)
	async.Wake(c)
	<-c
	select {
	case <-c:
		t.Fatal("two wake-ups were kept")
	default:
	}
}

func TestLoopsTickTogetherAndNeverTwice(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		clock := memnet.NewClock()
		for _, work := range []time.Duration{0, 300 * time.Millisecond, 1999 * time.Millisecond} {
			time.Sleep(work)
			before := clock.Awake()
			async.Tick(t.Context(), clock, 2*time.Second)
			now := clock.Awake()
			if now%(2*time.Second) != 0 || now-before < 200*time.Millisecond {
				t.Errorf("a wait that began at %s ended at %s", before, now)
			}
		}
	})
}

func TestWaitFor(t *testing.T) {
	clock, signal := sysclock.New(), make(chan struct{}, 1)
	if !async.WaitFor(t.Context(), clock, 0, nil) {
		t.Error("WaitFor returned false after its timeout")
	}
	async.Wake(signal)
	if !async.WaitFor(t.Context(), clock, time.Hour, signal) {
		t.Error("WaitFor returned false after a signal")
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if async.WaitFor(ctx, clock, time.Hour, signal) {
		t.Error("WaitFor returned true although its context had ended")
	}
}
