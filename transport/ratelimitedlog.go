package transport

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"lanjobs/task"
)

// A RateLimitedLog writes maxLines within linePeriod, and counts the rest.
const (
	maxLines   = 10
	linePeriod = time.Minute
)

// RateLimitedLog returns a logger for events that unauthenticated callers can cause. It writes only a few lines a minute, so that a
// stranger can neither fill the disk nor hide other lines.
func RateLimitedLog(l *slog.Logger, clock task.Clock) *slog.Logger {
	return slog.New(rateLimitedHandler{l.Handler(), &lineLimit{clock: clock}})
}

type rateLimitedHandler struct {
	slog.Handler
	limit *lineLimit
}

// Handle implements slog.Handler.
func (h rateLimitedHandler) Handle(ctx context.Context, r slog.Record) error {
	ok, dropped := h.limit.next()
	if !ok {
		return nil
	}
	if dropped > 0 {
		r.AddAttrs(slog.Int("similar lines left out", dropped))
	}
	return h.Handler.Handle(ctx, r)
}

// WithAttrs implements slog.Handler.
func (h rateLimitedHandler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return rateLimitedHandler{h.Handler.WithAttrs(attrs), h.limit}
}

// WithGroup implements slog.Handler.
func (h rateLimitedHandler) WithGroup(name string) slog.Handler {
	return rateLimitedHandler{h.Handler.WithGroup(name), h.limit}
}

// lineLimit counts the lines of a period.
type lineLimit struct {
	clock task.Clock

	mu      sync.Mutex
	since   time.Duration // awake time of the period's first line
	written int
	dropped int
}

// next reports whether one more line may be written, and how many were dropped since the last one.
func (p *lineLimit) next() (ok bool, dropped int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := p.clock.Awake()
	if p.written == 0 || now-p.since >= linePeriod {
		p.since, p.written = now, 0
	}
	if p.written >= maxLines {
		p.dropped++
		return false, 0
	}
	p.written++
	dropped, p.dropped = p.dropped, 0
	return true, dropped
}
