package cmdline

import (
	"testing"
	"time"
)

func TestCurrentDateIsFound(t *testing.T) {
	now := time.Date(2026, 11, 29, 12, 4, 11, 0, time.UTC)
	for text, want := range map[string]string{
		"docs-2026-11-29.tgz":   "2026-11-29",
		"db_20261129120411.sql": "20261129",
		"--day=28.11.2026":      "28.11.2026",
		"logs/2026-11/":         "2026-11",
		"backup-Sunday.tgz":     "Sunday",
		"dump.1795953849":       "1795953849",
		"docs-$(date +%F).tgz":  "",
		"--since 2026-11-01":    "",
		"id 9920261129":         "",
	} {
		if got := currentDateIn(text, now); got != want {
			t.Errorf("%s: %q, want %q", text, got, want)
		}
	}
}
