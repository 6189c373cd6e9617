package timetable_test

import (
	"encoding/json"
	"fmt"
	"math/rand"
	"slices"
	"testing"
	"time"

	"lanjobs/fsm"
	"lanjobs/node/leader/plan/plantest"
	"lanjobs/node/leader/timetable"
	"lanjobs/task"
	"lanjobs/task/policy/schedule"
	"lanjobs/task/system/systemtest/tier"
)

// Every planned time starts one run, also with another time zone than that of the machines and with elections in between.
func TestElectionsStartNoScheduledRunTwice(t *testing.T) {
	o := newOffice(t, "2026-11-29T17:00:30Z")
	o.set("a", task.Schedule{Cron: "* * * * *", Timezone: "America/New_York"})
	o.set("b", task.Schedule{Cron: "1 12 * * *", Timezone: "America/New_York"})
	o.pass(90 * time.Second)
	for range 5 {
		o.depose()
		o.pass(2 * time.Second)
		o.elect()
		o.pass(58 * time.Second)
	}
	if n := len(o.firings("b")); n != 1 {
		t.Errorf("b fired %d times", n)
	}
	seen := map[string]bool{}
	for _, f := range o.firings("a") {
		if seen[f.nominal] || f.due.Before(o.wall.Add(-10*time.Minute)) || f.at.Sub(f.due) > 5*time.Second {
			t.Errorf("%+v", f)
		}
		seen[f.nominal] = true
	}
	if len(seen) != 7 {
		t.Errorf("a fired for %d of 7 minutes", len(seen))
	}
}

// Leaders die around the full minute. Every minute still has one run, late by the election.
func TestElectionsLoseNoScheduledRun(t *testing.T) {
	o := newOffice(t, "2026-11-29T00:00:00Z")
	o.set("a", task.Schedule{Cron: "* * * * *"})
	for range 20 {
		o.pass(58 * time.Second)
		o.depose()
		o.pass(17 * time.Second) // to second 15 of the next minute
		o.elect()
		o.pass(45 * time.Second)
	}
	got := o.firings("a")
	for i, f := range got {
		if want := time.Date(2026, 11, 29, 0, i+1, 0, 0, time.UTC); !f.due.Equal(want) || f.at.Sub(f.due) > 17*time.Second+5*time.Second {
			t.Errorf("firing %d: due %s at %s", i, f.due, f.at)
		}
	}
	if len(got) != 40 {
		t.Errorf("%d of 40 minutes", len(got))
	}
	if next, _ := o.timetable.Next(o.s, o.wall); next < 0 {
		t.Errorf("the next lies in the past: %s", next)
	}
}

// Clocks change: one hour is missing, and one comes twice.
func TestDaylightSaving(t *testing.T) {
	for _, c := range []struct{ cron, start, fires string }{
		{"30 2 * * *", "2026-03-08T08:00:00Z", "2026-03-08T10:00:00Z"}, // 02:30 is skipped: right after the jump, 03:00 PDT
		{"30 1 * * *", "2026-11-01T07:00:00Z", "2026-11-01T08:30:00Z"}, // 01:30 comes twice: the first time, PDT
	} {
		o := newOffice(t, c.start)
		o.set("a", task.Schedule{Cron: c.cron, Timezone: "America/Los_Angeles"})
		for range 10 {
			o.pass(30 * time.Minute)
			o.elect()
		}
		if got := o.firings("a"); len(got) != 1 || got[0].due.Format(time.RFC3339) != c.fires {
			t.Errorf("%s: %+v", c.cron, got)
		}
	}
}

