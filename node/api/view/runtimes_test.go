package view

import (
	"testing"

	"lanjobs/task"
)

// Suggested timeouts are 2 to 3 times the 99th percentile, and never below 10 s.
func TestSuggestedTimeouts(t *testing.T) {
	for ms := task.Millis(1); ms < 30*task.Day; ms += ms/50 + 1 {
		got, p99 := suggestTimeout(ms), ms.Seconds()
		if got < 2*p99 || got > 3*p99 && got > 10 {
			t.Fatalf("P99 of %gs suggests %gs", p99, got)
		}
	}
}

func TestPercentiles(t *testing.T) {
	var hundred []task.Millis
	for i := range 100 {
		hundred = append(hundred, task.Millis(i+1))
	}
	for percent, want := range map[int]task.Millis{50: 50, 99: 99, 100: 100, 1: 1} {
		if got := percentile(hundred, percent); got != want {
			t.Errorf("P%d of 1…100 is %d", percent, got)
		}
	}
	if percentile(hundred[:1], 50) != 1 || percentile(hundred[:1], 99) != 1 || percentile(hundred[:2], 50) != 1 || percentile(hundred[:2], 99) != 2 {
		t.Error("of one or two values")
	}
}
