package worker

import (
	"context"
	"errors"
	"time"

	"lanjobs/task"
	"lanjobs/task/system/async"
	"lanjobs/transport"
)

// signal wakes one goroutine and never blocks the sender. One pending signal is enough, because the goroutine checks all its work when it
// wakes.
type signal chan struct{}

func newSignal() signal { return make(signal, 1) }

func (s signal) send() { async.Wake(s) }

// signals holds the channels with which the goroutines of a worker wake each other.
type signals struct {
	renew   signal       // a lease renewal or a deadline may be due
	start   signal       // an attempt was queued, or a slot became free
	report  signal       // a report is ready to be sent
	changed async.Signal // the worker's state has changed, so waiting goroutines check their conditions
	leader  async.Signal // a leader was found, so calls in backoff retry at once
}

// await waits until ok returns true. It returns false if ctx ends first.
func (s *signals) await(ctx context.Context, ok func() bool) bool {
	for {
		changed := s.changed.Changed() // subscribe before checking the condition, so that no change is missed
		if ok() {
			return true
		}
		if !async.Wait(ctx, changed) {
			return false
		}
	}
}

// awaitFor waits until ok returns true. It returns an error if the time limit passes or ctx ends first.
func (s *signals) awaitFor(ctx context.Context, clock task.Clock, limit time.Duration, ok func() bool) error {
	return withTimeout(ctx, clock, limit, func(ctx context.Context) error {
		if !s.await(ctx, ok) {
			return context.Cause(ctx)
		}
		return nil
	})
}

// errTimeout is returned when a call to another machine times out.
var errTimeout = errors.New("no answer in time")

// callControl calls a method of Control with request q and returns its reply. It returns errTimeout if the call makes no progress for limit.
func callControl[Q, R any](ctx context.Context, clock task.Clock, limit time.Duration, method func(context.Context, Q) (R, error), q Q) (r R, err error) {
	err = withStallTimeout(ctx, clock, limit, func(ctx context.Context) error {
		r, err = method(ctx, q)
		return err
	})
	return r, err
}

// withTimeout calls f with a context that times out after limit on the worker's clock. It returns the error of f, or errTimeout if f failed
// after the timeout.
func withTimeout(ctx context.Context, clock task.Clock, limit time.Duration, f func(context.Context) error) error {
	ctx, cancel := transport.WithTimeout(ctx, clock, limit)
	defer cancel()
	return nameTimeout(ctx, f(ctx))
}

// withStallTimeout calls f with a context that times out when the call has made no progress for limit. It is for calls whose request or answer
// may be large.
func withStallTimeout(ctx context.Context, clock task.Clock, limit time.Duration, f func(context.Context) error) error {
	ctx, cancel := transport.WithStallTimeout(ctx, clock, limit)
	defer cancel()
	return nameTimeout(ctx, f(ctx))
}

// nameTimeout returns errTimeout if err is not nil and ctx has timed out. Otherwise it returns err.
func nameTimeout(ctx context.Context, err error) error {
	if err != nil && context.Cause(ctx) == context.DeadlineExceeded {
		return errTimeout // a timeout would otherwise be logged as "context canceled"
	}
	return err
}

// retryable reports whether the same call may succeed later.
func retryable(err error) bool {
	for _, final := range []error{task.ErrNotFound, task.ErrInvalid, task.ErrNotAllowed, task.ErrTooLarge, task.ErrStaleFence, task.ErrConflict, errBadSpec} {
		if errors.Is(err, final) {
			return false
		}
	}
	return true
}