// The cluster is off for more than 12 minutes. Each policy does what is documented, and the schedule goes on.
func TestMissedRunPoliciesAfterOutage(t *testing.T) {
	for missed, want := range map[task.Missed]struct{ a, b int }{task.MissedSkip: {0, 0}, task.MissedOnce: {1, 1}, task.MissedAll: {6, 100}} {
		o := newOffice(t, "2026-11-29T00:00:01Z")
		o.set("a", task.Schedule{Cron: "*/2 * * * *", Missed: missed, Overlap: task.OverlapAllow})
		o.set("b", task.Schedule{Every: 5 * task.Second, Missed: missed, Overlap: task.OverlapAllow})
		o.pass(10 * time.Second)
		before := len(o.firings("b"))
		o.depose()
		o.pass(12*time.Minute + 46*time.Second)
		o.elect()
		o.pass(time.Second)
		if made := len(o.firings("b")) - before; made < want.b || made > want.b+1 { // one more run may be due right now
			t.Errorf("%s: %d runs of b after the break, not %d", missed, made, want.b)
		}
		if made := len(o.firings("a")); made != want.a { // the last run was due 58 s ago, so it counts as missed
			t.Errorf("%s: %d runs of a after the break, not %d", missed, made, want.a)
		}
		if a, b := o.s.Schedules.Get("a"), o.s.Schedules.Get("b"); a.Missed != 6 || b.Missed < 140 {
			t.Errorf("%s: %d and %d missed", missed, a.Missed, b.Missed)
		}
		before = len(o.firings("b"))
		o.pass(time.Minute)
		if n := len(o.firings("b")) - before; n != 12 {
			t.Errorf("%s: %d runs in the next minute", missed, n)
		}
	}
}

// Runs never overlap, also when the leader changes. Skipped runs are counted, and with overlap: queue at most one waits.
func TestRunsDoNotOverlap(t *testing.T) {
	for _, overlap := range []task.Overlap{task.OverlapSkip, task.OverlapQueue} {
		o := newOffice(t, "2026-11-29T00:00:01Z")
		o.runFor = 45 * time.Second
		o.set("a", task.Schedule{Every: 10 * task.Second, Overlap: overlap})
		for range 15 {
			for range 40 {
				o.pass(time.Second)
				if n := o.s.Jobs.Live(); n > 1 {
					t.Fatalf("%s: %d runs at once", overlap, n)
				}
			}
			o.depose()
			o.pass(10 * time.Second)
			o.elect()
		}
		if n, skipped := len(o.firings("a")), o.s.Schedules.Get("a").Skipped; n < 12 || skipped == 0 {
			t.Errorf("%s: %d runs, %d skipped", overlap, n, skipped)
		}
	}
}

// Despite elections, lost entries and wrong clocks, no run starts twice. The schedule returns to normal once the clocks are right.
func TestSchedulesUnderRandomLeaders(t *testing.T) {
	tier.Medium(t)
	for seed := range int64(plantest.Seeds(t, 60)) {
		seed += tier.FirstSeed()
		r := rand.New(rand.NewSource(seed))
		o := newOffice(t, "2026-10-24T20:00:00Z")
		o.lost = func() bool { return r.Intn(10) == 0 }
		o.set("cron", task.Schedule{Cron: "*/3 * * * *", Timezone: "Europe/Berlin", Overlap: task.OverlapAllow, Missed: []task.Missed{task.MissedSkip, task.MissedOnce, task.MissedAll}[seed%3]})
		o.set("every", task.Schedule{Every: 47 * task.Second, Overlap: task.OverlapAllow, Jitter: 20 * task.Second})
		o.set("turn", task.Schedule{Every: 31 * task.Second, Missed: task.MissedAll, Jitter: 10 * task.Second})
		o.runFor = time.Duration(r.Intn(50)) * time.Second
		for range 120 {
			o.pass(time.Duration(1+r.Intn(90)) * time.Second)
			switch r.Intn(4) {
			case 0:
				o.depose()
				o.pass(time.Duration(1+r.Intn(40)) * time.Second)
				o.elect()
			case 1:
				o.shift = time.Duration(r.Intn(600)-300) * time.Second // set the leader's clock wrong by up to 5 minutes
			}
		}
		o.shift, o.lost = 0, nil
		o.pass(6 * time.Minute) // wait past the planned times of all runs that started early
		names := map[string]bool{}
		for _, f := range o.fired {
			if names[f.schedule+f.nominal] {
				t.Fatalf("seed %d: %+v once more", seed, f)
			}
			names[f.schedule+f.nominal] = true
		}
		before := len(o.firings("cron"))
		o.pass(30 * time.Minute)
		if n := len(o.firings("cron")) - before; n != 10 {
			t.Fatalf("seed %d: %d of 10 in the half hour after", seed, n)
		}
		if len(o.firings("every")) == 0 {
			t.Fatalf("seed %d: the interval schedule never ran", seed)
		}
	}
}

