package duration

import (
	"regexp"
	"strings"
	"testing"

	"lanjobs/task"
)

func TestNoAdviceForAnAgeLooksLikeMonths(t *testing.T) {
	looksLikeMonths := regexp.MustCompile(`\b\d+m\b`)
	for typed, want := range map[string]string{
		"30": "30d", "1M": "30d", "3mo": "90d", "2 Months": "60d", "1y": "365d", "2w": "14d", "30min": "1800s", "1.5h": "1h30m",
		"soon": "30d", "": "30d", "99y": "30d", "9999d": "3650d", "-1d": "negative",
	} {
		_, err := Parse(typed)
		if advice := SuggestAge(typed, err); !strings.Contains(advice, want) || looksLikeMonths.MatchString(advice) {
			t.Errorf("%q: %s", typed, advice)
		}
	}
}

func TestACapitalMIsNotTakenForMinutesAlone(t *testing.T) {
	if advice := Suggest("3M", errNoLength); !strings.Contains(advice, "90d for months") || !strings.Contains(advice, "3m for minutes") {
		t.Error(advice)
	}
}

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
