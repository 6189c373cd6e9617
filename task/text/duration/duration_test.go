package duration

import (
	"strings"
	"testing"

	"lanjobs/task"
)

func TestHumanReadableDurations(t *testing.T) {
	for s, want := range map[float64]string{-1: "0s 0s", 0: "0s 0s", 59.9: "59s 59s", 60: "1m 1m", 61: "1m 1m01s", 252: "4m 4m12s", 600: "10m 10m", 3599: "59m 59m59s", 3600: "1h 1h",
		7500: "2h 2h05m", 90_000: "25h 25h", 172_800: "2d 2d", 200_000: "2d 2d7h", 208_800: "2d 2d10h"} {
		if got := Short(s) + " " + Long(s); got != want {
			t.Errorf("%v: %s, want %s", s, got, want)
		}
	}
}

func TestFormatIsReadBack(t *testing.T) {
	for m, want := range map[task.Millis]string{0: "0", 1500: "1s500ms", 600_000: "10m", 5_400_000: "1h30m", task.Day: "24h", 2 * task.Day: "2d"} {
		if back, err := Parse(want); Format(m) != want || back != m || err != nil {
			t.Errorf("%d is written as %s, and %s is read as %d, %v", m, Format(m), want, back, err)
		}
	}
}

func TestShortTimesAreNotShownAsZero(t *testing.T) {
	for s, want := range map[float64]string{0: "0s 0s", 0.4: "400ms 400ms", 1.5: "1.5s 1s500ms", 2: "2s 2s", 59.9: "59s 59s900ms", 5410: "1h30m 1h30m10s"} {
		if got := Fine(s) + " " + Exact(s); got != want {
			t.Errorf("%v: %s, want %s", s, got, want)
		}
	}
}

func TestAdviceNamesTheLimit(t *testing.T) {
	if limit := Format(Max); !strings.Contains(Advice, limit) {
		t.Errorf("%q lacks %s", Advice, limit)
	}
}