// The only machine's clock is wrong for a while. Afterwards every planned run has happened exactly once, either early, late or on time.
func TestWrongClockLosesNoRun(t *testing.T) {
	tier.Slow(t)
	const day = 24 * time.Hour
	for _, off := range []time.Duration{time.Minute, time.Hour, 2 * time.Hour, day, 400 * day, -time.Hour, -day, -400 * day} {
		for _, lasts := range []time.Duration{6 * time.Second, 30 * time.Second, 50 * time.Minute} {
			for _, restart := range []bool{false, true} { // the clock is wrong from the start of the machine on
				t.Run(fmt.Sprintf("%s off for %s, restart %v", off, lasts, restart), func(t *testing.T) {
					o := newOffice(t, "2026-10-24T23:40:00Z") // daylight saving time ends at 01:00
					o.set("minutely", task.Schedule{Cron: "* * * * *", Timezone: "Europe/Berlin", Overlap: task.OverlapAllow})
					o.set("often", task.Schedule{Every: 7 * task.Second, Missed: task.MissedSkip})
					o.set("nightly", task.Schedule{Cron: "30 2 * * *", Timezone: "Europe/Berlin"}) // must run at 00:30 UTC, and not again when 02:30 local time repeats
					o.set("once", task.Schedule{At: "2026-10-25T00:45:00Z", Timezone: "UTC"})
					o.pass(49*time.Minute + 57*time.Second)
					if restart {
						o.depose()
						o.pass(20 * time.Second)
						o.elect()
					}
					o.shift = off
					o.pass(lasts)
					o.shift = 0
					o.pass(11 * time.Second) // the leader looks at its clock now and then
					right := o.wall
					o.pass(3 * time.Hour)
					times := map[string]int{}
					for _, f := range o.fired {
						times[f.schedule+f.nominal]++
						if times[f.schedule+f.nominal] > 1 {
							t.Fatalf("%s fired twice for %s", f.schedule, f.nominal)
						}
						if f.at.After(right) && f.at.Sub(f.due) > 2*time.Second {
							t.Errorf("%s for %s fired late, at %s", f.schedule, f.nominal, f.at)
						}
					}
					for name, every := range map[string]time.Duration{"minutely": time.Minute, "often": 7 * time.Second} {
						have := map[time.Time]bool{}
						for _, f := range o.firings(name) {
							have[f.due] = true
						}
						first := o.firings(name)[0].due
						for due := first.Add(right.Sub(first).Truncate(every) + every); due.Before(o.wall); due = due.Add(every) {
							if !have[due] {
								t.Fatalf("%s did not fire for %s", name, due)
							}
						}
					}
					for name, due := range map[string]string{"nightly": "2026-10-25T00:30:00Z", "once": "2026-10-25T00:45:00Z"} {
						n := 0
						for _, f := range o.firings(name) {
							if f.due.Format(time.RFC3339) == due {
								n++
							}
						}
						if n != 1 {
							t.Errorf("%s fired %d times for %s", name, n, due)
						}
					}
				})
			}
		}
	}
}

func TestChangedOrResumedScheduleDoesNotCatchUp(t *testing.T) {
	o := newOffice(t, "2026-11-29T00:00:01Z")
	o.set("a", task.Schedule{Cron: "* * * * *"})
	o.pass(3 * time.Minute)
	o.apply(&fsm.SetSchedule{Name: "a", Action: fsm.SchedulePause, RequestID: "p"})
	o.pass(20*time.Minute + 30*time.Second)
	if n := len(o.firings("a")); n != 3 {
		t.Fatalf("%d firings, it was paused after 3", n)
	}
	o.apply(&fsm.SetSchedule{Name: "a", Action: fsm.ScheduleResume, RequestID: "q"})
	o.wake = time.Time{}
	o.pass(20 * time.Second)
	if n := len(o.firings("a")); n != 3 || o.s.Schedules.Get("a").Missed != 0 {
		t.Errorf("%d firings, %d missed at the resume", n, o.s.Schedules.Get("a").Missed)
	}
	o.set2("a", task.Schedule{Cron: "*/5 * * * *"})
	o.wake = time.Time{}
	o.pass(10 * time.Minute)
	if n := len(o.firings("a")); n != 5 || o.s.Schedules.Get("a").Missed != 0 {
		t.Errorf("%d firings, not 3 and 2 of the new rhythm; %d missed", n, o.s.Schedules.Get("a").Missed)
	}
}

