package timetable_test

import (
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/task"
)

// A machine boots with an old date, which a time server corrects a minute later.
func TestOldDateInventsNoRun(t *testing.T) {
	const day = 24 * time.Hour
	nightly := task.Schedule{Cron: "0 3 * * *", Timezone: "UTC", Missed: task.MissedAll}
	for _, behind := range []time.Duration{5 * day, 20 * day, 400 * day} {
		o := newOffice(t, "2026-10-01T12:00:00Z")
		o.apply(&fsm.RegisterNode{Info: task.NodeInfo{ID: "n", Name: "n", Slots: 1000, Level: fsm.Level}, Incarnation: 1})
		boot := func(off, shift time.Duration) {
			o.wall = o.wall.Add(off)
			o.shift = shift
			o.elect()
			o.apply()
			o.pass(time.Minute)
		}
		o.set("steady", nightly)
		o.set("resumed", nightly)
		created := o.s.Schedules.Get("steady").Created
		o.apply(&fsm.SetSchedule{Name: "resumed", Action: fsm.SchedulePause, RequestID: "pause"})
		boot(6*day, 0)
		o.apply(&fsm.SetSchedule{Name: "resumed", Action: fsm.ScheduleResume, RequestID: "resume"})
		boot(day, -behind)
		o.set("new", nightly)
		o.shift = 0
		o.pass(time.Minute)
		for name, want := range map[string]int{"steady": 7, "resumed": 1, "new": 0} {
			if runs, missed := len(o.firings(name)), o.s.Schedules.Get(name).Missed; runs != want || int(missed) != want {
				t.Errorf("%s behind: %s has %d runs and has missed %d, want %d", behind, name, runs, missed, want)
			}
		}
		if now := o.s.Schedules.Get("steady").Created; now != created || o.s.Cluster.Rewind != nil {
			t.Errorf("%s behind: created at %d, was %d; still rewound: %v", behind, now, created, o.s.Cluster.Rewind != nil)
		}
	}
}
