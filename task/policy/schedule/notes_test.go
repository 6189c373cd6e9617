package schedule

import (
	"strings"
	"testing"
	"time"
)

func TestNotes(t *testing.T) {
	newYork, err := time.LoadLocation("America/New_York")
	if err != nil {
		t.Fatal(err)
	}
	now := time.Date(2026, 12, 17, 12, 0, 0, 0, time.UTC)
	for _, tt := range []struct {
		cron string
		here *time.Location
		want []string // key facts, one for each note
	}{
		{"0 3 * * *", newYork, []string{"03:00 means UTC (22:00 here). For local time: timezone: America/New_York"}},
		{"0 3 * * *", time.UTC, nil},
		{"0 3 * * *", nil, nil},
		{"*/5 * * * *", newYork, nil},
		{"0 6 1-7 * mon", nil, []string{`For the first Monday only: cron: "0 6 * * 1#1"`}},
		{"0 6 15-21 * fri", nil, []string{`For the third Friday only: cron: "0 6 * * 5#3"`}},
		{"0 6 1-7,15-21 * sun", nil, []string{`For the first and third Sunday only: cron: "0 6 * * 0#1,0#3"`}},
		{"0 6 13 * fri", nil, []string{"on day 13 of every month and every Friday, not only"}},
		{"0 0 1-31 * 1", nil, []string{`only every Monday. A crontab would run it daily. For that: cron: "0 0 * * *"`}},
		{"0 0 13 * sun-sat", nil, []string{"sun-sat is read like *, so this runs only on day 13"}},
		{"0 0 1-31 * 0-6", nil, nil},
		{"0 0 */1 * 1", nil, nil},
		{"0 0 13 * *", nil, nil},
		{"@weekly", nil, nil},
		{"*/45 * * * *", nil, []string{"only 15m. Do you want an even interval? Write 45m"}},
		{"30 */5 * * *", nil, []string{"only 4h. Do you want an even interval? Write 5h"}},
		{"0 */6 * * *", nil, nil},
		{"0,45 * * * *", nil, nil},
		{"*/45 9-17 * * *", nil, nil},
		{"*/45 * * * mon", nil, nil},
	} {
		spec := Default()
		spec.Cron = tt.cron
		got := Notes(&spec, tt.here, now)
		if len(got) != len(tt.want) {
			t.Errorf("%q: %q", tt.cron, got)
			continue
		}
		for i, want := range tt.want {
			if !strings.Contains(got[i], want) {
				t.Errorf("%q: %q does not say %q", tt.cron, got[i], want)
			}
		}
	}
}
