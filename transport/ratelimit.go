package transport

import (
	"context"
	"log/slog"
	"sync"
	"time"

	"lanjobs/task"
)

// A rate-limited log writes at most this many lines per period, and counts the lines that it drops.
const (
	maxLines   = 10
	linePeriod = time.Minute
)

// RateLimitedLog returns a logger for events that unauthenticated callers can cause. It writes only a few lines a minute, so that a
// stranger can neither fill the disk nor hide other lines.
func RateLimitedLog(l *slog.Logger, clock task.Clock) *slog.Logger {
	return slog.New(rateLimitedHandler{l.Handler(), &RateLimit{Max: maxLines, Period: linePeriod, Clock: clock}})
}

type rateLimitedHandler struct {
	slog.Handler
	limit *RateLimit
}

// Handle implements slog.Handler.
func (h rateLimitedHandler) Handle(ctx context.Context, r slog.Record) error {
	ok, dropped := h.limit.Allow()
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

// RateLimit allows at most Max events in each Period. It is safe for concurrent use.
type RateLimit struct {
	Max    int
	Period time.Duration
	Clock  task.Clock

	mu      sync.Mutex
	since   time.Duration // when the current rate limit period began, by Clock.Awake
	allowed int
	dropped int
}

// Allow reports whether one more event is allowed, and how many were refused since the last allowed one.
func (p *RateLimit) Allow() (ok bool, dropped int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := p.Clock.Awake()
	if p.allowed == 0 || now-p.since >= p.Period {
		p.since, p.allowed = now, 0
	}
	if p.allowed >= p.Max {
		p.dropped++
		return false, 0
	}
	p.allowed++
	dropped, p.dropped = p.dropped, 0
	return true, dropped
}
