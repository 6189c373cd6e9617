package timetable_test

import (
	"testing"
	"time"

	"lanjobs/task"
)

// With missed: all and no overlap, missed runs start one at a time. Runs that become due meanwhile are skipped, and then the schedule
// continues normally.
func TestMissedRunsStartOneAtATime(t *testing.T) {
	for name, c := range map[string]struct {
		overlap         task.Overlap
		every, run, off time.Duration
		made            int // number of missed runs that are started late
		until           time.Duration
		grace           task.Millis
		missed, passed  int
	}{
		"short runs":  {task.OverlapSkip, time.Minute, 5 * time.Second, 12*time.Minute + 40*time.Second, 12, time.Minute + 20*time.Second, task.Hour, 12, 0},
		"queued":      {task.OverlapQueue, time.Minute, 5 * time.Second, 12*time.Minute + 40*time.Second, 12, time.Minute + 20*time.Second, task.Hour, 12, 0},
		"longer runs": {task.OverlapSkip, 20 * time.Second, 45 * time.Second, 70 * time.Second, 3, 160 * time.Second, task.Minute, 3, 5},
	} {
		t.Run(name, func(t *testing.T) {
			o := newOffice(t, "2026-11-29T00:00:01Z")
			o.runFor = c.run
			o.set("a", task.Schedule{Every: task.MillisOf(c.every), Overlap: c.overlap, Missed: task.MissedAll, MissedWithin: c.grace})
			o.depose()
			o.pass(c.off)
			o.elect()
			noticed := o.wall
			for range int(c.until / time.Second) {
				o.pass(time.Second)
				if n := o.s.Jobs.Live(); n > 1 {
					t.Fatalf("%d runs at once", n)
				}
			}
			made := 0
			for _, f := range o.firings("a") {
				if !f.due.After(noticed) {
					made++
				}
			}
			if sc := o.s.Schedules.Get("a"); made != c.made || int(sc.Missed) < c.missed || sc.Skipped > 0 && c.passed == 0 {
				t.Errorf("%d made up, %d missed, %d skipped; want %+v", made, sc.Missed, sc.Skipped, c)
			}
			before := len(o.firings("a"))
			o.pass(10 * time.Minute)
			for _, f := range o.firings("a")[before:] {
				if late := f.at.Sub(f.due); late > 2*time.Second && c.overlap == task.OverlapSkip {
					t.Errorf("%s ran %s late, after the break was made up", f.nominal, late)
				}
			}
			if n := len(o.firings("a")) - before; n < 9 {
				t.Errorf("%d runs in the ten minutes after", n)
			}
		})
	}
}
