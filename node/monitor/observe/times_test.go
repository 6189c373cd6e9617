package observe

import (
	"slices"
	"testing"
	"time"

	"lanjobs/task"
)

func TestSinceMissesNoEventAfterTheClockWasSetBack(t *testing.T) {
	const last, setBackAt = 3000, 1200
	b := newAuditFolder(t, func(c *Config) { c.MaxBytes = 4 * readBytes })
	groups := grants(1, last)
	for _, group := range groups[setBackAt:] {
		for i := range group {
			group[i].Wall -= 1000 * time.Second.Milliseconds()
		}
	}
	for written := 0; written < last; written += 500 { // the files grow and rotate between the queries
		b.append(groups[written : written+500])
		events := slices.Concat(groups[:written+500]...)
		newest := slices.MaxFunc(events, func(a, b task.Event) int { return int(a.Wall - b.Wall) })
		for _, since := range []int64{newest.Wall, newest.Wall - 300_000} {
			want := slices.DeleteFunc(slices.Clone(events), func(e task.Event) bool { return e.Wall < since })
			b.wantPositions(Filter{Since: time.UnixMilli(since)}, positions(want))
		}
	}
}