// An idle cluster with schedules writes at their times and never between; many schedules cost nothing while none is due.
func TestSchedulesWriteNothingBetweenRuns(t *testing.T) {
	o := newOffice(t, "2026-11-29T00:00:01Z")
	for i := range 200 {
		o.set(fmt.Sprintf("s%d", i), task.Schedule{Cron: "0 3 * * *"})
	}
	o.set("hourly", task.Schedule{Cron: "0 * * * *"})
	o.runFor = time.Second
	o.written = 0
	o.pass(150 * time.Minute)
	if runs := len(o.firings("hourly")); runs != 2 || o.written != 3*runs { // each run needs three Raft entries: start, lease and result
		t.Errorf("%d runs, %d entries", runs, o.written)
	}
}

func TestRemovedSchedulesLeaveTheTimetable(t *testing.T) {
	s, now := fsm.New(), time.Date(2026, 11, 29, 0, 0, 1, 0, time.UTC)
	table := timetable.New(func() task.JobID { return "j" })
	apply := func(c fsm.Command) {
		if res, _ := s.ApplyEntry(s.Index+1, &fsm.Entry{Wall: now.UnixMilli(), Commands: []fsm.Command{c}}); res[0].Err != nil {
			t.Fatal(res[0].Err)
		}
		table.Schedules(s, now)
	}
	hourly := schedule.Default()
	hourly.Cron = "0 * * * *"
	for _, name := range []string{"c", "a", "e", "b", "d"} {
		data, _ := json.Marshal(task.Spec{Name: name, Schedule: &hourly, Stages: []task.StageSpec{plantest.Stage("s", 1, 300_000)}})
		apply(&fsm.SubmitJob{Job: "j", Spec: data, Digest: data})
	}
	for _, name := range []string{"a", "c", "e"} {
		apply(&fsm.SetSchedule{Name: name, Action: fsm.ScheduleRemove})
	}
	var fired []string
	for _, c := range table.Schedules(s, now.Add(time.Hour)) {
		fired = append(fired, c.(*fsm.FireSchedule).Name)
	}
	if slices.Sort(fired); !slices.Equal(fired, []string{"b", "d"}) {
		t.Errorf("schedules %v fired, want b and d", fired)
	}
}

func BenchmarkTenThousandSchedules(b *testing.B) {
	s := fsm.New()
	now := time.Date(2026, 11, 29, 0, 0, 1, 0, time.UTC)
	for i := range uint64(task.MaxSchedules) {
		full := schedule.Default()
		full.Cron = fmt.Sprintf("%d %d * * *", i%60, i/60%24)
		data, _ := json.Marshal(task.Spec{Name: fmt.Sprintf("s%05d", i), Queue: "default", Priority: 50, Retain: task.Day, Schedule: &full, Stages: []task.StageSpec{plantest.Stage("s", 1, 300_000)}})
		res, _ := s.ApplyEntry(i+1, &fsm.Entry{Wall: now.UnixMilli(), Commands: []fsm.Command{&fsm.SubmitJob{RequestID: task.RequestID(fmt.Sprint(i)), Job: "j", Spec: data, Digest: data}}})
		if res[0].Err != nil {
			b.Fatal(res[0].Err)
		}
	}
	settle := func(t *timetable.Timetable) (plans int) {
		for {
			t.Schedules(s, now)
			plans++
			if wait, _ := t.Next(s, now); wait > 0 {
				return plans
			}
		}
	}
	b.Run("idle", func(b *testing.B) {
		t := timetable.New(nil)
		settle(t)
		for b.Loop() {
			if cs := t.Schedules(s, now); len(cs) > 0 {
				b.Fatal("something is due")
			}
			t.Next(s, now)
		}
	})
	b.Run("changed", func(b *testing.B) {
		t := timetable.New(nil)
		settle(t)
		for b.Loop() {
			s.ApplyEntry(s.Index+1, &fsm.Entry{Wall: now.UnixMilli(), Commands: []fsm.Command{&fsm.SetSchedule{Name: "s05000", Action: fsm.ScheduleAck}}})
			settle(t)
		}
	})
	b.Run("elected", func(b *testing.B) {
		plans := 0
		for b.Loop() {
			plans = settle(timetable.New(nil))
		}
		b.ReportMetric(float64(plans), "plans")
	})
}
