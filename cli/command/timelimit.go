package command

import (
	"context"
	"time"

	"lanjobs/cli/terminal/exit"
)

// timeLimit is the running --timeout of a command. The zero value is no limit.
type timeLimit struct {
	timer *time.Timer
	end   time.Time
}

// LimitTime returns a context that ends with exit.ErrTimedOut when --timeout is over.
func (c *Call) LimitTime(ctx context.Context) (_ context.Context, stop func()) {
	if c.Opt.Timeout <= 0 {
		return ctx, func() {}
	}
	ctx, cancel := context.WithCancelCause(ctx)
	c.limit.end = time.Now().Add(c.Opt.Timeout)
	c.limit.timer = time.AfterFunc(c.Opt.Timeout, func() { cancel(exit.ErrTimedOut) })
	return ctx, func() {
		c.limit.timer.Stop()
		cancel(nil)
	}
}

// pause keeps the time that is left until resume is called.
func (l *timeLimit) pause() (resume func()) {
	if l.timer == nil || !l.timer.Stop() {
		return func() {}
	}
	left := time.Until(l.end)
	return func() {
		l.end = time.Now().Add(left)
		l.timer.Reset(left)
	}
}
