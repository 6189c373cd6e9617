package transport_test

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"
	"time"

	"lanjobs/transport"
	"lanjobs/transport/memnet"
)

// steppedClock shows the awake time that the test sets.
type steppedClock struct {
	*memnet.Clock
	awake time.Duration
}

func (c *steppedClock) Awake() time.Duration { return c.awake }

// Only a few lines a minute are logged during a flood. The next logged line says how many were dropped.
func TestRateLimitedLogDropsExcessLines(t *testing.T) {
	var out bytes.Buffer
	clock := &steppedClock{memnet.NewClock(), 0}
	log := transport.RateLimitedLog(slog.New(slog.NewTextHandler(&out, nil)), clock)
	for range 1000 {
		log.Warn("knock", "at", "door")
		log.With("from", "eve").Warn("knock")
	}
	if n := strings.Count(out.String(), "\n"); n < 1 || n > 20 {
		t.Errorf("2000 lines within a minute became %d", n)
	}
	out.Reset()
	clock.awake += time.Minute
	log.Warn("later")
	if text := out.String(); !strings.Contains(text, "later") || !strings.Contains(text, "1990") {
		t.Errorf("a minute later: %q", text)
	}
}
