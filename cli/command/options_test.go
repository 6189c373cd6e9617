package command

import (
	"testing"
	"time"

	"lanjobs/task/text/duration"
)

func TestParseDuration(t *testing.T) {
	for text, want := range map[string]time.Duration{"7d": 7 * 24 * time.Hour, "1h30m": 90 * time.Minute, "0": 0, "1.5h": 90 * time.Minute, "250ms": 250 * time.Millisecond} {
		if got, err := ParseDuration(text); err != nil || got != want {
			t.Errorf("%s: %s %v", text, got, err)
		}
	}
	for _, text := range []string{"5", "-5m", "2 hours", "9999d"} {
		if _, err := ParseDuration(text); err == nil || err.Error() != duration.Advice {
			t.Errorf("%s: %v", text, err)
		}
	}
}
