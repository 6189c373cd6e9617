package api

import (
	"strings"
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
)

func TestPlannedTimeOfAManualRun(t *testing.T) {
	s := &fsm.Schedule{Name: "nightly", Created: time.Date(2026, 6, 1, 0, 0, 0, 0, time.UTC).UnixMilli(),
		Spec: &fsm.Spec{Schedule: &task.Schedule{Cron: "0 3 * * 1-6", Timezone: "Europe/Berlin", Jitter: task.Hour, Overlap: task.OverlapSkip, Missed: task.MissedOnce}}}
	for text, want := range map[string]string{
		"2026-01-03":           "2026-01-03T02:00:00Z", // before the schedule was made
		"2026-07-03":           "2026-07-03T01:00:00Z",
		"2026-07-03T05:30":     "2026-07-03T03:30:00Z",
		"2026-07-03T05:30:00Z": "2026-07-03T05:30:00Z",
		"2026-01-04":           "no run", // a Sunday
		"yesterday":            "neither a date",
	} {
		got, err := parsePlannedTime(s, text)
		if err != nil && !strings.Contains(task.Explain(err).Detail, want) || err == nil && got.UTC().Format(time.RFC3339) != want {
			t.Errorf("%s: %s, %v", text, got, err)
		}
	}
}
