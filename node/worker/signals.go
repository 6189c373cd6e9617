package worker

import (
	"context"
	"errors"
	"math/rand/v2"
	"time"

	"lanjobs/task"
	"lanjobs/task/bell"
	"lanjobs/transport"
)

// signal wakes one part of a worker and never blocks. One pending signal is enough, since the part looks at everything when it wakes.
type signal chan struct{}

func newSignal() signal { return make(signal, 1) }

func (s signal) send() { bell.Wake(s) }

// signals are what the parts of a worker wake each other with.
type signals struct {
	renew   signal    // to the renewer: a renewal or a deadline may be due
	start   signal    // to the starter: an attempt waits, or a slot is free
	report  signal    // to the reporter: a report waits
	changed bell.Bell // to everybody who waits for a condition: something changed
	leader  bell.Bell // to everybody who waits before the next try: a leader was found
}

func newSignals() *signals {
	return &signals{renew: newSignal(), start: newSignal(), report: newSignal()}
}

// await waits until ok holds. It returns false if ctx ends first.
func (s *signals) await(ctx context.Context, ok func() bool) bool {
	for {
		changed := s.changed.Changed() // before the check, so that no change is missed
		if ok() {
			return true
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return false
		}
	}
}

// awaitFor is await with a limit of time.
func (s *signals) awaitFor(ctx context.Context, clock task.Clock, limit time.Duration, ok func() bool) error {
	return within(ctx, clock, limit, func(ctx context.Context) error {
		if !s.await(ctx, ok) {
			return context.Cause(ctx)
		}
		return nil
	})
}

// errTimeout ends a call that took longer than it may on this node's clock.
var errTimeout = errors.New("no answer in time")

// within calls f with a context that times out on the worker's clock.
func within(ctx context.Context, clock task.Clock, limit time.Duration, f func(context.Context) error) error {
	ctx, cancel := transport.WithTimeout(ctx, clock, limit)
	defer cancel()
	err := f(ctx)
	if err != nil && context.Cause(ctx) == context.DeadlineExceeded {
		return errTimeout // says more than "context canceled"
	}
	return err
}

// pause waits for a time, or until early is closed. It returns false if ctx ends first.
func pause(ctx context.Context, clock task.Clock, d time.Duration, early <-chan struct{}) bool {
	timer := clock.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C():
	case <-early:
	case <-ctx.Done():
		return false
	}
	return true
}

// retryable reports whether the same call may succeed later.
func retryable(err error) bool {
	for _, final := range []error{task.ErrNotFound, task.ErrInvalid, task.ErrNotAllowed, task.ErrTooLarge, task.ErrStaleToken, task.ErrConflict, errBadSpec} {
		if errors.Is(err, final) {
			return false
		}
	}
	return true
}

// backoff is the wait before the next try of something that fails: it doubles from first to limit, with jitter.
type backoff struct {
	first, limit, last time.Duration
}

func (b *backoff) next() time.Duration {
	b.last = min(max(2*b.last, b.first), b.limit)
	return jitter(b.last)
}

func (b *backoff) reset() { b.last = 0 }

// jitter spreads a wait over ±20 %, so that nodes that failed together do not come back together.
func jitter(d time.Duration) time.Duration {
	return time.Duration(float64(d) * (0.8 + 0.4*rand.Float64()))
}
