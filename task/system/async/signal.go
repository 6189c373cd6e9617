package async

import (
	"context"
	"sync"
	"time"

	"lanjobs/task"
)

// Signal tells any number of goroutines that something changed. The zero value is ready to use. To miss no change, call Changed before reading
// the state.
type Signal struct {
	mu sync.Mutex
	c  chan struct{} // closed by Notify; nil until the next call of Changed
}

// Changed returns a channel that the next Notify closes.
func (s *Signal) Changed() <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.c == nil {
		s.c = make(chan struct{})
	}
	return s.c
}

// Notify wakes all waiting goroutines.
func (s *Signal) Notify() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.c != nil {
		close(s.c)
		s.c = nil
	}
}

// Wake sends on a channel with a buffer of one, without blocking. If a signal is already pending, it does nothing.
func Wake(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// Sleep waits for d on a clock. It returns false if ctx has ended by then.
func Sleep(ctx context.Context, clock task.Clock, d time.Duration) bool {
	select {
	case <-clock.After(d):
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}

// Tick waits until the clock's awake time is the next multiple of d, shifted by its phase. It returns false if ctx has ended by then.
// Loops that run on an idle machine use it instead of Sleep, so that they wake the machine together and not one after another.
func Tick(ctx context.Context, clock task.Clock, d time.Duration) bool {
	return Sleep(ctx, clock, UntilTick(clock, d))
}

// phasedClock is a clock that shifts its ticks. Machines that were switched on together, or that share a host, would otherwise all call
// the leader in the same moment.
type phasedClock interface{ Phase() time.Duration }

// UntilTick returns how long Tick would wait. It skips a tick that is less than a tenth of d away, because a coarse clock may still show
// a time before the tick that has just passed.
func UntilTick(clock task.Clock, d time.Duration) time.Duration {
	now := clock.Awake()
	phased, hasPhase := clock.(phasedClock)
	if hasPhase {
		now += phased.Phase()
	}
	left := d - now%d
	if left < d/10 {
		return left + d
	}
	return left
}

// Wait waits until a channel is signaled or closed. It returns false if ctx ends first.
func Wait(ctx context.Context, c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	case <-ctx.Done():
		return false
	}
}

// WaitFor waits until a channel is signaled or closed, but at most for d. The channel may be nil. WaitFor returns false if ctx ends first.
func WaitFor(ctx context.Context, clock task.Clock, d time.Duration, c <-chan struct{}) bool {
	timer := clock.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C():
	case <-c:
	case <-ctx.Done():
		return false
	}
	return true
}
