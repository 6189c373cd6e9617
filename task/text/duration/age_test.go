package duration

import (
	"strings"
	"testing"

	"lanjobs/task"
)

func TestOnlyAFewMinutesMayMeanMonths(t *testing.T) {
	for age, want := range map[string]string{"1m": "30d", "18m": "540d", "60s": "", "1h5m": "", "90m": "", "5ms": "", "0m": ""} {
		if note := MonthsNote(age); !strings.HasSuffix(note, want) || (note == "") != (want == "") {
			t.Errorf("%s: %q", age, note)
		}
	}
}

func TestWordsNameEveryUnit(t *testing.T) {
	for length, want := range map[task.Millis]string{task.Minute: "1 minute", 30 * task.Day: "30 days", 90*task.Minute + 1: "1 hour 30 minutes 1 millisecond"} {
		if got := Words(length); got != want {
			t.Errorf("%d ms: %q", length, got)
		}
	}
}
